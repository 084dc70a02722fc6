# SPDX-License-Identifier: LGPL-2.1-or-later
foreach name : ['fence-history', 'pacemaker', 'power-agents', 'sbd']
        test('outage-' + name,
                executable('test-outage-' + name, 'test-' + name + '.c', dependencies: [outage_dep, criterion],
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
