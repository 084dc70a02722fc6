# SPDX-License-Identifier: LGPL-2.1-or-later
vectors_header = custom_target('vectors.h', output: 'vectors.h', depfile: 'vectors.h.d',
        command: [find_program('vectors-to-header.py'), vectors_dir, '@OUTPUT@', '@DEPFILE@'])
unit_inc = include_directories('.') # scratch.h
vectors_dep = declare_dependency(sources: vectors_header, include_directories: unit_inc)

shared_tests = {
        'action': [shared_dep],
        'audit': [audit_dep],
        'auth': [auth_dep, vectors_dep],
        'auth-fx2': [auth_dep, vectors_dep],
        'auth-key': [auth_dep],
        'child': [shared_dep],
        'completed-request': [audit_dep],
        'conf': [shared_dep],
        'conf-file': [shared_dep],
        'conf-list': [shared_dep],
        'conf-value': [shared_dep],
        'corosync-conf': [shared_dep],
        'ellipsize': [shared_dep],
        'file-io': [shared_dep],
        'state-directories': [shared_dep],
        'state-files': [shared_dep],
        'suggestion': [shared_dep],
        'system-uuid': [shared_dep],
        'ipc': [shared_dep],
        'journal': [audit_dep],
        'fence-record': [job_dep],
        'log': [shared_dep],
        'outcome': [audit_dep],
        'power-conf': [shared_dep],
        'remote-operation': [job_dep],
        'rtnetlink': [shared_dep],
        'extension': [shared_dep, vectors_dep],
        'wait': [shared_dep],
        'wire': [shared_dep, vectors_dep],
        'wire-record': [shared_dep, vectors_dep],
        'wire-serial': [shared_dep, vectors_dep],
        'utf8': [shared_dep],
        'token-bucket': [shared_dep],
}
if want_host
        shared_tests += {'node-report': [exec_core_dep], 'xml': [shared_dep, xml_dep]}
endif
# Criterion finds its cases by their section, which --gc-sections takes for garbage.
foreach name, deps : shared_tests
        test('shared-' + name,
                executable('test-shared-' + name, 'test-' + name + '.c', dependencies: [deps, criterion],
                        c_args: '-DSOURCE_DIR="@0@"'.format(meson.project_source_root()),
                        link_args: '-Wl,--no-gc-sections'),
                args: ['--tap'], protocol: 'tap', suite: 'unit')
endforeach
