# SPDX-License-Identifier: LGPL-2.1-or-later
test('change-program',
        executable('test-change-program', 'test-program.c', dependencies: [change_dep, criterion],
                c_args: '-DFENCED_CHANGE="@0@"'.format(fenced_change.full_path()), link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'root', depends: fenced_change)
test('change-orphans',
        executable('test-change-orphans', 'test-orphans.c', objects: fenced_change.extract_objects('orphans.c', 'servers.c'),
                include_directories: [unit_inc, include_directories('../../../src/fenced-change')], dependencies: [writes_dep, criterion],
                link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'root')
