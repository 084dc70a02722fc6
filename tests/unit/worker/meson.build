# SPDX-License-Identifier: LGPL-2.1-or-later
worker_headless = executable('headless', 'headless.c', dependencies: dependency('threads'))
worker_tests = {
        'intent-file': [],
        'disk-search': ['tree.c'],
        'domain-xml': [],
        'job': [],
        'mounts': [],
        'procfs': [],
        'proof-method': [],
        'qemu-process': [],
        'stale-marker': [],
        'storage': ['tree.c'],
        'volumes': [],
        'worker': ['drive.c'],
}
# for tests/lab/storage
executable('where', 'where.c', dependencies: worker_dep)
foreach name, sources : worker_tests
        test('worker-' + name,
                executable('test-worker-' + name, 'test-' + name + '.c', sources,
                        c_args: ['-DWORKER_TEST_DIR="@0@"'.format(meson.current_source_dir()),
                                 '-DWORKER_PROGRAM="@0@"'.format(fenced_worker.full_path()),
                                 '-DHEADLESS_PROGRAM="@0@"'.format(worker_headless.full_path())],
                        dependencies: [worker_dep, criterion], include_directories: unit_inc,
                        link_args: ['-Wl,--no-gc-sections', name == 'intent-file' ? '-Wl,--wrap=clock_gettime' : []]),
                depends: [fenced_worker, worker_headless], args: ['--tap'], protocol: 'tap', suite: name in ['disk-search', 'storage'] ? 'root' : 'unit',
                timeout: 120, priority: name == 'worker' ? 1 : 0)
endforeach
test('worker-rules', executable('test-worker-rules', 'test-rules.c', 'rules-line.c', dependencies: [worker_rules_dep, criterion],
                link_args: '-Wl,--no-gc-sections'),
        args: ['--tap'], protocol: 'tap', suite: 'unit')
