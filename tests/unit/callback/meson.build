# SPDX-License-Identifier: LGPL-2.1-or-later
test('callback-address-check',
        executable('test-callback-address-check', 'test-address-check.c', dependencies: [callback_dep, criterion],
                link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'unit')

# The real program, in a network namespace: needs root, iproute2, and fails without.
test('callback-program',
        executable('test-callback-program', 'test-program.c', dependencies: [callback_dep, criterion],
                c_args: '-DFENCED_CALLBACK="@0@"'.format(fenced_callback.full_path()),
                link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'root', depends: fenced_callback)
