# SPDX-License-Identifier: LGPL-2.1-or-later
# Guest side: the udev rule for the virtio port, and the group that may use it.
install_data('60-fence-virt.rules', install_dir: prefix / 'lib' / 'udev' / 'rules.d')
install_data('fence-virt-agent.conf', install_dir: prefix / 'lib' / 'sysusers.d')
