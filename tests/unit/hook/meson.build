# SPDX-License-Identifier: LGPL-2.1-or-later
hook_tests = ['domain-log', 'domain-status', 'gate', 'job-instance', 'systemd']
foreach name : hook_tests
        test('hook-' + name,
                executable('test-hook-' + name, 'test-' + name + '.c', dependencies: [hook_dep, criterion],
                        include_directories: unit_inc, link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
