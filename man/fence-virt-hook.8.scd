fence-virt-hook(8)

# NAME

fence-virt-hook - libvirt hook that sets up fence channels and tracks migrations

# SYNOPSIS

_/etc/libvirt/hooks/qemu.d/50-fence-virt_ DOMAIN OPERATION SUBOPERATION EXTRA < XML++
_/etc/libvirt/hooks/daemon.d/50-fence-virt_ - start - start++
_/usr/lib/fence-virt/fence-virt-hook_ --arm|--watch++
fence-virt-arm.service++
fence-virt-hook-watch.service++
fence-virt-vm@.socket++
fence-virt-dial@.service

# DESCRIPTION

libvirt runs the hook when a domain starts or stops. The hook records the domain's *MIGRATION STATE* and, while
_fence-virt-listen@serial.socket_ is active, manages the units of per-domain channels, see *fence-virt-channels*(5):

[[ *Phase*
:[ *Action*
|  prepare
:  starts fence-virt-vm@UUID.socket
|  started, reconnect
:  the same, and starts fence-virt-dial@PATH.service for each socket that QEMU listens on
|  release
:  stops these units

The hook never stops a running domain, and does not call libvirt. It talks to systemd directly, not through dbus-daemon, and
waits at most 2 seconds for it. Units not started by then are started by _fence-virt-arm.service_ once systemd responds
again.

With several hosts, the hook can refuse to start a domain, see *EXIT STATUS*.

# MIGRATION STATE

A domain that is not running here may have migrated. libvirtd loses this information when it restarts, so the hook records
it, and *fenced-exec*(8) consults it before reporting a domain as off.

[[ *Event*
:[ *Conclusion*
|  The domain stopped here.
:  It stopped at that time. Kept for a day, or until a reboot or a change of the hook.
|  The domain migrated away, or an incoming migration failed.
:  It may be running on the other host. Kept across reboots, until the domain is started here.
|  The domain was destroyed or crashed after a migration had started.
:  The same, since libvirt also reports "destroyed" if it continues elsewhere. A guest-initiated shutdown counts as stopping
   here.
|  libvirtd was restarted after all memory had been transferred.
:  The domain may be running on both hosts.

Domains that stop while libvirtd is not running are not recorded.

Snapshots are not migrations. The paused QEMU that libvirt starts to delete an external snapshot counts neither as a start
nor as a stop. With newer versions of libvirt, such as 11.3, a revert that starts QEMU paused looks the same at first, as with
an internal snapshot of a running guest. An existing migration marker then stays until the reverted guest stops here.

*If the journal warns that a domain may be running on two hosts*, check the other host and destroy one instance, or they will
corrupt their shared disks. Restarting libvirtd at the end of a migration can cause this.

If you know that a domain is not running anywhere, start it here, or remove its migration marker:

```
rm /var/lib/fence-virt-hook/$(virsh domuuid web1)
```

The hook misses two cases, in which you must check the other host:

- The source host loses power after transferring all memory, but before learning that the domain is running on the
  destination.
- A failed migration leaves the domain paused, an administrator resumes it, and the guest shuts down.

# RUNNING DOMAINS

_fence-virt-arm.service_ starts the missing units of the running domains in _/run/libvirt/qemu_. It runs whenever
_fence-virt-listen@serial.socket_ starts, for example after an upgrade. Run it manually after changing *channels.conf* or
adding a channel to a running domain:

```
systemctl start fence-virt-arm.service
```

Stopping _fence-virt-listen@serial.socket_ stops all per-domain units.

# INSTALLATION

libvirt looks for hooks only when it starts or reloads. The packages and _restart-units_ reload it. After any other change to
the files of the hook, run the following (with _virtqemud.service_ where applicable). Domains keep running.

```
systemctl try-reload-or-restart libvirtd.service
```

The two files in _/etc/libvirt/hooks_ are links to _/usr/sbin/fence-virt-hook-wrapper_, a script that runs
_/usr/sbin/fence-virt-hook_ and hides its failures. _/usr/lib/fence-virt/fence-virt-hook_ is a link to the program.

*Do not replace the links by copies.* SELinux lets libvirt execute the files of _/usr/sbin_, but not those of
_/etc/libvirt/hooks_. If libvirt cannot execute a hook, it starts no domain, and kills the running ones when it restarts.

# HOOK STATE

The hook records which libvirtd or virtqemud process has called it. That record expires when the script changes or moves, even
briefly, because a reload at that moment makes libvirt ignore it. The next call renews the record.

Only root may be able to enter _/etc/libvirt_, so _fence-virt-hook-watch.service_ (*--watch*), which starts with the executor,
publishes the state in _/run/fence-virt-hook/state_:

[[ *State*
:[ *Meaning*
|  active
:  The daemon that runs the QEMU driver has a valid record; or none runs, and the next one will find the hook.
|  not-loaded
:  That daemon has no valid record. Reload it.
|  missing, not-executable
:  One of the two links, the wrapper or the program is unusable.
|  no-policy
:  SELinux is enabled without the policy module.

In any state but _active_, and while that service is not running, the hook counts as absent.

# WITHOUT THE HOOK

The hook may be removed while domains are running. Their sockets remain until the listener is stopped or the host reboots.

The hook also counts as absent if SELinux is enabled, even in permissive mode, and the policy module is not loaded; see
*fence-virt-selinux*(7). Without the hook:

- The other hosts do not rely on this host's start gate, see *fenced-gate*(8).
- No domain is known to have stopped here. A domain that is shut off counts as off only if all hosts confirm that, even if
  its disks are local. A single host cannot notice that a domain with local disks has migrated to a host without fence-virt.
- Only the shared socket and vsock are sure to be served, see *fence-virt-channels*(5).

*fence-virtctl doctor* reports an absent hook with its cause and cure; with several hosts, so does *fence-virtctl status*.

# EXIT STATUS

In the prepare phase, the script exits with 1, and _virsh start_ shows the reason, in two cases: the domain is fenceable and
the start gate is closed, see *fenced-gate*(8); or another host took its start lock for an _on_ or _reboot_ request within
the last ten seconds.

Otherwise it exits with 0, even if the program fails. Since events may then have been missed, it deletes the records of
domains that stopped here.

# FILES

_/etc/fence-virt/channels.conf_
	See *fence-virt-channels*(5).

_/run/fence-virt/vm/UUID.sock_
	A per-domain socket.

_/run/fence-virt/UUID.N_
	A link to a channel socket, for domain names containing a quote or tab, since systemd cannot bind such paths.

_/run/fence-virt/arm-again_
	Created if systemd did not respond. Triggers fence-virt-arm.path.

_/var/lib/fence-virt-hook/UUID_
	Migration marker: the domain may be running on another host. Contains the reason.

_/var/lib/fence-virt-hook/moved/UUID_
	The domain was previously on another host, which may start it from a copy of its disks. It counts as off only if all
	hosts confirm that.

_/run/fence-virt-hook/state_, _/run/fence-virt-hook/called-by-DAEMON_
	See *HOOK STATE*.

_/run/fence-virt-hook/active_
	The hook has been called since the boot, possibly by an earlier daemon.

_/run/fence-virt-hook/torn/UUID_
	The domain may be running here as well.

_/run/fence-virt-hook/job-UUID_
	The domain's QEMU may exist only for a job of libvirt, such as a snapshot deletion.

_/run/fence-virt-hook/ended/UUID_
	The domain stopped here. Contains the time in microseconds since boot, and the hook's identity.

# DIAGNOSTICS

```
journalctl -t fence-virt-hook
journalctl -u fence-virt-arm.service -u fence-virt-hook-watch.service
systemctl list-units 'fence-virt-vm@\*' 'fence-virt-dial@\*'
```

# SEE ALSO

*fence-virt*(7), *fence-virt-channels*(5), *fenced-gate*(8), *fenced-listen*(8)
