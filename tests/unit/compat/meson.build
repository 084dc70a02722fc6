# SPDX-License-Identifier: LGPL-2.1-or-later
# A row: name of the file test-NAME.c -> what it links, and any further files of that executable.
compat_tests = {
        'ctl-files': [ctl_dep,
                ['test-history.c', 'test-imported-files.c', 'test-printed-maps.c', 'test-removed-keys.c', 'test-verdict.c']],
        'gate-files': [[exec_core_dep, change_dep, gate_dep, hook_dep],
                ['test-fence-times.c', 'test-held-starts.c', 'test-locks.c', 'test-start-records.c']],
        'peer': [exec_shell_dep, ['test-node-names.c', 'test-peer-5.c']],
        'text-state': [[exec_shell_dep, change_dep, libvirt_admin, backends['delegate'] ? power_dep : []],
                ['test-host-identity.c', 'test-maintenance.c', 'test-node-disputes.c', 'test-pause.c', 'test-power-state.c', 'test-sightings.c',
                        backends['delegate'] ? 'test-device-files.c' : []]],
}
if want_agent
        compat_tests += {'fence-devices': [agent_dep]}
endif
if backends['amqp']
        compat_tests += {'amqp': [amqp_dep]}
endif
if backends['ovirt']
        compat_tests += {'manager-conf': [manager_dep]}
endif
if backends['delegate']
        compat_tests += {'delegate-conf': [delegate_dep]}
endif
# The binary state files were recorded on x86-64, whose struct layout AArch64 shares.
if host_machine.cpu_family() in ['aarch64', 'x86_64'] and host_machine.endian() == 'little' and cc.sizeof('long') == 8
        compat_tests += {
                'exec-state': [exec_shell_dep, 'test-node-users.c'],
                'remote-state': [job_dep],
                'worker-state': [worker_dep, 'test-intent-records.c'],
        }
        if backends['corosync']
                compat_tests += {'host-state': [outage_dep]}
        endif
endif
fixed_clock = static_library('fixed-clock', 'fixed-clock.c', dependencies: [shared_dep, criterion], include_directories: unit_inc)
foreach name, row : compat_tests
        test('compat-' + name,
                executable('test-compat-' + name, 'test-' + name + '.c', row.get(1, []),
                        link_whole: fixed_clock, dependencies: [row[0], criterion],
                        c_args: '-DGOLDEN_DIR="@0@"'.format(vectors_dir / 'formats'), include_directories: unit_inc,
                        link_args: ['-Wl,--no-gc-sections', '-Wl,--wrap=clock_gettime']),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
