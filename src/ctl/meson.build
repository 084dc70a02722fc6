# SPDX-License-Identifier: LGPL-2.1-or-later
ctl_inc = include_directories('.')

# What reads and translates is pure, and a library of its own for tests and the fuzzer.
libctl = static_library('ctl', 'import/cluster-conf.c', 'import/legacy-conf.c', 'import/detect-format.c', 'import/fence-virtd-conf.c', 'import/fence-xvmd-options.c', 'import/plan.c', 'import/report.c', 'import/translate.c', 'import/translate-groups.c',
        'import/translate-listener.c', 'import/translation.c',
        include_directories: ctl_inc, dependencies: [shared_dep, xml_dep])
ctl_dep = declare_dependency(link_with: libctl, include_directories: ctl_inc, dependencies: [shared_dep, xml_dep])

fence_virtctl = executable('fence-virtctl', 'main.c', version_h, 'history.c', 'host.c', 'import.c', 'import/install-file.c', 'status.c',
        dependencies: [ctl_dep, auth_dep, libsystemd],
        install: true, install_dir: sbindir)
