# SPDX-License-Identifier: LGPL-2.1-or-later
executable('start-simulator', 'checks.c', 'gaps.c', 'hook.c', 'libvirt.c', 'main.c', 'moves.c', 'peers.c', 'reply-checks.c', 'requests.c',
        'self-test.c', 'starter.c', 'workers.c', 'world.c', '../simulator/events.c', '../simulator/lock.c',
        dependencies: [shared_dep, worker_rules_dep])
