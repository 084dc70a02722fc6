# SPDX-License-Identifier: LGPL-2.1-or-later
# fuzz-NAME.c -> what it links. With -Dfuzz=true, libFuzzer runs each target for FUZZ_SECONDS (10); otherwise its corpus is replayed.
fuzz_targets = {'conf': shared_dep, 'corosync': shared_dep, 'key': auth_dep, 'record': shared_dep, 'serial': shared_dep, 'wire': auth_dep}
if want_host
        fuzz_targets += {
                'bus-filter': exec_shell_dep,
                'ctl-text': ctl_dep,
                'declaration': policy_dep,
                'domain-xml': channel_dep,
                'domain-status': domain_files_dep,
                'frame': listen_dep,
                'import': [channel_dep, ctl_dep, exec_core_dep],
                'peer-message': exec_core_dep,
                'mounts': worker_dep,
                'exports': disks_dep,
                'neighbour': exec_shell_dep,
                'node-report': exec_core_dep,
                'policy': exec_core_dep,
                'power-conf': shared_dep,
                'gate': gate_dep,
                'group-file': ctl_dep,
                'history': ctl_dep,
                'host-states': exec_shell_dep,
                'intent-log': audit_dep,
                'inventory': exec_shell_dep,
                'job': job_dep,
                'local-output': ctl_dep,
                'names': [channel_dep, exec_core_dep],
                'procfs': worker_dep,
                'remote-state': job_dep,
                'replay-file': exec_core_dep,
                'settings': [channel_dep, exec_core_dep],
                'sightings': exec_shell_dep,
                'start-files': gate_dep,
                'stop-marker': libvirt_host_dep,
                'sysfs': worker_dep,
                'worker-xml': worker_dep,
        }
endif
if backends['corosync']
        fuzz_targets += {'outage-state': outage_dep, 'pacemaker': outage_dep}
endif
if backends['amqp']
        fuzz_targets += {'amqp-conf': amqp_dep, 'amqp-frame': amqp_dep}
endif
if backends['ovirt']
        fuzz_targets += {'manager-conf': manager_dep, 'ovirt': manager_dep}
endif
if backends['delegate']
        fuzz_targets += {'agent-output': delegate_dep, 'bmc-reply': power_dep, 'delegate-conf': delegate_dep, 'probe': power_dep}
endif
if want_agent
        fuzz_targets += {'cluster-links': agent_dep, 'reply': agent_dep, 'options': agent_dep}
endif
fuzz_run = find_program('run')
replay = static_library('replay', 'replay.c', dependencies: shared_dep)
foreach name, dep : fuzz_targets
        source = 'fuzz-@0@.c'.format(name)
        corpus = meson.current_source_dir() / 'corpus' / name
        if get_option('fuzz')
                test('fuzz-' + name, fuzz_run,
                        args: [executable('fuzz-' + name, source, dependencies: [dep, no_state_dep], link_args: '-fsanitize=fuzzer'), corpus],
                        suite: 'fuzz', timeout: 0)
        else
                test('corpus-' + name, executable('corpus-' + name, source, link_whole: replay, dependencies: [dep, no_state_dep]),
                        args: corpus, suite: 'corpus')
        endif
endforeach
