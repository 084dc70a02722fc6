# SPDX-License-Identifier: LGPL-2.1-or-later
exec_inc = include_directories('.')

# The logic that needs neither the event loop nor a bus, shared by the program and its tests.
libexec_core = static_library('exec-core',
        'peers/clocks.c', 'peers/fence-records.c', 'peers/message.c',
        'guests/reply.c',
        'identity/keyring.c', 'identity/replay.c', 'identity/handshake.c',
        include_directories: exec_inc, dependencies: [auth_dep, audit_dep, policy_dep])
exec_core_dep = declare_dependency(link_with: libexec_core, include_directories: exec_inc, dependencies: [auth_dep, audit_dep, policy_dep])

# The event-driven part: buses, backends and request handling. A library, so that tests can link it.
libexec_shell = static_library('exec-shell',
        'configuration.c',
        'backends/absence.c', 'backends/backend.c', 'backends/query.c', 'backends/resolve.c',
        'peers/cluster-config.c', 'peers/host-states-file.c', 'peers/host-states.c', 'peers/peer-backend.c',
        'peers/declarations.c', 'peers/hosts-declaration.c',
        'peers/hosts-command.c', 'peers/hosts-health.c',
        'executor.c',
        'peers/hosts-gate.c', 'peers/hosts-input.c', 'peers/hosts-store.c', 'peers/hosts-update.c', 'peers/hosts.c', 'peers/inventory-file.c',
        'peers/hosts-power.c', 'peers/power-rules.c',
        'peers/inventory-sync.c', 'peers/outage-client.c', 'peers/peer-link.c', 'peers/start-permission.c',
        'backends/libvirt.c', 'backends/remote.c', 'backends/worker-queue.c', 'backends/worker.c',
        'guests/bus-filter.c', 'guests/bus-header.c', 'guests/bus-server.c',
        'guests/session.c',
        'peers/inbound.c',
        'identity/identify.c', 'identity/neighbour-message.c', 'identity/neighbour.c', 'identity/origin.c',
        'management/polkit.c', 'management/bus-manager.c', 'management/explain.c',
        'management/assessment.c', 'management/health.c', 'management/health-reply.c',
        'management/survey.c', 'request/dry-run.c',
        'request/reply.c', 'request/inventory.c', 'request/decision.c', 'request/pipeline.c', 'request/listing.c', 'request/operation-queue.c',
        'request/recovery.c', 'request/authorization.c',
        'management/load-check.c',
        include_directories: exec_inc, dependencies: [channel_dep, exec_core_dep, ipc_server_dep, libsystemd])
exec_shell_dep = declare_dependency(link_with: libexec_shell, dependencies: [channel_dep, exec_core_dep, ipc_server_dep, libsystemd])

configure_file(input: 'accept-configuration.in', output: 'accept-configuration', install: true, install_dir: libexecdir,
        install_mode: 'rwxr-xr-x',
        configuration: {'CONFDIR': sysconfdir / 'fence-virt', 'LIBEXECDIR': libexecdir, 'STATEDIR': '/var/lib/fence-virt'})
executable('fenced-exec', 'main.c', version_h, dependencies: exec_shell_dep, install: true, install_dir: libexecdir)
