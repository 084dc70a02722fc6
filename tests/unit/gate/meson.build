# SPDX-License-Identifier: LGPL-2.1-or-later
wrapped = []
foreach function : ['virConnectGetLibVersion', 'virConnectOpen', 'virConnectOpenAuth', 'virDomainCreate']
        wrapped += '-Wl,--wrap=' + function
endforeach
test('gate-programs',
        executable('test-gate-programs', 'host-fixture.c', 'libvirt-fixture.c', 'test-hook.c', 'test-starter.c', 'test-untrusted.c',
                dependencies: [fenced_gate_dep, criterion], include_directories: unit_inc,
                c_args: ['-DHOOK_PROGRAM="@0@"'.format(hook.full_path()), unit_args],
                link_args: ['-Wl,--no-gc-sections', wrapped]),
        args: ['--tap'], protocol: 'tap', suite: 'root', depends: hook, timeout: 120)
