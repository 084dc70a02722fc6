# SPDX-License-Identifier: LGPL-2.1-or-later
policy_table = custom_target('policy-table.h', output: 'policy-table.h',
        input: [meson.project_source_root() / 'tests/data/policy/table.json'],
        depend_files: meson.project_source_root() / 'tests/data/policy/table.py',
        command: [find_program('python3'), meson.project_source_root() / 'tests/data/policy/table.py', '@INPUT@', '@OUTPUT@'])

# Tests that need neither the event loop nor a bus.
exec_tests = {
        'peers/clocks': [exec_core_dep],
        'peers/message': [exec_core_dep],
        'peers/wire-layout': [exec_core_dep],
        'guests/reply': [exec_core_dep, vectors_dep],
        'identity/keyring': [exec_core_dep, vectors_dep],
        'identity/replay': [exec_core_dep],
        'identity/replay-file': [exec_core_dep],
        'identity/handshake': [exec_core_dep, vectors_dep],
        'identity/handshake-fx2': [exec_core_dep, vectors_dep],
        'policy/declaration': [exec_core_dep],
        'policy/fence-limit': [exec_core_dep],
        'policy/backend-detect': [exec_core_dep],
        'policy/limits': [exec_core_dep],
        'policy/lists': [exec_core_dep],
        'policy/policy': [exec_core_dep],
        'guests/announcement': [exec_core_dep],
        'policy/nodes': [exec_core_dep],
        'policy/policy-file': [exec_core_dep],
        'policy/requester': [exec_core_dep],
        'policy/requester-address': [exec_core_dep],
        'policy/settings': [exec_core_dep],
}
exec_test_inc = [unit_inc, include_directories('.')]
foreach path, deps : exec_tests
        name = 'exec-' + path.split('/')[1]
        test(name,
                executable('test-' + name, path.split('/')[0] / 'test-@0@.c'.format(path.split('/')[1]), dependencies: [deps, criterion],
                        include_directories: exec_test_inc, link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach

# The event-driven code is tested against a worker that hangs, dies, stops or misreports on demand.
fake_worker = executable('fake-worker', 'fake-worker.c', dependencies: audit_dep)
fake_worker_args = ['-DFAKE_WORKER="@0@"'.format(fake_worker.full_path())]
# Each is compiled once, and linked whole, since some replace functions of libraries.
fixtures = {}
foreach name, sources : {
        'backend': ['fake-backend.c'],
        'bus': ['bus-fixture.c'],
        'clock': ['virtual-clock.c'],
        'cluster': ['peers/cluster-fixture.c', 'virtual-clock.c'],
        'kernel': ['fake-kernel.c'],
        'manager': ['fake-manager.c'],
}
        fixtures += {name: declare_dependency(link_whole: static_library(name + '-fixture', sources,
                dependencies: [exec_shell_dep, criterion], c_args: fake_worker_args, include_directories: exec_test_inc))}
endforeach
fixtures += {'policy-table': declare_dependency(sources: policy_table)}
shell_tests = {
        'peers/cluster-config': [],
        'backends/absence': ['backend'],
        'backends/child-exit': [],
        'backends/hypervisor': [],
        'backends/ovirt': ['manager'],
        'backends/resolve': [],
        'peers/host-states': [],
        'peers/host-states-file': [],
        'guests/bus': ['bus'],
        'guests/bus-fx2': ['bus'],
        'guests/bus-filter': [],
        'guests/bus-header': ['bus'],
        'guests/bus-limits': ['bus'],
        'guests/bus-process': [],
        'guests/bus-prove': ['bus'],
        'guests/callback': ['bus'],
        'guests/delivery-check': [],
        'guests/phases': ['bus'],
        'guests/trust': ['bus'],
        'guests/multicast': ['bus'],
        'guests/duel': ['bus'],
        'guests/callback-rule': [],
        'peers/answers': ['backend', 'cluster'],
        'peers/declarations': ['backend', 'cluster'],
        'peers/inbound': ['backend', 'cluster'],
        'peers/shutdown': ['backend', 'cluster'],
        'peers/stalled-disk': ['backend', 'cluster'],
        'peers/grant': ['backend', 'cluster'],
        'peers/verdicts': ['backend', 'cluster'],
        'peers/negotiation': ['backend', 'cluster'],
        'peers/power': ['backend', 'cluster'],
        'peers/power-rules': [],
        'peers/start': ['backend', 'cluster'],
        'identity/channel': ['bus', 'manager'],
        'identity/local': ['bus', 'kernel'],
        'identity/neighbour': ['kernel'],
        'identity/peer-process': [],
        'identity/port-cache': [],
        'identity/trials': ['bus'],
        'management/bus-manager': ['bus'],
        'management/assessment': ['backend', 'cluster'],
        'request/inventory': [],
        'request/pipeline': ['backend', 'clock'],
        'request/decision': [],
        'request/listing': [],
        'request/operation-queue': [],
        'request/reply-cache': [],
        'request/authorization': [],
        'policy/policy-table': ['policy-table'],
        'policy/sightings': [],
}
foreach path, needed : shell_tests # they mostly wait, so six at a time
        name = 'exec-' + path.split('/')[1]
        deps = [exec_shell_dep, criterion]
        foreach fixture : needed
                deps += fixtures[fixture]
        endforeach
        test(name,
                executable('test-' + name, path.split('/')[0] / 'test-@0@.c'.format(path.split('/')[1]),
                        dependencies: deps, c_args: fake_worker_args,
                        include_directories: exec_test_inc,
                        link_args: ['-Wl,--no-gc-sections', name == 'exec-bus-limits' ? '-Wl,--wrap=limits_admit' : [],
                                    name == 'exec-multicast' ? '-Wl,--wrap=clock_gettime' : []]),
                args: ['--tap', '--jobs=6'], depends: fake_worker, protocol: 'tap', suite: 'unit',
                timeout: 120, priority: path.startswith('peers/') ? 1 : 0)
endforeach
