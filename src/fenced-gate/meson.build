# SPDX-License-Identifier: LGPL-2.1-or-later
libfenced_gate = static_library('fenced-gate', 'decide.c', 'disposal.c', 'images.c', 'leave.c', 'open.c', 'start.c', 'starters.c',
        dependencies: [change_dep, gate_dep])
fenced_gate_dep = declare_dependency(link_with: libfenced_gate, include_directories: include_directories('.'), dependencies: [change_dep, gate_dep])

executable('fenced-gate', 'main.c', dependencies: fenced_gate_dep, install: true, install_dir: libexecdir)
install_data('goodbye', install_dir: libexecdir, install_mode: 'rwxr-xr-x')
