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

A domain also gets a marker if its incoming migration fails, or if it is destroyed, crashes or is saved after an outgoing migration has
begun. If the hook did not see a domain stop, fence-virt looks for such events in the domain's log instead. What the log shows counts until the domain
next starts on this host.

If *virsh list* on every host shows that web2 runs nowhere, start web2 on kvm1, or remove its marker there:

```
rm /var/lib/fence-virt-hook/$(virsh domuuid web2)
```

With connected hosts, the source host expects a peer to report that the domain has arrived, since the domain may have gone
to a host outside the cluster. Until that report, requests for the domain fail, and so does the status on the source host.

Do not restart libvirtd during an outgoing migration: the guest may end up running on both hosts. *If the journal warns of
that, follow "A guest runs twice" in runbook.md immediately*, or the instances will corrupt their shared disks. After any failed migration,
check both hosts, since the marker can be missing; see REMAINING RISKS in *fence-virt*(7).

# YOUR OWN SCRIPTS

For each operation, libvirt runs _/etc/libvirt/hooks/qemu_, and then the scripts in _qemu.d_ in the byte order of their names, even if one
of them fails. The hook makes the last check before a launch, so it must run last. _z~fence-virt_ sorts after every name of ASCII letters,
digits, dots, dashes and underscores. If a script sorts after it, such as _~storage_, the status warns with the ID _hook-not-last_. While
that script runs in the operations _restore_, _prepare_ or _start_, a fence can succeed although the guest is launched afterwards, or resumes
its old memory.

A slow script of yours delays the hook's work, including the channel units of that domain.

# INSTALLATION

fence-virt's entries in _/etc/libvirt/hooks_ are symbolic links to _/usr/sbin/fence-virt-hook-wrapper_, which runs the program and hides its
failures. *Do not replace the links by copies.* SELinux does not let libvirt execute a copy, so libvirt then starts no domain,
and kills the running ones when it restarts.

If a script in _qemu.d_ vanishes while libvirt is running those scripts, libvirt fails the start or migration, or kills the domain that it is reconnecting to.
So rename or remove an entry only while no domain is starting or migrating, and libvirt is not restarting. The installers wait for such a moment, and
say so if a script of yours hangs.

An old backup can bring back the hook's former entry, _qemu.d/50-fence-virt_. As a link, that entry does nothing. As a file, it runs the hook twice, and
has the effect of a copy under SELinux. Delete the entry at such a moment.

libvirt looks for hooks only when it starts or reloads. The packages reload it. After any other change to these files, run
the following; domains keep running.

```
systemctl try-reload-or-restart 'libvirtd*.service' 'virtqemud*.service'
```

# HOOK STATE

_fence-virt-hook-watch.service_ (*--watch*) publishes the state in _/run/fence-virt-hook/state_, since only root may be able
to enter _/etc/libvirt_:

*active*
	The running libvirt daemon has called the hook. If no daemon runs, the next one will find the hook.

*not-loaded*
	The hook has changed or moved, and the daemon has not called it since. Reload the daemon.

*missing*, *not-executable*
	A link, the wrapper or the program is unusable.

*no-policy*
	SELinux is enabled without the policy module, see *fence-virt-selinux*(7).

In any state but _active_, and while that service is not running, the hook counts as absent, which *fence-virtctl doctor*
reports. Then:

- The other hosts do not rely on this host's start gate.
- A domain that is shut off counts as off only if all hosts confirm that, even if its disks are local.
- A single host has only the domain's log to notice a migration. A domain without a log counts as off, and
  *virsh domrename* leaves the log under the old name.
- Only the shared socket and vsock are sure to be served.

# EXIT STATUS

The hook refuses a start, and _virsh start_ shows the reason, in these cases; see *fenced-gate*(8):

- The start gate holds the domain, or another host holds its start lock.
- The domain's managed save image is older than a fence, or in doubt.
- The start is a *virsh restore*, and the domain has not run since its last fence.
- The start is fence-virt's own, and is no longer valid, as after an _off_.

Otherwise the hook exits with 0, even if the program fails.

# FILES

_/var/lib/fence-virt-hook/UUID_
	The migration marker, with its reason.

_/var/lib/fence-virt-hook_, _/run/fence-virt-hook_
	The hook's other records of starts, stops and migrations.

_/run/fence-virt-helpers_
	The helper processes and disks of each domain; see *fenced-change*(8).

# SEE ALSO

*fence-virt*(7), *fence-virt-channels*(5), *fenced-gate*(8)
