# SPDX-License-Identifier: LGPL-2.1-or-later
executable('simulator', 'admin.c', 'checks.c', 'events.c', 'gate.c', 'guest-events.c', 'host-faults.c', 'main.c', 'network.c', 'peers.c', 'probe.c',
        'requests.c', 'store.c', 'world.c', dependencies: [exec_shell_dep, outage_dep])
