fence-virt-hook(8)

# NAME

fence-virt-hook - libvirt hook that serves fence channels, and remembers where domains went

# SYNOPSIS

_/etc/libvirt/hooks/qemu.d/50-fence-virt_ DOMAIN OPERATION SUBOPERATION EXTRA < XML++
_/etc/libvirt/hooks/daemon.d/50-fence-virt_ - start - start++
_/usr/lib/fence-virt/fence-virt-hook_ --arm++
fence-virt-arm.service++
fence-virt-vm@.socket++
fence-virt-dial@.service

# DESCRIPTION

libvirt runs the hook when a domain starts and ends. The hook does two things. It remembers what became of each domain,
see *WHERE DOMAINS WENT*. And it has systemd start and stop the units for domains with a channel of their own, see
*fence-virt-channels*(5):

[[ *Phase*
:[ *What the hook does*
|  prepare
:  starts fence-virt-vm@UUID.socket
|  started, reconnect
:  the same, and starts fence-virt-dial@PATH.service for each socket that QEMU listens on
|  release
:  stops all of them

It does so only while _fence-virt-listen@serial.socket_ is active.

The hook never stops a running domain. It does not call libvirt, and delays a start by at
most 2 seconds, even if systemd does not answer. Units that it could not start in this time are started by
_fence-virt-arm.service_ as soon as systemd answers again. The hook speaks to systemd directly, not through dbus-daemon.

With several hosts, the hook refuses to start a fenceable domain while the start gate is closed, see *fenced-gate*(8), and for ten seconds
after another host has taken the start lock for an _on_ or _reboot_ request.

# WHERE DOMAINS WENT

A domain that does not run here may run on another host. libvirt forgets this when libvirtd is restarted, but the hook
remembers it. The executor, *fenced-exec*(8), reads what the hook remembers before it says that a domain is off.

[[ *What the hook saw*
:[ *What the executor assumes*
|  The domain ended here.
:  It ended here, at that time. Remembered for a day, until the next boot, and as long as the hook is not changed.
|  The domain migrated to another host. Or it came from there, and did not arrive.
:  It may run on the other host. Remembered until the domain is started here, also after a boot.
|  The domain was destroyed or crashed after a migration had begun.
:  The same, because libvirt also says "destroyed" when the domain runs on elsewhere. But a domain that shuts itself down did end here.
|  libvirtd was restarted when all memory had been sent to the other host.
:  The domain may run on both hosts.

The hook knows nothing of a domain that ended while libvirtd did not run.

*If the journal says* _Domain web1 may run on two hosts_, look for the domain on the other host, and destroy one of the
two. They damage their common disks. This can happen when libvirtd is restarted at the end of a migration.

If you know that a domain runs nowhere, start it here, or delete what the hook remembers:

```
rm /var/lib/fence-virt-hook/$(virsh domuuid web1)
```

The hook misses two cases. In both, look for the domain on the other host:

- The old host loses power in the last moment of a migration: all memory has been sent, but the old host has not heard
  yet that the domain runs on the new host.
- A broken migration leaves the domain paused, an administrator resumes it, and it shuts itself down.

# RUNNING DOMAINS

_fence-virt-arm.service_ looks at the running domains, in _/run/libvirt/qemu_, and starts the units that are missing. It
runs whenever _fence-virt-listen@serial.socket_ starts, for example after an upgrade. Run it yourself after you change
*channels.conf*, or add a channel to a running domain:

```
systemctl start fence-virt-arm.service
```

If you stop _fence-virt-listen@serial.socket_, the units of all domains stop, too.

# INSTALLATION

libvirt looks for hooks only when it starts. If the host had no hook before, run this (with _virtqemud.service_ where
that is used). Domains keep running:

```
systemctl try-reload-or-restart libvirtd.service
```

libvirt runs a short script, which succeeds even if the program fails. The program is _/usr/sbin/fence-virt-hook_,
because AppArmor's profile of libvirtd allows programs there. _/usr/lib/fence-virt/fence-virt-hook_ is a link to it.

If the program fails, it may have missed something. So the script then deletes what is known about domains that ended
here.

There is one exception. When another host of the cluster is starting the domain for a request, this host must not start it, too. Then the
hook fails for 10 seconds, and _virsh start_ says why.

You may remove the hook while domains run. Their sockets stay until the listener is stopped or the host boots.

# FILES

_/etc/fence-virt/channels.conf_
	See *fence-virt-channels*(5).

_/run/fence-virt/vm/UUID.sock_
	The socket of one domain.

_/run/fence-virt/UUID.N_
	A link to the socket of a channel, for domains with a quote or a tab in their name. systemd cannot bind such a
	path.

_/run/fence-virt/arm-again_
	Written by the hook if systemd did not answer. fence-virt-arm.path waits for it.

_/var/lib/fence-virt-hook/UUID_
	The domain may run on another host. The text says why.

_/var/lib/fence-virt-hook/moved/UUID_
	The domain was on another host before. That host may have a copy of the domain's disks, and start the domain from
	it. So the hosts of a cluster take the domain for off only if all of them say that it does not run.

_/run/fence-virt-hook/torn/UUID_
	The domain may run here as well.

_/run/fence-virt-hook/ended/UUID_
	The domain ended here: microseconds since the host was booted, and which hook saw it.

# DIAGNOSTICS

```
journalctl -t fence-virt-hook
journalctl -u fence-virt-arm.service
systemctl list-units 'fence-virt-vm@\*' 'fence-virt-dial@\*'
```

# SEE ALSO

*fence-virt*(7), *fence-virt-channels*(5), *fenced-listen*(8)
