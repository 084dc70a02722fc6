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
        'basic/duration.c',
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
        'ipc/health-protocol.c',
        'ipc/host-command.c',
        'ipc/ipc.c',
        'protocol/action.c',
        'protocol/extension.c',
        'protocol/node-report.c',
        'protocol/trial.c',
        'protocol/wire.c',
        'state/directories.c',
        'state/files.c',
        'state/paths.c',
        include_directories: shared_inc))

libauth = static_library('auth', 'protocol/auth.c', dependencies: [shared_dep, libcrypto])
auth_dep = declare_dependency(link_with: libauth, dependencies: [shared_dep, libcrypto])

audit_dep = declare_dependency(dependencies: shared_dep, link_with: static_library('audit',
        'audit/audit.c', 'audit/fence-request.c', 'audit/host-power.c', 'audit/trace.c',
        'worker/describe.c', 'worker/intent-log.c', 'worker/outcome.c', 'worker/stored-result.c',
        dependencies: shared_dep))

job_dep = declare_dependency(dependencies: audit_dep, link_with: static_library('job',
        'worker/job.c', 'worker/job-wait.c', 'worker/remote-operation.c', 'worker/serve.c', dependencies: shared_dep))

if not want_host
        subdir_done()
endif

policy_dep = declare_dependency(dependencies: audit_dep, link_with: static_library('policy',
        'policy/declaration.c', 'policy/limits.c', 'policy/nodes.c', 'policy/policy-file.c', 'policy/sightings.c', 'policy/testimony.c',
        'policy/policy.c', 'policy/requester.c', 'policy/settings.c', 'policy/slips.c', dependencies: audit_dep))

xml_dep = declare_dependency(dependencies: libxml2, link_with: static_library('xml', 'basic/xml.c', dependencies: [shared_dep, libxml2]))

if libcurl.found()
        http_dep = declare_dependency(dependencies: libcurl, link_with: static_library('http', 'basic/http.c', dependencies: [shared_dep, libcurl]))
endif

systemd_client_dep = declare_dependency(dependencies: [shared_dep, libsystemd], link_with: static_library('systemd-client', 'ipc/systemd.c',
        dependencies: [shared_dep, libsystemd]))

ipc_server_dep = declare_dependency(dependencies: [shared_dep, libsystemd], link_with: static_library('ipc-server', 'ipc/ipc-server.c',
        dependencies: [shared_dep, libsystemd]))

link_dep = declare_dependency(dependencies: [shared_dep, libsystemd], link_with: static_library('link', 'ipc/link-relay.c',
        dependencies: [shared_dep, libsystemd]))
