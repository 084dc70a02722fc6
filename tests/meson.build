# SPDX-License-Identifier: LGPL-2.1-or-later
# A test is a row: name of the file test-NAME.c -> what it links. Each Criterion case shows as a TAP subtest.
vectors_dir = meson.current_source_dir() / 'data/vectors'
unit_args = ['-DVECTORS_DIR="@0@"'.format(vectors_dir)]
# The suite root runs only when it is named: sudo meson test --suite root
add_test_setup('default', exclude_suites: 'root', timeout_multiplier: 4, is_default: true)
no_state_dep = declare_dependency(link_whole: static_library('no-state', 'no-state.c',
        dependencies: shared_dep.partial_dependency(compile_args: true, includes: true)))
if criterion.found()
        criterion = declare_dependency(dependencies: [criterion, no_state_dep])
        subdir('unit/shared')
        if want_host
                subdir('unit/callback')
                subdir('unit/change')
                subdir('unit/compat')
                subdir('unit/libvirt-host')
                subdir('unit/listen')
                subdir('unit/exec')
                subdir('unit/ctl')
                subdir('unit/gate')
                subdir('unit/hook')
                test('selinux-mounts', find_program('unit/selinux-mounts.py'), protocol: 'tap', suite: 'unit')
                subdir('unit/worker')
                subdir('start-simulator')
                subdir('worker-simulator')
        endif
        if backends['corosync']
                subdir('unit/outage')
                subdir('simulator')
        endif
        if backends['amqp']
                subdir('unit/amqp')
        endif
        if backends['delegate']
                subdir('unit/delegate')
                subdir('unit/power')
        endif
        if backends['ovirt']
                subdir('unit/manager')
        endif
        if want_agent
                subdir('unit/agent')
                subdir('race-simulator')
        endif
endif
subdir('bench')
if get_option('fuzz') or criterion.found()
        subdir('fuzz')
endif
