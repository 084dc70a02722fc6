# SPDX-License-Identifier: LGPL-2.1-or-later
executable('simulator', 'admin.c', 'checks.c', 'events.c', 'gate.c', 'guest-events.c', 'host-faults.c',
        'identity-checks.c', 'identity-executor.c', 'identity-site.c', 'identity-world.c', 'lock.c', 'main.c', 'network.c',
        'peers.c', 'power-checks.c', 'power-declarations.c', 'power-devices.c', 'power-executor.c', 'power-incidents.c',
        'power-site.c', 'probe.c', 'requests.c', 'starts.c', 'store.c', 'world.c', dependencies: [exec_shell_dep, outage_dep])
