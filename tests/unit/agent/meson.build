# SPDX-License-Identifier: LGPL-2.1-or-later
agent_host = static_library('agent-test-host', 'host.c', dependencies: agent_dep)
agent_host_dep = declare_dependency(link_with: agent_host, dependencies: agent_dep)

agent_tests = {
        'address': [agent_dep],
        'reply-parser': [agent_dep, vectors_dep],
        'retry': [agent_host_dep],
        'callback': [agent_host_dep],
        'cluster-map': [agent_dep],
        'handshake': [agent_host_dep, vectors_dep],
        'handshake-fx2': [agent_host_dep, vectors_dep],
        'datagram': [agent_host_dep],
        'discover': [agent_host_dep],
        'io': [agent_dep],
        'isolation': [agent_dep],
        'key-file': [agent_dep],
        'cancel-on-exit': [agent_dep],
        'options': [agent_dep],
        'program': [agent_host_dep],
        'race': [agent_dep],
        'serial-device': [agent_host_dep],
        'serial-settings': [agent_dep],
        'serial-reader': [agent_dep, vectors_dep],
        'transport-serial': [agent_host_dep],
        'transport-stream': [agent_host_dep],
        'usage': [agent_dep],
}
agent_args = ['-DEXPECTED_DIR="@0@"'.format(meson.current_source_dir() / 'expected'),
              '-DAGENT="@0@"'.format(fence_virt.full_path())]
foreach name, deps : agent_tests
        test('agent-' + name,
                executable('test-agent-' + name, 'test-' + name + '.c', version_h, c_args: agent_args,
                        dependencies: [deps, criterion], link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit', depends: fence_virt)
endforeach
