# SPDX-License-Identifier: LGPL-2.1-or-later
# What the programs of a host know about libvirt, QEMU and disks, and the safety rules that several of them apply. As in src/shared, code that
# needs an external library is a static library of its own.
libvirt_host_inc = include_directories('.')

libvirt_host_dep = declare_dependency(include_directories: libvirt_host_inc, dependencies: shared_dep, link_with: static_library('libvirt-host',
        'gate/held-start.c',
        'gate/image-rule.c',
        'gate/inventory-text.c',
        'gate/lock-rule.c',
        'gate/maintenance.c',
        'gate/saved-image.c',
        'gate/start-lock.c',
        'gate/start-rule.c',
        'qemu/daemon-uri.c',
        'qemu/halted.c',
        'qemu/hook-state.c',
        'qemu/migration-state.c',
        'qemu/procfs.c',
        'qemu/qemu-conf.c',
        dependencies: shared_dep))

domain_files_dep = declare_dependency(dependencies: [libvirt_host_dep, xml_dep], link_with: static_library('domain-files',
        'qemu/domain-files.c', 'qemu/domain-lock.c', 'qemu/domain-log.c', 'qemu/domain-status.c', 'qemu/helper-record.c', 'qemu/helper-search.c',
        'qemu/labels-xml.c', 'qemu/pid-file.c', 'qemu/quiet.c', 'qemu/relabel.c', 'qemu/stop-rule.c',
        dependencies: [libvirt_host_dep, xml_dep]))

disks_dep = declare_dependency(dependencies: [libvirt_host_dep, systemd_client_dep, xml_dep], link_with: static_library('disks',
        'disks/exports.c', 'disks/fstab.c', 'disks/locations.c', 'disks/mount-units.c', 'disks/mounts.c', 'disks/own-networks.c',
        'disks/path-walk.c', 'disks/pool.c', dependencies: [libvirt_host_dep, systemd_client_dep, xml_dep]))

storage_dep = declare_dependency(dependencies: disks_dep, link_with: static_library('storage',
        'storage/block-devices.c', 'storage/boot-device.c', 'storage/exported.c', 'storage/filesystems.c', 'storage/search.c',
        'storage/storage.c', dependencies: disks_dep))

writes_dep = declare_dependency(dependencies: [domain_files_dep, storage_dep], link_with: static_library('writes',
        'writes/connections.c', 'writes/disk-record.c', 'writes/disk-search.c', 'writes/instance-ids.c', 'writes/write-rule.c',
        dependencies: [domain_files_dep, storage_dep]))

# NAME_dep -> sources, external libraries
foreach name, library : {
        'change': [['gate/start-domain.c', 'qemu/activity.c', 'qemu/change.c', 'qemu/destroy.c', 'qemu/hung-qemu.c', 'qemu/timed-call.c'],
                [domain_files_dep, libvirt, dependency('threads')]],
        'channel': [['channel/channel.c', 'channel/channels-conf.c', 'channel/socket-access.c',
                'channel/unit-name.c'], [libacl, xml_dep]],
        'gate': [['gate/gate.c', 'gate/held-disks.c'], [systemd_client_dep, domain_files_dep, policy_dep, storage_dep]],
}
        deps = [libvirt_host_dep, library[1]]
        set_variable(name + '_dep', declare_dependency(dependencies: deps, link_with: static_library(name, library[0], dependencies: deps)))
endforeach
