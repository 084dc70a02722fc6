# SPDX-License-Identifier: LGPL-2.1-or-later
test('delegate-proof',
        executable('test-delegate-proof', 'test-proof.c', dependencies: [delegate_dep, criterion],
                c_args: '-DMAN_DIR="@0@"'.format(meson.project_source_root() / 'man'), include_directories: unit_inc,
                link_args: ['-Wl,--no-gc-sections', '-Wl,--wrap=clock_gettime,--wrap=sleep_usec,--wrap=wait_interval']),
        args: ['--tap'], protocol: 'tap', suite: 'unit')
test('delegate-map',
        executable('test-delegate-map', 'test-map.c', dependencies: [delegate_dep, criterion], include_directories: unit_inc,
                link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'unit')
