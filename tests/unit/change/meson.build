# SPDX-License-Identifier: LGPL-2.1-or-later
test('change-program',
        executable('test-change-program', 'test-program.c', dependencies: [change_dep, criterion],
                c_args: '-DFENCED_CHANGE="@0@"'.format(fenced_change.full_path()), link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'root', depends: fenced_change)
