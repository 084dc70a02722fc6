# SPDX-License-Identifier: LGPL-2.1-or-later
executable('simulator', 'guest-events.c', 'events.c', 'host-faults.c', 'probe.c', 'main.c', 'peers.c', 'network.c', 'requests.c', 'world.c',
        dependencies: [exec_shell_dep, outage_dep])
