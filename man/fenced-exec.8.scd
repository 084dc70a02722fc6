fenced-exec(8)

# NAME

fenced-exec, fenced-worker - authenticate, authorise and carry out fence requests

# SYNOPSIS

fence-virt-exec.service++
fence-virt-exec.socket++
_/usr/lib/fence-virt/fenced-exec_ [--check]++
_/usr/lib/fence-virt/fenced-worker_ --backend=libvirt --uri=_URI_

# DESCRIPTION

*fenced-exec*, the executor, holds the keys, the policy and the operations. Listeners, see *fenced-listen*(8), bring it
requests over the private socket _/run/fence-virt/exec.sock_. The executor starts at boot, or with the first request. It
runs as the user fence-virt without any capability. Its settings are in *fence-virt.conf*(5), *fence-virt-groups*(5) and
*fence-virt-keys*(5).

*fenced-worker* makes the calls to libvirt, because these can block. The executor starts workers on demand; do not start
them yourself. Each worker has one connection to one hypervisor and does one job at a time. An idle worker ends after a
minute. A worker that passes its deadline or is stopped is killed and replaced. Workers only look at the domains of this
host; *fenced-change*(8) kills and starts them.

The executor handles a request in this order:

. Check its form, its key, that it is new, and the limits (see [Limits] in *fence-virt.conf*(5)).
. On channels, and with _LocalGuestsOnly=_, find the domain that asks.
. Ask the policy about the requester. Then do the challenge and response.
. Look up the UUID of the target. Ask the policy about the target, and the brake on a fence storm.
. Carry out the operation, one per domain at a time, and prove its result.
. Write the audit record, then answer.

A repeated request joins the first one and gets the same answer. If the guest hangs up before the work starts, the
request is cancelled.

# SEVERAL REQUESTS AT ONCE

A request is about the domain as it ran when the guest asked, never about a later run. So two requests to reboot a
domain reboot it once. If one guest wants a domain rebooted and another wants it off, it stays off.

If two domains fence each other at the same moment, one of them lives. While a domain is being killed, its own requests
wait. They are dropped when the domain has died. (By tcp with a shared key, nobody knows which domain asks.)

# RESTARTS

A worker asks the executor before it changes a domain. From then on it finishes its work and writes the record, even if
the executor is stopped, restarted or killed. systemd then logs a "left-over process": that is the worker. If the worker
dies as well, the next worker finishes the work, with the help of _/run/fence-virt-exec/orders_. The guest hears a
failure, and may ask again.

# UPGRADES

_/usr/lib/fence-virt/restart-units_ completes an upgrade. The package runs it; after an installation from source, run it as root.
It reloads systemd, and restarts the running services and those sockets whose [Socket] section has changed since its last run,
as recorded in _/var/lib/fence-virt-sockets_. It does not compare drop-ins. The other sockets stay open, so their requests wait.

A log message about a _local protocol version_ means that programs of two releases are running on this host: run _restart-units_.
One about an _incompatible peer protocol version_ means that the releases of two hosts are too far apart: upgrade the older one.

# REPLAYS

The executor remembers the last 65536 packets with a valid key (by their SHA-256), and accepts none of them twice. The
list is in _/run/fence-virt-exec/replay_, that is, in memory. So no request waits for a disk, and the list survives a
restart or a crash of the executor.

When the executor stops in an orderly way, also at a shutdown of the host, it writes a copy to
_/var/lib/fence-virt/replay_. It waits up to ten seconds for the disk, and reads the copy at its first start after a
boot. After a power cut, packets since the last orderly stop are unknown and could be used once more. In FX2 that has no
effect, see *fence-virt-keys*(5).

If a file is damaged or foreign, the executor logs that, renames it to _NAME.bad_, and reads the other file, or begins
with an empty list. You may delete both files; then the list is lost.

# LISTENERS

Listeners parse what strangers send, so one may be taken over. To protect the others, each transport has its own user,
in the group fence-virt-listen. Only this group and root may connect to the executor.

A listener process may have 2 connections and 512 requests under way; all together may have 4096. The executor drops a
listener that sends anything but calls of at most 4 KiB with at most one descriptor, or that leaves 2048 answers or 64
MiB unread. The journal of the service then has a warning ("Dropping the listener with pid ..."). systemd starts the
listener again if it ends.

# PROOF OF DEATH

libvirt 9.0 can report success for a process that lives. So for QEMU on this host, the worker opens a pidfd on the QEMU
process *before* it has the domain killed, and answers only when the kernel reports the exit. libvirt's pid file names
the process. If the process cannot be found, _off_ fails and nothing is killed. For other drivers, the proof is the
domain's state, asked again from a hypervisor that answers.

If libvirt says that a domain is off already, the worker checks that no process of this host has the domain's UUID
(_-uuid_ among its arguments). If there is one, the status is "on", _on_ does not start a second one, and _off_ waits
for the end of the first.

Before a worker has a domain killed, it has the domain's migration stopped, and it watches libvirt's events until the
domain is dead. So a guest that leaves for another host at that moment is not reported as off. WHAT FENCED MEANS in
*fence-virt*(7) lists all cases.

_reboot_ is _off_ with proof, then a start. If the start fails, the request still succeeds, because the node is fenced.
The record then says _off-start-failed_. A domain that was off stays off.

# STATUS

*systemctl status fence-virt-exec.service* says what is wrong, if anything: no key, a hypervisor that does not answer, a
bad file at the last reload, or files that have changed since they were loaded. A refusal says that, too.

*systemctl reload fence-virt-exec.service* reads settings, policy and keys again. If anything is bad, the reload fails,
and all old settings, policy and keys stay in force, also after a restart: _/var/lib/fence-virt/accepted_ has a copy of
the last valid files. (Credentials are not copied. A key that you remove does not come back.) *fenced-exec --check* only
says what is wrong. If your keys are credentials of the service, restart it instead, see
*fence-virt-keys*(5).

To ask why a request is allowed or denied, use the system bus, see *org.fencevirt1*(5).

# SIGNALS

*SIGHUP*
	Reload.

*SIGTERM*
	End. Workers finish what they have begun, but the guests that asked for it hear no answer.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-change*(8), *fenced-listen*(8), *fence-virt-journal*(7),
*org.fencevirt1*(5)
