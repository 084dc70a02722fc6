# SPDX-License-Identifier: LGPL-2.1-or-later
# All that does not need corosync is a library, for the unit tests.
liboutage = static_library('outage', 'fence-history.c', 'pacemaker.c', 'power-agents.c', 'sbd.c', 'state-file.c', dependencies: [shared_dep, xml_dep])
outage_dep = declare_dependency(link_with: liboutage, include_directories: include_directories('.'), dependencies: [shared_dep, xml_dep])

executable('fenced-outage', 'main.c', dependencies: [outage_dep, ipc_server_dep, libcpg, libquorum], install: true, install_dir: libexecdir)
