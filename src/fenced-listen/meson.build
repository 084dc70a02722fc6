# SPDX-License-Identifier: LGPL-2.1-or-later
# Everything but main() is a library, for the tests. No libcrypto, no libvirt: see shared_dep.
listen_inc = include_directories('.')
liblisten = static_library('listen', 'address.c', 'callback-client.c', 'confine.c', 'session.c', 'crowd.c', 'datagram.c', 'dial.c',
        'entrance.c', 'exec-bus.c', 'exec-client.c', 'exchange.c', 'frame.c', 'line.c', 'listener.c', 'local.c',
        'membership.c', 'netlink.c', 'peer.c', 'sources.c', 'transport.c',
        include_directories: listen_inc, dependencies: [shared_dep, libsystemd])
listen_dep = declare_dependency(link_with: liblisten, include_directories: listen_inc,
        dependencies: [shared_dep, libsystemd])

fenced_listen = executable('fenced-listen', 'main.c', dependencies: listen_dep,
        install: true, install_dir: libexecdir)
