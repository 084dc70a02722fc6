# SPDX-License-Identifier: LGPL-2.1-or-later
ctl_inc = include_directories('.')

ctl_sources = files(
        'check.c',
        'command.c',
        'domain-channel.c',
        'group-file.c',
        'health.c',
        'health-bus.c',
        'health-members.c',
        'health-problems.c',
        'health-requesters.c',
        'history.c',
        'host.c',
        'host-map.c',
        'host-settings.c',
        'import.c',
        'import/cluster-conf.c',
        'import/cluster-devices.c',
        'import/detect-format.c',
        'import/fence-virtd-conf.c',
        'import/fence-xvmd-options.c',
        'import/install-file.c',
        'import/legacy-tree.c',
        'import/name-index.c',
        'import/plan.c',
        'import/report.c',
        'import/translate.c',
        'import/translate-groups.c',
        'import/translate-listener.c',
        'import/translation.c',
        'metrics.c',
        'output.c',
        'problem.c',
        'setup/add.c',
        'setup/channel-device.c',
        'setup/domains.c',
        'setup/fence-device.c',
        'setup/group-edit.c',
        'setup/group-store.c',
        'setup/key.c',
        'setup/key-files.c',
        'setup/key-list.c',
        'setup/key-users.c',
        'setup/membership.c',
        'setup/remove.c',
        'setup/transaction.c',
        'status.c',
)
ctl_deps = [
        auth_dep,
        channel_dep,
        jsonc,
        libsystemd,
        libvirt,
        shared_dep,
        xml_dep,
]

# Everything but main() is a library, so that the tests and the fuzzers can link it.
libctl = static_library('ctl', ctl_sources, include_directories: ctl_inc, dependencies: ctl_deps)
ctl_dep = declare_dependency(link_with: libctl, include_directories: ctl_inc, dependencies: ctl_deps)

fence_virtctl = executable('fence-virtctl', 'main.c', version_h, dependencies: ctl_dep, install: true, install_dir: sbindir)
