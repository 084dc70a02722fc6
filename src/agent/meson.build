# SPDX-License-Identifier: LGPL-2.1-or-later
# One program under two names. Prefer libcrypto.a: the agent needs only its digests, and loading the shared library
# takes longer than the rest of a run.
libcrypto_static = dependency('libcrypto', static: true, required: get_option('static-agent'))
libcrypto_agent = libcrypto_static.found() ? libcrypto_static : libcrypto

# everything but main(): the tests link it as well
libagent = static_library('agent', 'address.c', 'reply-parser.c', 'retry.c', 'callback.c', 'handshake.c', 'datagram.c', 'discover.c', 'io.c',
        'key-file.c', 'cancel-on-exit.c', 'options.c', 'options-table.c', 'options-value.c', 'request.c', 'serial-device.c', 'serial-settings.c', 'serial-reader.c', 'transport.c',
        'transport-multicast.c', 'transport-serial.c', 'transport-stream.c', 'usage.c',
        objects: libauth.extract_all_objects(recursive: false),
        include_directories: shared_inc)
agent_dep = declare_dependency(link_with: libagent, dependencies: [shared_dep, libcrypto_agent],
        include_directories: include_directories('.'))

# A static binary runs on any distribution. Sanitizers need the shared libraries.
agent_link_args = ['-static-pie']
if get_option('b_sanitize') != 'none' or not libcrypto_static.found() or not cc.links(
                'int main(void) { return 0; }', args: agent_link_args, name: 'static programs')
        assert(not get_option('static-agent').enabled(), 'a static agent needs libc.a and no sanitizers')
        agent_link_args = []
endif
fence_virt = executable('fence_virt', 'main.c', version_h, dependencies: agent_dep, link_args: agent_link_args, install: true,
        install_dir: sbindir)
install_symlink('fence_xvm', pointing_to: 'fence_virt', install_dir: sbindir)
