# SPDX-License-Identifier: LGPL-2.1-or-later
moduledir = datadir / 'selinux' / 'packages'
custom_target('fence_virt.pp', input: ['fence_virt.te', 'fence_virt.if', 'fence_virt.fc'], output: 'fence_virt.pp',
        command: [find_program('build-module'), selinux_makefile, '@OUTPUT@', '@INPUT@'], install: true, install_dir: moduledir)
configure_file(input: 'selinux-module.in', output: 'selinux-module', install_dir: libexecdir, install_mode: 'rwxr-xr-x',
        configuration: {'CONFDIR': sysconfdir / 'fence-virt', 'LIBEXECDIR': libexecdir, 'MODULEDIR': moduledir, 'SBINDIR': sbindir,
                        'UNITDIR': unitdir})
meson.add_install_script('sh', '-c', 'test -n "$DESTDIR" || echo "$0"',
        'To load the SELinux module of fence-virt, run: ' + libexecdir / 'selinux-module install')
