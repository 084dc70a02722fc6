# SPDX-License-Identifier: LGPL-2.1-or-later
ctl_inc = include_directories('.')

# The parsers and the translation do no I/O. They are a library, so that the tests and the fuzzer can link them.
libctl = static_library('ctl', 'import/cluster-conf.c', 'import/legacy-tree.c', 'import/detect-format.c', 'import/fence-virtd-conf.c', 'import/fence-xvmd-options.c', 'import/plan.c', 'import/report.c', 'import/translate.c', 'import/translate-groups.c',
        'import/translate-listener.c', 'import/translation.c',
        include_directories: ctl_inc, dependencies: [shared_dep, xml_dep])
ctl_dep = declare_dependency(link_with: libctl, include_directories: ctl_inc, dependencies: [shared_dep, xml_dep])

fence_virtctl = executable('fence-virtctl', 'main.c', version_h, 'history.c', 'host.c', 'import.c', 'import/install-file.c', 'status.c',
        dependencies: [ctl_dep, auth_dep, libsystemd],
        install: true, install_dir: sbindir)
