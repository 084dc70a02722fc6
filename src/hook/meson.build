# SPDX-License-Identifier: LGPL-2.1-or-later
hook_inc = include_directories('.')

# The parser is a separate library, for the fuzzer.
libhook_core = static_library('hook-core', 'domain-status.c', include_directories: hook_inc, dependencies: [shared_dep, xml_dep])
hook_core_dep = declare_dependency(link_with: libhook_core, include_directories: hook_inc,
        dependencies: [shared_dep, xml_dep])
libhook = static_library('hook', 'channel-units.c', 'job-instance.c', 'start-gate.c', 'lifecycle.c', 'lifecycle-daemon-start.c',
        dependencies: [channel_dep, gate_dep, hook_core_dep, libsystemd])
hook_dep = declare_dependency(link_with: libhook, dependencies: [channel_dep, gate_dep, hook_core_dep, libsystemd])

# In sbin, because libvirtd's AppArmor profile lets its children execute programs there (PUx), but nothing below
# /usr/lib/fence-virt, not even through a symlink.
executable('fence-virt-hook', 'main.c', dependencies: hook_dep, install: true, install_dir: sbindir)
to_root = []
foreach component : libexecdir.strip('/').split('/')
        to_root += '..'
endforeach
install_symlink('fence-virt-hook', install_dir: libexecdir, pointing_to: '/'.join(to_root) + sbindir / 'fence-virt-hook')

# libvirt kills domains if it finds a hook that it may not execute, and SELinux policies forbid that for files in /etc/libvirt/hooks. So
# only links go there. Every policy lets libvirt execute the programs of /usr/sbin and /usr/bin, as AppArmor does, whatever the prefix.
wrapper = configure_file(input: 'fence-virt-hook-wrapper.in', output: 'fence-virt-hook-wrapper',
        configuration: {'SBINDIR': sbindir, 'ENDED_DIR': '/run/fence-virt-hook/ended'})
meson.add_install_script('install-wrapper', wrapper, sbindir == '/usr/bin' ? sbindir : '/usr/sbin', libvirt_confdir / 'hooks')
