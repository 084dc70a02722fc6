fence-virt-hook(8)

# NAME

fence-virt-hook - libvirt hook that sets up fence channels and tracks migrations

# SYNOPSIS

_/etc/libvirt/hooks/qemu.d/z~fence-virt_++
_/etc/libvirt/hooks/daemon.d/50-fence-virt_++
_/usr/lib/fence-virt/fence-virt-hook_ --arm|--watch

# DESCRIPTION

libvirt runs the hook when a domain starts or stops. The hook records migrations, enforces the start gate of
*fenced-gate*(8), and sets up per-domain channels. It never stops a running domain, and may be removed while domains are
running. It logs to _journalctl -t fence-virt-hook_.

# CHANNELS

While _fence-virt-listen@serial.socket_ is active, the hook starts and stops these units with the domain:
_fence-virt-vm@UUID.socket_ for a per-domain socket, and _fence-virt-dial@PATH.service_ for each socket that QEMU listens on.
See *fence-virt-channels*(5).

The hook waits at most 2 seconds for systemd. _fence-virt-arm.service_ (*--arm*) starts the missing units of running
domains afterwards, and whenever the socket unit starts. It also admits a QEMU with its own user to the sockets.

# MIGRATION STATE

A domain that is not running here may have migrated, and so may run on another host. libvirtd forgets a migration when it restarts, so the hook
records it in a _migration marker_. For example, after web2 has migrated from kvm1 to kvm2, kvm1 does not report web2 as off. The marker lasts,
also across reboots, until web2 is started on kvm1 again.

A domain also gets a marker if its incoming migration fails. And it gets one if it is destroyed, crashes or is saved after an outgoing migration has
begun, because libvirt reports "destroyed" even if the guest continues on the destination. A guest that shuts down by itself gets no marker, and
neither does a guest that is fenced after its migration was aborted.

If the hook did not see a domain stop, as while libvirtd was not running, fence-virt reads the domain's log instead. The domain does not count as
off if the log shows that:

. the domain migrated to another host;
. the domain was killed after a migration had begun; or
. the domain was migrating in or was restored, and no shutdown followed. A restore right after a save of the same domain does not count.

These entries count until the domain next starts on this host. Start it only if no other host runs it.
With _OnlyHost=yes_, or after the domain has got a new UUID, only case 1 applies.
A log that has been rotated twice shows nothing; the domain then counts as off, provided that the hook is active now.

If *virsh list* on every host shows that web2 runs nowhere, you can remove its marker on kvm1:

```
rm /var/lib/fence-virt-hook/$(virsh domuuid web2)
```

With connected hosts, the source host expects a peer to report that the domain has arrived, since the domain may have gone
to a host outside the cluster. Until that report, requests for the domain fail, and so does the status on the source host. Only the source
host knows of that migration: while it is down, the others report the domain as off.

Snapshots are not migrations. With newer libvirt, such as 11.3, a revert that starts QEMU paused keeps an existing marker
until the guest stops here.

Do not restart libvirtd during an outgoing migration: the guest may end up running on both hosts. *If the journal warns of
that, follow "A guest runs twice" in runbook.md immediately*, or the instances will corrupt their shared disks. A single host that is asked to fence such
a domain destroys its own instance, and reports failure.

The hook misses two cases, in which you must check the other host:

- The source host loses power after transferring all memory, but before learning that the migration has succeeded.
- A failed migration leaves the domain paused, an administrator resumes it, and the guest shuts down.

# YOUR OWN SCRIPTS

For each operation, libvirt runs _/etc/libvirt/hooks/qemu_, and then the scripts in _qemu.d_ in the byte order of their names, even if one
of them fails. The hook makes the last check before a launch, so it must run last. _z~fence-virt_ sorts after every name of ASCII letters,
digits, dots, dashes and underscores. If a script sorts after it, such as _~storage_, the status warns with the ID _hook-not-last_. While
that script runs in the operations _restore_, _prepare_ or _start_, a fence can succeed although the guest is launched afterwards, or resumes
its old memory.

A slow script of yours delays the hook's work, including the channel units of that domain. It does not extend _EndedHereSec=_, which counts from the
stop in the domain's log.

# INSTALLATION

