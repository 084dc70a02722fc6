# SPDX-License-Identifier: LGPL-2.1-or-later
install_data('ctl.js', 'dom.js', 'fencing.css', 'index.html', 'main.js', 'manifest.json', 'theme.js', 'views.js',
        install_dir: datadir / 'cockpit' / 'fence-virt')
