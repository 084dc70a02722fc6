# SPDX-License-Identifier: LGPL-2.1-or-later
foreach name : ['bmc-reply', 'probe']
        test('power-' + name,
                executable('test-power-' + name, 'test-' + name + '.c', dependencies: [power_dep, criterion], include_directories: unit_inc,
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