fence-virt's entries in _/etc/libvirt/hooks_ are symbolic links to _/usr/sbin/fence-virt-hook-wrapper_, which runs the program and hides its
failures. *Do not replace the links by copies.* SELinux does not let libvirt execute a copy, so libvirt then starts no domain,
and kills the running ones when it restarts.

libvirt lists _qemu.d_ before it runs the first script there. If a listed script has vanished by its turn, libvirt fails the start or
migration, or kills the domain that it is reconnecting to. The installers therefore rename or remove the link in _qemu.d_ only while libvirt
runs no script there. They do not stop libvirt, so an event that begins in the instant between their check and the change can still fail. The link changes in a removal, and if the installer finds
an entry _qemu.d/50-fence-virt_, which it renames. If a script of yours hangs, the installer says so, and
waits until it ends. If the restore of a backup brings that entry back as a link, it does nothing. If it has come back as a file, the hook runs twice. With SELinux, no domain
then starts, and a restart of libvirt kills the running ones. So delete _qemu.d/50-fence-virt_ as soon as no domain is starting or migrating, and libvirt is not restarting.

libvirt looks for hooks only when it starts or reloads. The packages reload it. After any other change to these files, run
the following; domains keep running.

```
systemctl try-reload-or-restart 'libvirtd*.service' 'virtqemud*.service'
```

# HOOK STATE

_fence-virt-hook-watch.service_ (*--watch*) publishes the state in _/run/fence-virt-hook/state_, since only root may be able
to enter _/etc/libvirt_:

*active*
	The running libvirt daemon has called the hook; or none runs, and the next will find it.

*not-loaded*
	The daemon has not called the hook since that last changed or moved, and may have dropped it in a reload meanwhile.
	Reload the daemon.

*missing*, *not-executable*
	A link, the wrapper or the program is unusable.

*no-policy*
	SELinux is enabled without the policy module, see *fence-virt-selinux*(7).

In any state but _active_, and while that service is not running, the hook counts as absent, which *fence-virtctl doctor*
reports. Then:

- The other hosts do not rely on this host's start gate.
- A domain that is shut off counts as off only if all hosts confirm that, even if its disks are local. A single host has only
  the domain's log to notice that it has migrated. A domain without a log looks like one that was never started, and counts as off.
  *virsh domrename* leaves the log under the old name.
- Only the shared socket and vsock are sure to be served.

# EXIT STATUS

The hook refuses a start, and _virsh start_ shows the reason, in these cases; see *fenced-gate*(8):

- The start gate holds the domain, or another host holds its start lock.
- Its managed save image is older than a fence, or in doubt.
- It is a *virsh restore*, and the domain has not run since its last fence.
- The start is fence-virt's own, and was cancelled, has lost its start lock, or is too late for a single host. Or the domain was
  changed or undefined as that start began.

Otherwise it exits with 0, even if the program fails. Since events may then have been missed, it deletes the records of
domains that stopped here.

# FILES

_/var/lib/fence-virt-hook/UUID_
	The migration marker, with its reason.

_/var/lib/fence-virt-hook/departed/UUID_
	The domain has migrated away, and no peer has reported it yet. Counts only beside the migration marker.

_/var/lib/fence-virt-hook/moved/UUID_
	The domain came from another host, which may start it from a copy of its disks. It counts as off only if all hosts
	confirm that.

_/var/lib/fence-virt-hook/watched/UUID_
	The last start or migration in the domain's log that the hook has seen.

_/run/fence-virt-hook/torn/UUID_
	The domain may be running on two hosts.

_/run/fence-virt-hook/ended/UUID_
	When the domain stopped here, in microseconds since boot. Valid for a day, or until the hook changes.

_/run/fence-virt/UUID.N_
	A link to a channel socket whose path has a quote or tab, which systemd cannot bind.

_/run/fence-virt-hook/job-UUID_
	The domain's QEMU may exist only for a job of libvirt, such as a snapshot deletion, and so counts neither as a start nor
	as a stop.

_/run/fence-virt-hook/cleanup-UUID_
	libvirt is cleaning up after the domain, and so begins no start of it.

_/run/fence-virt-helpers_
	The helper processes and disks of each domain; see *fenced-change*(8). _relabelled/UUID_ names one with a shared image that libvirt gives to root.

# SEE ALSO

*fence-virt*(7), *fence-virt-channels*(5), *fenced-gate*(8)
