# SPDX-License-Identifier: LGPL-2.1-or-later
foreach name, dep : {
        'change': change_dep,
        'channel': channel_dep,
        'channels-conf': channel_dep,
        'daemon-uri': libvirt_host_dep,
        'disk-record': writes_dep,
        'domain-files': change_dep,
        'halted': libvirt_host_dep,
        'helper-search': change_dep,
        'hook-state': libvirt_host_dep,
        'hung-qemu': change_dep,
        'labels': domain_files_dep,
        'migration-state': libvirt_host_dep,
        'restart-definition': change_dep,
        'stop-rule': domain_files_dep,
        'timed-call': change_dep,
        'unit-name': channel_dep,
        'write-rule': writes_dep,
}
        test('libvirt-host-' + name,
                executable('test-libvirt-host-' + name, 'test-' + name + '.c', dependencies: [dep, criterion], include_directories: unit_inc,
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach

# for tests/lab
executable('migration-state', 'migration-state.c', dependencies: libvirt_host_dep)
