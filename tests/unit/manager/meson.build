# SPDX-License-Identifier: LGPL-2.1-or-later
foreach name : ['settings', 'http', 'reply']
        test('manager-' + name,
                executable('test-manager-' + name, 'test-' + name + '.c',
                        c_args: '-DREPLIES_DIR="@0@"'.format(meson.project_source_root() / 'tests/data/ovirt'),
                        dependencies: [manager_dep, criterion], include_directories: unit_inc,
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
test('manager-releases', find_program('releases.py'), args: fenced_manager, protocol: 'tap', suite: 'root', timeout: 120)
