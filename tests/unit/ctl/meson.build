# SPDX-License-Identifier: LGPL-2.1-or-later
ctl_tests = {
        'access': [ctl_dep],
        'causes': [ctl_dep],
        'channel-device': [ctl_dep],
        'connect': [ctl_dep],
        'connect-copy': [ctl_dep],
        'connect-scripts': [ctl_dep],
        'connect-sites': [ctl_dep],
        'doctor': [ctl_dep],
        'explain-rules': [ctl_dep],
        'firewall': [ctl_dep],
        'group-file': [ctl_dep],
        'health': [ctl_dep],
        'health-hosts': [ctl_dep],
        'health-site': [ctl_dep],
        'history': [ctl_dep],
        'history-merge': [ctl_dep],
        'history-rows': [ctl_dep],
        'import': [ctl_dep],
        'import-forms': [ctl_dep, exec_core_dep],
        'legacy-tree': [ctl_dep],
        'output': [ctl_dep],
        'power-words': [ctl_dep],
        'program': [shared_dep],
        'rights': [ctl_dep, exec_core_dep],
        'loss-cures': [ctl_dep],
        'rules': [ctl_dep],
        'rules-network': [ctl_dep],
}
ctl_args = ['-DIMPORT_DIR="@0@"'.format(meson.project_source_root() / 'tests/data/import'),
            '-DFAKE_PROGRAM="@0@"'.format(meson.current_source_dir() / 'fake-program'),
            '-DFENCE_VIRTCTL="@0@"'.format(fence_virtctl.full_path())]
foreach name, deps : ctl_tests
        test('ctl-' + name,
                executable('test-ctl-' + name, 'test-' + name + '.c', dependencies: [deps, criterion], c_args: ctl_args,
                        include_directories: unit_inc, link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit', depends: fence_virtctl)
endforeach
