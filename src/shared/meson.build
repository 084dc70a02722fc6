# SPDX-License-Identifier: LGPL-2.1-or-later
shared_inc = include_directories('.')

# Two libraries: the listener links the first only, and so has no way to compute a MAC.
libshared = static_library('shared', 'action.c', 'start-lock.c', 'conf.c', 'conf-file.c', 'conf-value.c', 'corosync-conf.c', 'daemon-uri.c', 'suggestion.c', 'host-command.c', 'ipc.c', 'log.c', 'node-number.c', 'rtnetlink.c',
        'secret.c', 'text-file.c', 'unix-connect.c', 'migration-state.c', 'wire.c', 'wire-text.c', 'write-all.c',
        include_directories: [shared_inc, generated_inc])
shared_dep = declare_dependency(link_with: libshared, include_directories: [shared_inc, generated_inc])

# Orders and their records in the journal, for who gives them and who carries them out.
libaudit = static_library('audit', 'audit.c', 'journal.c', 'fence-request.c', 'intent-log.c', 'outcome.c',
        include_directories: [shared_inc, generated_inc])
audit_dep = declare_dependency(link_with: libaudit, dependencies: shared_dep)

# What carries out orders, for the workers of libvirt, of managers and of fence agents.
libjob = static_library('job', 'job.c', 'job-wait.c', 'fence-record.c', 'serve.c', 'serve-socket.c', include_directories: [shared_inc, generated_inc])
job_dep = declare_dependency(link_with: libjob, dependencies: audit_dep)

if want_host
        libchange = static_library('change', 'change.c', 'definition.c',
                include_directories: [shared_inc, generated_inc], dependencies: libvirt)
        change_dep = declare_dependency(link_with: libchange, dependencies: [shared_dep, libvirt])
endif

# For who carries letters between executors.
if want_host
        liblink = static_library('link', 'link.c', include_directories: [shared_inc, generated_inc], dependencies: libsystemd)
        link_dep = declare_dependency(link_with: liblink, dependencies: [shared_dep, libsystemd])
endif

if want_host
        libipcserver = static_library('ipc-server', 'ipc-server.c', include_directories: [shared_inc, generated_inc],
                dependencies: libsystemd)
        ipc_server_dep = declare_dependency(link_with: libipcserver, dependencies: [shared_dep, libsystemd])
endif

libauth = static_library('auth', 'auth.c', 'auth-fx2.c', 'auth-key.c',
        include_directories: [shared_inc, generated_inc], dependencies: libcrypto)
auth_dep = declare_dependency(link_with: libauth, dependencies: [shared_dep, libcrypto])

# Which ports of a domain are for fencing, for who serves them and for who is asked by them.
if want_host
        libchannel = static_library('channel', 'channel.c', 'channel-xml.c', 'channels-conf.c', 'unit-name.c',
                include_directories: [shared_inc, generated_inc], dependencies: libxml2)
        channel_dep = declare_dependency(link_with: libchannel, dependencies: [shared_dep, libxml2])
endif

# For the hook and fenced-gate.
if want_host
        libgate = static_library('gate', 'domain-files.c', 'gate.c', 'systemd.c', dependencies: [shared_dep, libsystemd, libxml2])
        gate_dep = declare_dependency(link_with: libgate, dependencies: [shared_dep, libsystemd, libxml2])
endif
