# SPDX-License-Identifier: LGPL-2.1-or-later
compat_tests = {'peer': exec_core_dep}
if backends['amqp']
        compat_tests += {'amqp': amqp_dep}
endif
# The binary state files were recorded on x86-64, whose struct layout AArch64 shares.
if host_machine.cpu_family() in ['aarch64', 'x86_64'] and host_machine.endian() == 'little' and cc.sizeof('long') == 8
        compat_tests += {'exec-state': exec_shell_dep, 'worker-state': worker_dep}
        if backends['corosync']
                compat_tests += {'host-state': outage_dep}
        endif
endif
foreach name, dep : compat_tests
        test('compat-' + name,
                executable('test-compat-' + name, 'test-' + name + '.c', 'fixed-clock.c', dependencies: [dep, criterion],
                        c_args: '-DGOLDEN_DIR="@0@"'.format(vectors_dir / '0303184'), include_directories: unit_inc,
                        link_args: ['-Wl,--no-gc-sections', '-Wl,--wrap=clock_gettime']),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
