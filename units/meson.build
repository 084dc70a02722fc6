# SPDX-License-Identifier: LGPL-2.1-or-later
systemd = dependency('systemd', version: '>= 252')
unitdir = systemd.get_variable(pkgconfig: 'systemdsystemunitdir')

# FOLDER/NAME stands for FOLDER/fence-virt-NAME, which is installed without the folder. NAME.in and NAME.socket are templates, NAME.d is
# a directory of drop-ins.
units = ['host/.service.d', 'host/change.socket', 'host/change@.service.d', 'host/change@.service.in', 'host/exec.service.d',
         'host/exec.service.in', 'host/exec.socket', 'host/hook-watch.service.d', 'host/hook-watch.service.in', 'host/keygen.service.in',
         'host/metrics.service.d', 'host/metrics.service.in', 'host/metrics.timer', 'host/restore-limit.service.in']
units += ['listen/arm.path', 'listen/arm.service.in', 'listen/callback.service.d', 'listen/callback.service.in', 'listen/callback.socket',
          'listen/dial@.service.in', 'listen/listen@.service.d', 'listen/listen@.service.in', 'listen/listen@multicast.service.d',
          'listen/listen@multicast.socket', 'listen/listen@serial.service.d', 'listen/listen@serial.socket', 'listen/listen@tcp.socket',
          'listen/listen@vsock.socket', 'listen/reattach.service.in', 'listen/vm@.service.in', 'listen/vm@.socket']
units += ['peers/gate.path', 'peers/gate.service.d', 'peers/gate.service.in', 'peers/start.path', 'peers/start.service.d',
          'peers/start.service.in']
gate_units = ['fence-virt-start.service']
helper_sockets = ['fence-virt-change.socket']
channel_inspectors = ['fence-virt-reattach.service']
crypto_units = ['fence-virt-metrics.service', 'fence-virt-reattach.service']
if backends['corosync']
        units += ['peers/cluster.service.d', 'peers/cluster.service.in', 'peers/cluster.socket', 'peers/nodes.path',
                  'peers/nodes.service', 'peers/outage.service.d', 'peers/outage.service.in', 'peers/outage.socket',
                  'peers/pacemaker.socket', 'peers/pacemaker@.service', 'peers/pacemaker@.service.d']
        install_data('peers/corosync-restart.conf', install_dir: libexecdir)
endif
if backends['corosync'] or backends['amqp']
        units += ['peers/leave.service.in', 'peers/seen.service.in', 'peers/verdict.socket', 'peers/verdict@.service.in']
        helper_sockets += 'fence-virt-verdict.socket'
        channel_inspectors += 'fence-virt-verdict@.service'
        crypto_units += 'fence-virt-verdict@.service'
        install_symlink('10-network.conf', install_dir: unitdir / 'fence-virt-verdict@.service.d',
                        pointing_to: '../fence-virt-metrics.service.d/10-network.conf')
        gate_units += ['fence-virt-leave.service', 'fence-virt-seen.service']
        install_subdir('peers/libvirt-guests.service.d', install_dir: unitdir)
endif
foreach unit : channel_inspectors
        install_symlink('10-channels.conf', install_dir: unitdir / unit + '.d', pointing_to: '../fence-virt-metrics.service.d/10-channels.conf')
endforeach
foreach unit : gate_units
        install_symlink('10-gate.conf', install_dir: unitdir / unit + '.d', pointing_to: '../fence-virt-gate.service.d/10-gate.conf')
endforeach
if backends['amqp']
        units += ['peers/amqp.service.d', 'peers/amqp.service.in', 'peers/amqp.socket']
        crypto_units += 'fence-virt-amqp.service'
endif
if backends['delegate']
        units += ['backends/delegate.socket', 'backends/delegate@.service.d', 'backends/delegate@.service.in', 'peers/power.socket',
                  'peers/power@.service.d', 'peers/power@.service.in']
        helper_sockets += ['fence-virt-delegate.socket', 'fence-virt-power.socket']
        crypto_units += ['fence-virt-delegate@.service', 'fence-virt-power@.service']
        install_data('backends/fence-virt-delegate@.service.d/10-network.conf', install_dir: unitdir / 'fence-virt-power@.service.d')
endif
if backends['ovirt']
        units += ['backends/manager.socket', 'backends/manager@.service.d', 'backends/manager@.service.in']
        helper_sockets += 'fence-virt-manager.socket'
        crypto_units += 'fence-virt-manager@.service'
endif
foreach unit : crypto_units
        install_symlink('10-fips.conf', install_dir: unitdir / unit + '.d', pointing_to: '../fence-virt-exec.service.d/10-fips.conf')
endforeach

unit_paths = configuration_data({'CONFDIR': sysconfdir / 'fence-virt', 'LIBEXECDIR': libexecdir, 'SBINDIR': sbindir,
                                 'QEMU_GROUP': qemu_group, 'HELPER_SOCKETS': ' '.join(helper_sockets)})
foreach name : units
        unit = 'fence-virt-' + name.split('/')[1]
        path = name.split('/')[0] / unit
        if unit.endswith('.in')
                configure_file(input: path, output: unit.substring(0, -3), configuration: unit_paths, install_dir: unitdir)
        elif unit.endswith('.socket')
                configure_file(input: path, output: unit, configuration: unit_paths, install_dir: unitdir)
        elif unit.endswith('.d')
                install_subdir(path, install_dir: unitdir)
        else
                install_data(path, install_dir: unitdir)
        endif
endforeach
install_data('90-fence-virt.preset', install_dir: unitdir + '-preset')
install_data('host/fence-virt.target', install_dir: unitdir)
configure_file(input: 'listen/fence-virt-listen@.socket.d/check.conf.in', output: 'check.conf', configuration: unit_paths,
        install_dir: unitdir / 'fence-virt-listen@.socket.d')
foreach unit : ['fence-virt-dial@.service', 'fence-virt-vm@.service']
        foreach part : ['05-listener.conf', '10-view.conf']
                install_symlink(part, install_dir: unitdir / unit + '.d', pointing_to: '../fence-virt-listen@.service.d' / part)
        endforeach
endforeach

install_data('listen/allow-local.conf', install_dir: libexecdir)
configure_file(input: 'listen/fence_virtd.conf.in', output: 'fence-virt.conf', configuration: unit_paths, install_dir: unitdir / 'fence_virtd.service.d')
configure_file(input: 'listen/fence-virtd-condition.in', output: 'fence-virtd-condition', configuration: unit_paths,
        install_dir: libexecdir, install_mode: 'rwxr-xr-x')

configure_file(input: 'restart-units.in', output: 'restart-units', configuration: {'UNITDIR': unitdir, 'SBINDIR': sbindir, 'LIBEXECDIR': libexecdir},
        install_dir: libexecdir, install_mode: 'rwxr-xr-x')
meson.add_install_script('sh', '-c', 'test -n "$DESTDIR" || echo "$0"',
        'To restart the running services and the changed sockets of fence-virt, run: ' +
        'systemd-sysusers && systemd-tmpfiles --create fence-virt.conf && ' + libexecdir / 'restart-units')
