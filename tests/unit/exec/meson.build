# SPDX-License-Identifier: LGPL-2.1-or-later
policy_table = custom_target('policy-table.h', output: 'policy-table.h',
        input: [meson.project_source_root() / 'tests/policy/table.json'],
        depend_files: meson.project_source_root() / 'tests/policy/table.py',
        command: [find_program('python3'), meson.project_source_root() / 'tests/policy/table.py', '@INPUT@', '@OUTPUT@'])

# Tests that need neither the event loop nor a bus.
exec_tests = {
        'peers/clocks': [exec_core_dep],
        'peers/message': [exec_core_dep],
        'peers/version-4': [exec_core_dep],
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
cluster_fixture = ['fake-backend.c', 'peers/cluster-fixture.c', 'virtual-clock.c']
shell_tests = {
        'peers/cluster-config': [],
        'backends/absence': ['fake-backend.c'],
        'backends/child-exit': [],
        'backends/hypervisor': [],
        'backends/ovirt': ['fake-manager.c'],
        'backends/resolve': [],
        'peers/host-states': [],
        'peers/host-states-file': [],
        'guests/bus': ['bus-fixture.c'],
        'guests/bus-fx2': ['bus-fixture.c'],
        'guests/bus-filter': [],
        'guests/bus-header': ['bus-fixture.c'],
        'guests/bus-limits': ['bus-fixture.c'],
        'guests/bus-process': [],
        'guests/bus-prove': ['bus-fixture.c'],
        'guests/callback': ['bus-fixture.c'],
        'guests/delivery-check': [],
        'guests/phases': ['bus-fixture.c'],
        'guests/trust': ['bus-fixture.c'],
        'guests/multicast-delay': ['bus-fixture.c'],
        'peers/answers': cluster_fixture,
        'peers/declarations': cluster_fixture,
        'peers/inbound': cluster_fixture,
        'peers/shutdown': cluster_fixture,
        'peers/stalled-disk': cluster_fixture,
        'peers/grant': cluster_fixture,
        'peers/negotiation': cluster_fixture,
        'peers/power': cluster_fixture,
        'peers/power-rules': [],
        'peers/start': cluster_fixture,
        'identity/channel': ['bus-fixture.c', 'fake-manager.c'],
        'identity/local': ['bus-fixture.c', 'fake-kernel.c'],
        'identity/neighbour': ['fake-kernel.c'],
        'identity/peer-process': [],
        'identity/port-cache': [],
        'management/bus-manager': ['bus-fixture.c'],
        'management/assessment': cluster_fixture,
        'request/inventory': [],
        'request/pipeline': ['fake-backend.c'],
        'request/decision': [],
        'request/listing': [],
        'request/operation-queue': [],
        'request/reply-cache': [],
        'request/authorization': [],
        'policy/policy-table': [policy_table],
}
foreach path, sources : shell_tests # they mostly wait, so six at a time
        name = 'exec-' + path.split('/')[1]
        test(name,
                executable('test-' + name, path.split('/')[0] / 'test-@0@.c'.format(path.split('/')[1]), sources,
                        dependencies: [exec_shell_dep, criterion], c_args: fake_worker_args,
                        include_directories: exec_test_inc,
                        link_args: ['-Wl,--no-gc-sections', name == 'exec-bus-limits' ? '-Wl,--wrap=limits_admit' : []]),
                args: ['--tap', '--jobs=6'], depends: fake_worker, protocol: 'tap', suite: 'unit',
                timeout: 120, priority: path.startswith('peers/') ? 1 : 0)
endforeach
