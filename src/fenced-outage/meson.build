# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
liboutage = static_library('outage', 'fence-history.c', 'pacemaker.c', 'state-file.c', dependencies: [shared_dep, libxml2])
outage_dep = declare_dependency(link_with: liboutage, include_directories: include_directories('.'), dependencies: [shared_dep, libxml2])

configure_file(input: 'goodbye.in', output: 'goodbye', install: true, install_dir: libexecdir, install_mode: 'rwxr-xr-x',
        configuration: {'GOODBYE': '/run/fence-virt-hook/goodbye', 'HOOK': libvirt_confdir / 'hooks' / 'qemu.d' / '50-fence-virt'})
executable('fenced-outage', 'main.c', dependencies: [outage_dep, outage_server_dep, libquorum], install: true, install_dir: libexecdir)
