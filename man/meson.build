# SPDX-License-Identifier: LGPL-2.1-or-later
# Each page, with its aliases.
pages = {
        'fence-virt.7': [],
        'fence-virt-journal.7': [],
        'fence-virt.conf.5': [],
        'fence-virt-channels.5': ['channels.conf.5', 'fence-virt-listen@serial.socket.8', 'fence-virt-reattach.service.8'],
        'fence-virt-groups.5': [],
        'fence-virt-hook.8': ['fence-virt-arm.path.8', 'fence-virt-arm.service.8', 'fence-virt-dial@.service.8',
                              'fence-virt-hook-watch.service.8', 'fence-virt-hook-wrapper.8',
                              'fence-virt-vm@.service.8', 'fence-virt-vm@.socket.8'],
        'fence-virt-keygen.8': ['fence-virt-keygen.service.8'],
        'fence-virt-keys.5': [],
        'fence-virt-metrics.8': ['fence-virt-metrics.service.8', 'fence-virt-metrics.timer.8'],
        'fence-virt-security.7': [],
        'fence-virt-selinux.7': [],
        'fence-virtctl.8': ['fence-virt-verdict.socket.8', 'fence-virt-verdict@.service.8'],
        'fence-virtctl-json.5': [],
        'fenced-amqp.8': ['fence-virt-amqp.service.8', 'fence-virt-amqp.socket.8'],
        'fenced-callback.8': ['fence-virt-callback.service.8', 'fence-virt-callback.socket.8'],
        'fenced-change.8': ['fence-virt-change.socket.8', 'fence-virt-change@.service.8',
                            'fence-virt-restore-limit.service.8', 'fenced-restore-limit.8'],
        'fenced-cluster.8': ['fence-virt-cluster.service.8', 'fence-virt-cluster.socket.8', 'fence-virt-nodes.path.8',
                             'fence-virt-nodes.service.8'],
        'fenced-exec.8': ['fence-virt-exec.service.8', 'fence-virt-exec.socket.8', 'fence-virt.target.8',
                          'fenced-worker.8'],
        'fenced-listen.8': ['fence-virt-listen@.service.8', 'fence-virt-listen@tcp.socket.8',
                            'fence-virt-listen@multicast.socket.8', 'fence-virt-listen@vsock.socket.8'],
        'fenced-delegate.8': ['fence-virt-delegate.socket.8', 'fence-virt-delegate@.service.8'],
        'fenced-manager.8': ['fence-virt-manager.socket.8', 'fence-virt-manager@.service.8'],
        'fenced-outage.8': ['fence-virt-outage.service.8', 'fence-virt-outage.socket.8', 'fence-virt-pacemaker.socket.8',
                            'fence-virt-pacemaker@.service.8'],
        'fenced-power.8': ['fence-virt-power.socket.8', 'fence-virt-power@.service.8', 'power.conf.5'],
        'fenced-gate.8': ['fence-virt-gate.path.8', 'fence-virt-gate.service.8', 'fence-virt-leave.service.8', 'fence-virt-seen.service.8',
                'fence-virt-start.path.8', 'fence-virt-start.service.8'],
        'fence_virt.8': ['fence_xvm.8'],
        'org.fencevirt1.5': [],
}

scdoc = find_program('scdoc', required: get_option('man'))
if scdoc.found()
        foreach page, aliases : pages
                section = page.split('.')[-1]
                custom_target(page, input: page + '.scd', output: page, feed: true, capture: true,
                              command: ['sh', '-c', 'page=$("$0") && printf %s "$page" | sed "s|/usr/lib/fence-virt/|$1/|g"', scdoc, libexecdir],
                              install: true, install_dir: mandir / 'man' + section)
                foreach alias : aliases
                        install_symlink(alias, pointing_to: '..' / 'man' + section / page,
                                        install_dir: mandir / 'man' + alias.split('.')[-1])
                endforeach
        endforeach
endif
