# SPDX-License-Identifier: LGPL-2.1-or-later
completion_config = {'CONFDIR': sysconfdir / 'fence-virt'}
configure_file(input: 'fence-virtctl.bash', output: 'fence-virtctl', configuration: completion_config,
        install_dir: datadir / 'bash-completion' / 'completions')
# Debian's zsh does not search /usr/share/zsh/site-functions.
zsh_folder = import('fs').exists('/etc/debian_version') ? 'vendor-completions' : 'site-functions'
configure_file(input: 'fence-virtctl.zsh', output: '_fence-virtctl', configuration: completion_config,
        install_dir: datadir / 'zsh' / zsh_folder)
