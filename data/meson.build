# SPDX-License-Identifier: LGPL-2.1-or-later
subdir('completion')
install_data('fence-virt.catalog', install_dir: systemd.get_variable(pkgconfig: 'catalogdir'))
install_data('firewalld/fence-virt.xml', install_dir: prefix / 'lib' / 'firewalld' / 'services')
install_data('polkit/50-fence-virt.rules', install_dir: datadir / 'polkit-1' / 'rules.d')
install_data('dbus/org.fencevirt1.conf', install_dir: datadir / 'dbus-1' / 'system.d')
install_data('polkit/org.fencevirt1.policy', install_dir: datadir / 'polkit-1' / 'actions')
install_data('prometheus/fence-virt.rules.yml', install_dir: datadir / 'fence-virt' / 'prometheus')
install_subdir('schema', install_dir: datadir / 'fence-virt')
