# SPDX-License-Identifier: LGPL-2.1-or-later
executable('fenced-gate', 'leave.c', 'main.c', 'open.c', dependencies: [change_dep, gate_dep], install: true, install_dir: libexecdir)
# Local copies of 0.1.0's fence-virt-outage.service run it by this name.
install_symlink('goodbye', install_dir: libexecdir, pointing_to: 'fenced-gate')
