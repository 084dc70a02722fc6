# SPDX-License-Identifier: LGPL-2.1-or-later
executable('worker-simulator', 'change.c', 'checks.c', 'coverage.c', 'faults.c', 'files.c', 'hook.c', 'libvirt.c', 'main.c', 'migrations.c',
        'moves.c', 'search.c', 'sources.c', 'worker.c', '../unit/worker/rules-line.c',
        include_directories: include_directories('../unit/worker'), dependencies: worker_rules_dep)
