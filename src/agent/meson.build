# SPDX-License-Identifier: LGPL-2.1-or-later
# One program under two names.
libcrypto_static = dependency('libcrypto', static: true, required: get_option('static-agent'))
# A static binary runs on any distribution. Sanitizers need the shared libraries.
static_agent = get_option('b_sanitize') == 'none' and libcrypto_static.found() and cc.links(
        'int main(void) { return 0; }', args: '-static-pie', name: 'static programs')
assert(static_agent or not get_option('static-agent').enabled(), 'a static agent needs libc.a and no sanitizers')
static_agent_arg = '-DSTATIC_AGENT=@0@'.format(static_agent.to_int())
libcrypto_agent = static_agent ? libcrypto_static : libcrypto

# everything but main(): the tests link it as well
libagent = static_library('agent', 'cib-text.c', 'cluster-links.c', 'cluster-map.c', 'cluster-nodes.c', 'handshake.c', 'io.c', 'isolation.c', 'key-file.c', 'network-facts.c',
        'options.c', 'race-rule.c', 'race-settings.c', 'race-wait.c', 'reply-parser.c', 'request.c', 'retry.c', 'serial-device.c', 'serial-poll.c', 'transport.c',
        'transport-multicast.c', 'transport-serial.c', 'transport-stream.c',
        objects: libauth.extract_all_objects(recursive: false),
        include_directories: shared_inc)
agent_dep = declare_dependency(link_with: libagent, dependencies: [shared_dep, libcrypto_agent],
        include_directories: include_directories('.'))

fence_virt = executable('fence_virt', 'main.c', version_h, dependencies: agent_dep, c_args: static_agent_arg,
        link_args: static_agent ? '-static-pie' : [], install: true, install_dir: sbindir)
install_symlink('fence_xvm', pointing_to: 'fence_virt', install_dir: sbindir)
