# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
libamqp = static_library('amqp', 'settings.c', 'broker.c', 'peers.c', dependencies: [shared_dep, librabbitmq])
amqp_dep = declare_dependency(link_with: libamqp, include_directories: include_directories('.'), dependencies: [shared_dep, librabbitmq])

executable('fenced-amqp', 'main.c', dependencies: [amqp_dep, link_dep], install: true, install_dir: libexecdir)
