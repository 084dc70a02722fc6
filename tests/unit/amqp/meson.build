# SPDX-License-Identifier: LGPL-2.1-or-later
foreach name : ['settings', 'peers']
        test('amqp-' + name,
                executable('test-amqp-' + name, 'test-' + name + '.c', dependencies: [amqp_dep, criterion],
                        include_directories: unit_inc, link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
