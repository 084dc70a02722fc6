# SPDX-License-Identifier: LGPL-2.1-or-later
libclient_slots = static_library('client-slots', 'client-slots.c', dependencies: [change_dep, libvirt_admin])
executable('fenced-restore-limit', 'restore-limit.c', link_with: libclient_slots, dependencies: [change_dep, libvirt_admin],
        install: true, install_dir: libexecdir)

fenced_change = executable('fenced-change', 'barriers.c', 'locks.c', 'main.c', 'servers.c', 'without-libvirt.c', 'writes.c', link_with: libclient_slots,
        dependencies: [audit_dep, change_dep, libvirt_admin, writes_dep], install: true, install_dir: libexecdir)
