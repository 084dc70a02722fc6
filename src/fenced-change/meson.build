# SPDX-License-Identifier: LGPL-2.1-or-later
fenced_change = executable('fenced-change', 'main.c', 'client-slots.c', dependencies: [change_dep, libvirt_admin], install: true,
        install_dir: libexecdir)
