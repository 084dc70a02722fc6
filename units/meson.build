# SPDX-License-Identifier: LGPL-2.1-or-later
systemd = dependency('systemd', version: '>= 252')
unitdir = systemd.get_variable(pkgconfig: 'systemdsystemunitdir')

# Without the prefix fence-virt-. NAME.in and NAME.socket are templates, NAME.d is a directory of drop-ins.
units = ['.service.d', 'arm.path', 'arm.service.in', 'callback.service.d', 'callback.service.in', 'callback.socket', 'change.socket',
         'change@.service.d',
         'change@.service.in', 'dial@.service.in', 'exec.service.in', 'exec.socket', 'keygen.service.in', 'listen@.service.d',
         'listen@.service.in', 'listen@multicast.service.d', 'listen@multicast.socket', 'listen@serial.service.d',
         'listen@serial.socket', 'listen@tcp.socket', 'listen@vsock.socket', 'vm@.service.in', 'vm@.socket']
units += ['hook-watch.service.d', 'hook-watch.service.in', 'metrics.service.in', 'metrics.timer', 'restore-limit.service.in']
helper_sockets = ['fence-virt-change.socket']
if backends['corosync']
        units += ['cluster.service.d', 'cluster.service.in', 'cluster.socket', 'nodes.path', 'nodes.service', 'outage.service.d',
                  'outage.service.in', 'outage.socket', 'pacemaker.socket', 'pacemaker@.service', 'pacemaker@.service.d']
        # A local copy of 0.1.0's unit blocks libvirt until it reaches corosync.
        install_data('fence-virt-cluster.service.d/10-corosync.conf', install_dir: unitdir / 'fence-virt-seen.service.d')
endif
if backends['corosync'] or backends['amqp']
        units += ['gate.path', 'gate.service.d', 'gate.service.in', 'leave.service.in', 'seen.service.in', 'start.path',
                  'start.service.in']
        install_subdir('libvirt-guests.service.d', install_dir: unitdir)
        foreach unit : ['fence-virt-leave.service', 'fence-virt-seen.service', 'fence-virt-start.service']
                install_symlink('10-gate.conf', install_dir: unitdir / unit + '.d', pointing_to: '../fence-virt-gate.service.d/10-gate.conf')
        endforeach
endif
if backends['amqp']
        units += ['amqp.service.d', 'amqp.service.in', 'amqp.socket']
endif
if backends['delegate']
        units += ['delegate.socket', 'delegate@.service.d', 'delegate@.service.in', 'power.socket', 'power@.service.in']
        helper_sockets += ['fence-virt-delegate.socket', 'fence-virt-power.socket']
        install_data('fence-virt-delegate@.service.d/10-network.conf', install_dir: unitdir / 'fence-virt-power@.service.d')
endif
if backends['ovirt']
        units += ['manager.socket', 'manager@.service.d', 'manager@.service.in']
        helper_sockets += 'fence-virt-manager.socket'
endif

unit_paths = configuration_data({'CONFDIR': sysconfdir / 'fence-virt', 'LIBEXECDIR': libexecdir, 'SBINDIR': sbindir,
                                 'QEMU_GROUP': qemu_group, 'HELPER_SOCKETS': ' '.join(helper_sockets)})
foreach name : units
        unit = 'fence-virt-' + name
        if unit.endswith('.in')
                configure_file(input: unit, output: unit.substring(0, -3), configuration: unit_paths, install_dir: unitdir)
        elif unit.endswith('.socket')
                configure_file(input: unit, output: unit, configuration: unit_paths, install_dir: unitdir)
        elif unit.endswith('.d')
                install_subdir(unit, install_dir: unitdir)
        else
                install_data(unit, install_dir: unitdir)
        endif
endforeach
install_data('90-fence-virt.preset', install_dir: unitdir + '-preset')
install_data('fence-virt.target', install_dir: unitdir)
configure_file(input: 'fence-virt-listen@.socket.d/check.conf.in', output: 'check.conf', configuration: unit_paths,
        install_dir: unitdir / 'fence-virt-listen@.socket.d')
foreach unit : ['fence-virt-dial@.service', 'fence-virt-vm@.service']
        foreach part : ['05-listener.conf', '10-view.conf']
                install_symlink(part, install_dir: unitdir / unit + '.d', pointing_to: '../fence-virt-listen@.service.d' / part)
        endforeach
endforeach

configure_file(input: 'restart-units.in', output: 'restart-units', configuration: {'UNITDIR': unitdir}, install_dir: libexecdir,
        install_mode: 'rwxr-xr-x')
meson.add_install_script('sh', '-c', 'test -n "$DESTDIR" || echo "$0"',
        'To restart the running services and the changed sockets of fence-virt, run: ' +
        'systemd-sysusers && systemd-tmpfiles --create fence-virt.conf && ' + libexecdir / 'restart-units')
