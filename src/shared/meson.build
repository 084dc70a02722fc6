# SPDX-License-Identifier: LGPL-2.1-or-later
# One folder for each concern; tools/check.d/structure has their layers. Code that needs an external library is a static library of its own,
# so that a program links only what it uses: without auth_dep, a listener cannot compute a MAC.
shared_inc = [include_directories('.'), generated_inc]

shared_dep = declare_dependency(include_directories: shared_inc, link_with: static_library('shared',
        'agents/agent-run.c',
        'agents/fence-agents.c',
        'agents/power-conf.c',
        'audit/cause.c',
        'basic/child.c',
        'basic/echo.c',
        'basic/ellipsize.c',
        'basic/file-io.c',
        'basic/log.c',
        'basic/ip-address.c',
        'basic/netlink-dump.c',
        'basic/rtnetlink.c',
        'basic/subprocess.c',
        'basic/text-file.c',
        'basic/token-bucket.c',
        'basic/unix-connect.c',
        'basic/utf8.c',
        'basic/wait.c',
        'conf/conf-file.c',
        'conf/conf-list.c',
        'conf/conf.c',
        'conf/corosync-conf.c',
        'conf/labels.c',
        'conf/secret-file.c',
        'conf/suggestion.c',
        'conf/system-uuid.c',
        'gate/held-start.c',
        'gate/maintenance.c',
        'gate/image-rule.c',
        'gate/inventory-text.c',
        'gate/saved-image.c',
        'gate/start-lock.c',
        'gate/start-rule.c',
        'ipc/health-protocol.c',
        'ipc/host-command.c',
        'ipc/ipc.c',
        'protocol/action.c',
        'protocol/extension.c',
        'protocol/trial.c',
        'protocol/wire.c',
        'qemu/daemon-uri.c',
        'qemu/hook-state.c',
        'qemu/migration-state.c',
        'qemu/procfs.c',
        'qemu/qemu-conf.c',
        'state/directories.c',
        'state/files.c',
        'state/paths.c',
        include_directories: shared_inc))

libauth = static_library('auth', 'protocol/auth.c', dependencies: [shared_dep, libcrypto])
auth_dep = declare_dependency(link_with: libauth, dependencies: [shared_dep, libcrypto])

audit_dep = declare_dependency(dependencies: shared_dep, link_with: static_library('audit',
        'audit/audit.c', 'audit/fence-request.c', 'audit/host-power.c', 'audit/trace.c',
        'worker/describe.c', 'worker/intent-log.c', 'worker/outcome.c',
        dependencies: shared_dep))

job_dep = declare_dependency(dependencies: audit_dep, link_with: static_library('job',
        'worker/job.c', 'worker/job-wait.c', 'worker/remote-operation.c', 'worker/serve.c', dependencies: shared_dep))

if not want_host
        subdir_done()
endif

policy_dep = declare_dependency(dependencies: audit_dep, link_with: static_library('policy',
        'policy/declaration.c', 'policy/limits.c', 'policy/nodes.c', 'policy/policy-file.c',
        'policy/policy.c', 'policy/requester.c', 'policy/settings.c', 'policy/slips.c', dependencies: audit_dep))

xml_dep = declare_dependency(dependencies: libxml2, link_with: static_library('xml', 'basic/xml.c', 'qemu/labels-xml.c',
        dependencies: [shared_dep, libxml2]))

if libcurl.found()
        http_dep = declare_dependency(dependencies: libcurl, link_with: static_library('http', 'basic/http.c', dependencies: [shared_dep, libcurl]))
endif

domain_files_dep = declare_dependency(dependencies: [shared_dep, xml_dep], link_with: static_library('domain-files',
        'qemu/domain-files.c', 'qemu/domain-lock.c', 'qemu/domain-log.c', 'qemu/domain-status.c', 'qemu/helper-record.c', 'qemu/helper-search.c',
        'qemu/pid-file.c', 'qemu/quiet.c', 'qemu/stop-rule.c', dependencies: [shared_dep, xml_dep]))

systemd_client_dep = declare_dependency(dependencies: [shared_dep, libsystemd], link_with: static_library('systemd-client', 'ipc/systemd.c',
        dependencies: [shared_dep, libsystemd]))

disks_dep = declare_dependency(dependencies: [systemd_client_dep, xml_dep], link_with: static_library('disks',
        'disks/exports.c', 'disks/fstab.c', 'disks/locations.c', 'disks/mount-units.c', 'disks/mounts.c', 'disks/own-networks.c',
        'disks/path-walk.c', 'disks/pool.c', dependencies: [systemd_client_dep, xml_dep]))

storage_dep = declare_dependency(dependencies: disks_dep, link_with: static_library('storage',
        'storage/block-devices.c', 'storage/boot-device.c', 'storage/exported.c', 'storage/filesystems.c', 'storage/search.c',
        'storage/storage.c', dependencies: disks_dep))

# NAME_dep -> sources, external libraries
foreach name, library : {
        'change': [['gate/start-domain.c', 'qemu/activity.c', 'qemu/change.c', 'qemu/destroy.c', 'qemu/hung-qemu.c', 'qemu/timed-call.c'],
                [domain_files_dep, libvirt, dependency('threads')]],
        'channel': [['channel/channel.c', 'channel/channels-conf.c', 'channel/filter-xml.c', 'channel/socket-access.c',
                'channel/unit-name.c'], xml_dep],
        'gate': [['gate/gate.c', 'gate/held-disks.c'], [systemd_client_dep, domain_files_dep, policy_dep, storage_dep]],
        'ipc_server': ['ipc/ipc-server.c', libsystemd],
        'link': ['ipc/link-relay.c', libsystemd],
}
        deps = [shared_dep, library[1]]
        set_variable(name + '_dep', declare_dependency(dependencies: deps, link_with: static_library(name, library[0], dependencies: deps)))
endforeach
