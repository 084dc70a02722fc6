# SPDX-License-Identifier: LGPL-2.1-or-later
libhook = static_library('hook', 'activity.c', 'channel-units.c', 'lifecycle.c', 'start-gate.c',
        dependencies: [channel_dep, gate_dep, libsystemd, writes_dep])
hook_dep = declare_dependency(link_with: libhook, include_directories: include_directories('.'), dependencies: [channel_dep, gate_dep, libsystemd, writes_dep])

# In sbin, because libvirtd's AppArmor profile lets its children execute programs there (PUx), but nothing below
# /usr/lib/fence-virt, not even through a symlink. install-wrapper moves it there.
hook = executable('fence-virt-hook', 'main.c', dependencies: hook_dep, install: true, install_dir: sbindir / '.fence-virt-new')
to_root = []
foreach component : libexecdir.strip('/').split('/')
        to_root += '..'
endforeach

# libvirt kills domains if it finds a hook that it may not execute, and SELinux policies forbid that for files in /etc/libvirt/hooks. So
# only links go there. Every policy lets libvirt execute the programs of /usr/sbin and /usr/bin, as AppArmor does, whatever the prefix.
wrapper = configure_file(input: 'fence-virt-hook-wrapper.in', output: 'fence-virt-hook-wrapper',
        configuration: {'SBINDIR': sbindir, 'ENDED_DIR': '/run/fence-virt-hook/ended'})
meson.add_install_script('install-wrapper', wrapper, sbindir == '/usr/bin' ? sbindir : '/usr/sbin', libvirt_confdir / 'hooks', sbindir)
meson.add_install_script('sh', '-c', 'ln -sfT "$0" "$DESTDIR$1"', '/'.join(to_root) + sbindir / 'fence-virt-hook', libexecdir / 'fence-virt-hook')
install_data('hook-link', install_dir: libexecdir, install_mode: 'rwxr-xr-x')
