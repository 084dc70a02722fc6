# SPDX-License-Identifier: LGPL-2.1-or-later
ctl_inc = include_directories('.')

ctl_sources = files(
        'check.c',
        'history.c',
        'host.c',
        'import.c',
        'import/cluster-conf.c',
        'import/detect-format.c',
        'import/fence-virtd-conf.c',
        'import/fence-xvmd-options.c',
        'import/install-file.c',
        'import/legacy-tree.c',
        'import/plan.c',
        'import/report.c',
        'import/translate.c',
        'import/translate-groups.c',
        'import/translate-listener.c',
        'import/translation.c',
        'output.c',
        'problem.c',
        'status.c',
)
ctl_deps = [
        auth_dep,
        jsonc,
        libsystemd,
        shared_dep,
        xml_dep,
]

# Everything but main() is a library, so that the tests and the fuzzers can link it.
libctl = static_library('ctl', ctl_sources, include_directories: ctl_inc, dependencies: ctl_deps)
ctl_dep = declare_dependency(link_with: libctl, include_directories: ctl_inc, dependencies: ctl_deps)

fence_virtctl = executable('fence-virtctl', 'main.c', version_h, dependencies: ctl_dep, install: true, install_dir: sbindir)
