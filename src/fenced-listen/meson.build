# SPDX-License-Identifier: LGPL-2.1-or-later
# Everything but main() is a library, for the tests. It links neither libcrypto nor libvirt: see shared_dep.
listen_inc = include_directories('.')
liblisten = static_library('listen', 'accept.c', 'address.c', 'channel-state.c', 'channel.c', 'connection-table.c', 'connection.c',
        'datagram.c', 'exec-client.c', 'listener.c', 'multicast-groups.c', 'seccomp-filter.c', 'session.c', 'transport.c',
        include_directories: listen_inc, dependencies: [shared_dep, libseccomp, libsystemd])
listen_dep = declare_dependency(link_with: liblisten, include_directories: listen_inc,
        dependencies: [shared_dep, libseccomp, libsystemd])

fenced_listen = executable('fenced-listen', 'main.c', dependencies: listen_dep,
        install: true, install_dir: libexecdir)
