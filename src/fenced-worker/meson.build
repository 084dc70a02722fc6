# SPDX-License-Identifier: LGPL-2.1-or-later
# The rules do no I/O, and link no libvirt.
worker_rules_dep = declare_dependency(include_directories: include_directories('.'), dependencies: [audit_dep, domain_files_dep, gate_dep],
        link_with: static_library('worker-rules',
                'rules/cause.c', 'rules/domain.c', 'rules/facts.c', 'rules/image.c', 'rules/kill.c', 'rules/migration.c',
                'rules/prediction.c', 'rules/start-meet.c', 'rules/start-wait.c', 'rules/target.c', 'rules/trace.c',
                dependencies: [audit_dep, domain_files_dep, gate_dep]))

# All but main() is a library, for the unit tests.
libworker = static_library('worker',
        'actions/definition.c',
        'actions/images.c',
        'actions/kill-steps.c',
        'intent-file.c',
        'jobs/absence.c',
        'jobs/identify.c',
        'jobs/list.c',
        'jobs/off.c',
        'jobs/permit.c',
        'jobs/power.c',
        'jobs/resolve.c',
        'jobs/run.c',
        'jobs/slow-start.c',
        'jobs/start.c',
        'libvirt/call-limit.c',
        'libvirt/cleanup.c',
        'libvirt/connection.c',
        'libvirt/domain-xml.c',
        'libvirt/event-loop.c',
        'libvirt/events.c',
        'libvirt/lookup.c',
        'libvirt/reports.c',
        'libvirt/restricted-socket.c',
        'libvirt/silence.c',
        'qemu-process.c',
        'sources/evaluate.c',
        'sources/files.c',
        'sources/interfaces.c', 'sources/kernel.c',
        'sources/libvirt.c',
        'sources/pending-start.c',
        'sources/records.c',
        'sources/storage.c',
        'sources/writes.c',
        dependencies: [change_dep, channel_dep, job_dep, storage_dep, worker_rules_dep, writes_dep, xml_dep])
worker_dep = declare_dependency(link_with: libworker, include_directories: include_directories('.'),
        dependencies: [change_dep, channel_dep, job_dep, storage_dep, worker_rules_dep, writes_dep, xml_dep])

fenced_worker = executable('fenced-worker', 'main.c', dependencies: worker_dep, install: true,
        install_dir: libexecdir)
