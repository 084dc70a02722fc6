# SPDX-License-Identifier: LGPL-2.1-or-later
executable('fenced-gate', 'decide.c', 'images.c', 'leave.c', 'main.c', 'open.c', 'start.c', 'starters.c',
        dependencies: [change_dep, gate_dep], install: true, install_dir: libexecdir)
install_data('goodbye', install_dir: libexecdir, install_mode: 'rwxr-xr-x')
