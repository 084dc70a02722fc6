fenced-exec(8)

# NAME

fenced-exec, fenced-worker - authenticate, authorize and execute fence requests

# SYNOPSIS

fence-virt-exec.service++
fence-virt-exec.socket++
_/usr/lib/fence-virt/fenced-exec_ [--check [_DIRECTORY_]|--show-settings]++
_/usr/lib/fence-virt/fenced-worker_ --backend=libvirt --uri=_URI_

# DESCRIPTION

*fenced-exec*, the executor, holds the keys and the policy, and manages operations. It receives requests from
*fenced-listen*(8) on the private socket _/run/fence-virt/exec.sock_. It starts at boot or on the first request, and runs as
the user fence-virt without capabilities. For its configuration, see *fence-virt.conf*(5), *fence-virt-groups*(5) and
*fence-virt-keys*(5).

*fenced-worker* makes the libvirt calls, which can block. The executor spawns workers on demand; do not start them manually.
Each worker has one hypervisor connection, runs one job at a time, and exits after an idle minute. A worker that misses its
deadline or is stopped is killed and replaced. Workers have read-only access to local domains; *fenced-change*(8) destroys
and starts them.

A request is processed in this order:

. Check its syntax, key and freshness, and the request limits (see [Limits] in *fence-virt.conf*(5)).
. On channels and with _LocalGuestsOnly=_, identify the requesting domain.
. Check the policy for the requester, then perform the challenge-response.
. Resolve the target's UUID. Check the policy for the target, and the fence rate limits.
. Execute the operation, one per domain at a time, and verify its result.
. Write the audit record, then reply.

A repeated request joins the original and gets the same reply. Once it has fenced, repetitions succeed for two minutes without
fencing again, also after a restart of the executor. If the guest disconnects before the operation starts, the request is
cancelled.

# CONCURRENT REQUESTS

A request applies to the instance of the domain that was running when it was made, never to a later one. Two concurrent
reboot requests thus cause one reboot. If _reboot_ and _off_ coincide, the domain stays off.

If two domains fence each other simultaneously, one survives: a domain's own requests are held while it is being destroyed,
and dropped afterwards. This requires that the requesting domain is known, which it is not over TCP with only a shared key.

# RESTARTS

A worker obtains a grant from the executor before changing a domain. It then completes the operation and writes the record,
even if the executor is stopped, restarted or killed; systemd logs it as a "left-over process". If the worker dies too, its
successor completes the operation from the intent log in _/run/fence-virt-exec/orders_. The guest loses its connection, and
the agent repeats the request.

# UPGRADES

_/usr/lib/fence-virt/restart-units_ completes an upgrade. The package runs it; after installing from source, run it as root.
It reloads libvirt and systemd, and restarts the running services and those sockets whose [Socket] section has changed since its last
run, as recorded in _/var/lib/fence-virt-sockets_. Drop-ins are not compared. The other sockets stay open, so their requests
are queued.

A log message about a _local protocol version_ means that programs from two releases are running on this host: run
_restart-units_. One about an _incompatible peer protocol version_ means that the releases of two hosts are too far apart:
upgrade the older one.

# REPLAY PROTECTION

The executor stores the SHA-256 hashes of the last 65536 authenticated packets, and rejects duplicates. The list is kept in
memory, in _/run/fence-virt-exec/replay_, so it causes no disk I/O and survives executor restarts and crashes.

On a clean stop, including host shutdown, the executor copies the list to _/var/lib/fence-virt/replay_, waiting up to ten
seconds for the disk. It reads the copy on its first start after boot. After a power failure, packets received since the last
clean stop can be replayed once. This has no effect with FX2, see *fence-virt-keys*(5).

A corrupt or foreign file is logged and renamed to _NAME.bad_; the executor then uses the other file or an empty list.
Deleting both files discards the list.

# LISTENERS

Listeners parse untrusted input and may be compromised. To isolate them, each transport has its own user, in the group
fence-virt-listen. Only this group and root may connect to the executor.

Each listener process is limited to 2 connections and 512 pending requests, and all together to 4096 requests. The executor
disconnects a listener, with a warning, if it sends anything but method calls of at most 4 KiB with at most one file
descriptor, or leaves 2048 replies or 64 MiB unread. systemd restarts the listener if it exits.

# CONFIRMING TERMINATION

libvirt 9.0 can report success while the process is still running. For local QEMU domains, the worker therefore opens a pidfd
on the process in libvirt's PID file *before* having the domain destroyed, and replies only after the kernel reports its
exit. That process may be a wrapper, or the file may be missing, so the worker then also waits for every other process with the
domain's UUID as _-uuid_ argument, except those of a later instance. For other drivers, the proof is the domain state, queried
again from a responsive hypervisor.

If libvirt reports a domain as already off, the worker checks that no local process has its UUID as that argument. If one
does, the status is "on", _on_ does not start a second instance, and _off_ waits for the process to exit.

Before destroying a domain, the worker has its migration aborted, and monitors libvirt events until it has terminated. A
guest that migrates away at that moment is thus not reported as off. WHAT FENCED MEANS in *fence-virt*(7) lists all cases.

_reboot_ is a confirmed _off_ followed by a start. If the start fails, the request still succeeds, since the node is fenced,
and the result is _off-start-failed_. A domain that was off stays off.

If the start takes more than five seconds, the request succeeds then, with the result _off-proven_. The start continues, and
gets a second record. Until the guest runs, _status_ is "on", another _reboot_ succeeds at once, and _off_ destroys the new QEMU as
soon as there is one. The same holds during the slow start of an _on_ request.

# STATUS

*systemctl status fence-virt-exec.service* reports problems: a missing key, an unresponsive hypervisor, an invalid file at
the last reload, or files changed since they were loaded. Denial records also mention changed files.

*systemctl reload fence-virt-exec.service* rereads settings, policy and keys. On any error, the reload fails and the last
valid configuration stays in effect, even after a restart, from its copy in _/var/lib/fence-virt/accepted_. Credentials are
not copied, and removed keys are not restored. *fenced-exec --check* only reports errors. Keys passed as credentials require
a restart, see *fence-virt-keys*(5).

*fenced-exec --show-settings* prints the backend and the URIs that the files select. The format is not stable.

To find out why a request is allowed or denied, see *org.fencevirt1*(5).

# FILES OF OTHER PROGRAMS

A check and a reload also validate _channels.conf_, _manager.conf_, _delegate.conf_, _power.conf_ and _amqp.conf_, and test that the
service's user can read _CaFile=_ and run each _Agent=_. An error in one of them fails the reload, but does not prevent a
start.

The executor cannot read the files with passwords. Before each start and reload, systemd runs *fenced-exec --prepare* as
root, which has each backend check its file. It copies valid files to _/var/lib/fence-virt-accepted_, where only root can
read the passwords, and deletes the copy of a removed file. A program that finds its file invalid logs the error and uses the
copy. SIGHUP alone skips this step.

In _manager.conf_, two _Group=_ lines for one group are an error, and so is a line for a group that does not exist. While
such a line is present, a group with a similar name and no line of its own cannot fence, rather than use the default login.

# SIGNALS

*SIGHUP*
	Reload the configuration.

*SIGTERM*
	Exit. Workers complete operations in progress, but the requesters receive no reply.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-change*(8), *fenced-listen*(8), *fence-virt-journal*(7), *org.fencevirt1*(5)
