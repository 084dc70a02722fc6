# SPDX-License-Identifier: LGPL-2.1-or-later
test('change-program',
        executable('test-change-program', 'test-program.c', dependencies: [change_dep, criterion],
                c_args: '-DFENCED_CHANGE="@0@"'.format(fenced_change.full_path()), link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'root', depends: fenced_change)
foreach name : ['locks', 'servers']
        test('change-' + name,
                executable('test-change-' + name, 'test-@0@.c'.format(name), objects: fenced_change.extract_objects(name + '.c'),
                        include_directories: [unit_inc, include_directories('../../../src/fenced-change')], dependencies: [writes_dep, criterion],
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'root')
endforeach
