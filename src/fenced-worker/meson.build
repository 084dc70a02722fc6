# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
libworker = static_library('worker',
        'intent-file.c',
        'libvirt/absence.c',
        'libvirt/connection.c',
        'libvirt/domain-xml.c',
        'libvirt/event-loop.c',
        'libvirt/events.c',
        'libvirt/identify.c',
        'libvirt/images.c',
        'libvirt/list.c',
        'libvirt/lookup.c',
        'libvirt/migration.c',
        'libvirt/off.c',
        'libvirt/power.c',
        'libvirt/resolve.c',
        'libvirt/restricted-socket.c',
        'libvirt/shut-off.c',
        'libvirt/slow-start.c',
        'qemu-process.c',
        'storage/block-devices.c',
        'storage/filesystems.c',
        'storage/mounts.c',
        'storage/search.c',
        'storage/storage.c',
        dependencies: [change_dep, channel_dep, job_dep, xml_dep])
worker_dep = declare_dependency(link_with: libworker, include_directories: include_directories('.'),
        dependencies: [change_dep, channel_dep, job_dep, xml_dep])

fenced_worker = executable('fenced-worker', 'main.c', dependencies: worker_dep, install: true,
        install_dir: libexecdir)
