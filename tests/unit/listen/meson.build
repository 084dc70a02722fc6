# SPDX-License-Identifier: LGPL-2.1-or-later
fake_executor = static_library('fake-executor', 'fake-executor.c', dependencies: [listen_dep, vectors_dep, criterion])
fake_executor_dep = declare_dependency(link_with: fake_executor, dependencies: [listen_dep, vectors_dep])

listen_tests = {
        'address': [listen_dep],
        'seccomp-filter': [listen_dep],
        'session': [listen_dep, vectors_dep],
        'connection-table': [listen_dep],
        'datagram': [listen_dep, vectors_dep],
        'dial': [fake_executor_dep],
        'channel-state': [listen_dep],
        'frame-scanner': [listen_dep, vectors_dep],
        'channel': [fake_executor_dep],
        'multicast-groups': [listen_dep],
        'netlink': [listen_dep],
        'callback-backoff': [listen_dep],
        'transport': [listen_dep],
}
foreach name, deps : listen_tests
        test('listen-' + name,
                executable('test-listen-' + name, 'test-' + name + '.c', dependencies: [deps, criterion],
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: name == 'seccomp-filter' ? 'root' : 'unit', timeout: 120)
endforeach

listener_fixture = static_library('listener-fixture', 'listener-fixture.c', dependencies: [fake_executor_dep, criterion])
foreach name : ['listener', 'listener-limits']
        test('listen-' + name,
                executable('test-listen-' + name, 'test-' + name + '.c', link_with: listener_fixture,
                        dependencies: [fake_executor_dep, criterion], link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit', timeout: 120)
endforeach

# The real program, in namespaces: needs root, iproute2, and fails without.
test('listen-program',
        executable('test-listen-program', 'test-program.c', 'program-fixture.c', dependencies: [fake_executor_dep, criterion],
                c_args: ['-DFENCED_LISTEN="@0@"'.format(fenced_listen.full_path()),
                         '-DFENCED_CALLBACK="@0@"'.format(fenced_callback.full_path())],
                link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'root', timeout: 120,
        depends: [fenced_listen, fenced_callback])
