# SPDX-License-Identifier: LGPL-2.1-or-later
ctl_inc = include_directories('.')

# What reads and translates is pure, and a library of its own for tests and the fuzzer.
libctl = static_library('ctl', 'old-cluster.c', 'old-conf.c', 'old-read.c', 'old-virtd.c', 'old-xvmd.c', 'plan.c', 'report.c', 'translate.c', 'translate-groups.c',
        'translate-listener.c', 'translation.c',
        include_directories: ctl_inc, dependencies: [shared_dep, libxml2])
ctl_dep = declare_dependency(link_with: libctl, include_directories: ctl_inc, dependencies: [shared_dep, libxml2])

fence_virtctl = executable('fence-virtctl', 'main.c', version_h, 'history.c', 'host.c', 'import.c', 'install.c', 'status.c',
        dependencies: [ctl_dep, auth_dep, libsystemd],
        install: true, install_dir: sbindir)
