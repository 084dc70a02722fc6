fenced-change(8)

# NAME

fenced-change - privileged libvirt helper for fence workers

# SYNOPSIS

fence-virt-change.socket++
fence-virt-restore-limit.service

# DESCRIPTION

Write access to libvirt is equivalent to root. The workers of *fenced-exec*(8) therefore have read-only access, and leave
changes to fenced-change, which runs as root. Given a domain's UUID, fenced-change can destroy or start the domain, delete its managed
save image, abort its outgoing migration, or keep its live definition for a reboot. It can also
end a domain without libvirt, and it tells a worker where the domain's disks are and whether their writes have ended.
The starts and the images of local QEMU domains are left to *fenced-gate*(8).

Do not mask the socket: all power actions then fail, and so does the _status_ of many stopped domains.

# SUPPORTED HYPERVISORS

fenced-change handles local daemons that run as root, such as _qemu:///system_. A socket given in _URI=_ (_?socket=_) must be
in _/run/libvirt_. For all other URIs, workers make changes themselves, locally as the user fence-virt.

# QUIET DOMAINS

A running or paused domain of _qemu:///system_ is _quiet_ if nothing shows a migration, a save or a restore, and it has no managed
save image. Most domains are quiet. A quiet domain is off as soon as its QEMU has exited, so its fence does not depend on libvirt.

The fence of any other domain waits for libvirt, which alone can tell whether the guest has left this host. Such a fence waits
wherever *virsh destroy* waits: for a hung libvirtd, for dead storage, and for a hook script that libvirt runs for the domain.

A domain is also not quiet in these cases, of which the status names the last two:

- A migration has paused the domain and then failed. That lasts until the domain is started, or suspended and resumed.
- The domain was restored paused, and has not run since.
- The domain is paused or suspended, and its log shows a migration since its start.
- The domain has no log in _/var/log/libvirt/qemu_, as after virtlogd's _max_age_days_.

The reply to a fence can come before libvirt has cleaned up after the domain. That takes 0.2 seconds, or as long as the storage or a hook script hangs.
A program that starts the domain after a fence should therefore wait until libvirt shows "shut off".

# WITHOUT LIBVIRT

If _qemu:///system_ cannot be reached, or leaves a call unanswered for one second, the workers use libvirt's files and the process table instead.

- _off_ ends a quiet domain with signals. The audit record has _FENCE_PROOF=signal_.
- _reboot_ does the same, and the restart waits for libvirt; see STARTS in *fenced-gate*(8).
- _status_, _list_ and _monitor_ work, and guests are still identified by their channel, CID or bridge port.

The following requests wait for a hung libvirt until their deadline, and then fail with the reason. That is why *fence-virtctl* counts no member
as fenceable while libvirt is down.

- _on_
- the fence of a domain that is not quiet
- the fence of a stopped domain that has a managed save image, is being started, or keeps a libvirt busy that otherwise answers

Without libvirt, volumes in a storage pool count as shared, unless the pool's type is _dir_, _fs_, _logical_ or _zfs_.

# HUNG QEMU

A backup, snapshot or save that is stuck does not keep a guest from being fenced. For example, if the backup of web2 hangs, kvm1 still kills web2 within a second.

To destroy a domain, libvirt sends SIGTERM to QEMU, and SIGKILL ten seconds later. If QEMU has not exited after half a second,
fenced-change sends SIGKILL itself. As in a power cut, unflushed writes may be lost. The QEMU of a domain with checkpoints gets five seconds
to store their bitmaps. If that takes longer, the next backup cannot be incremental.

The helpers that libvirt starts to write for a guest can outlive QEMU: virtiofsd, nbdkit, swtpm and qemu-pr-helper. fenced-change kills them too, and the
guest counts as off only once they have exited. If the guest has a device of the host, the same holds for QEMU's process for asynchronous teardown.
A fence neither ends nor waits for a daemon that libvirt has not started, such as the server of a vhost-user disk.

A process in uninterruptible sleep survives SIGKILL until it wakes up, and the fence waits for that. For an image on a file server, see "Pending writes" in *fence-virt*(7).

fenced-change cannot send signals if libvirt runs in another PID namespace, or if you withdraw _CAP_KILL_ from _fence-virt-change@.service_. A hung QEMU then
takes the full ten seconds, and no domain is ended without libvirt.

# PENDING WRITES

After the exit of QEMU, fenced-change observes each of the guest's disks until its writes have ended; see "Pending writes" in *fence-virt*(7). It does that
for every domain of the host that stops, and writes no data of its own to a disk. For a network disk, you may notice two things:

- fenced-change connects to the disk's server, to see whether the server works. It sends no data, which the server may log as a failed negotiation.
- It aborts a TCP connection that gets no answer, if that is the guest's, or is closed and may have been the guest's.
  It logs that if the connection still had data. It then connects from the same port
  until the server answers, so that the server drops the old connection. On a kernel without _CONFIG_INET_DIAG_DESTROY_, the fence instead waits for about two minutes, until the kernel gives the connection up.

If a storage is gone for good, the host waits for its disks until the next boot. To give them up, run
*rm /run/fence-virt-helpers/*_UUID_*/disk.\** with the domain's UUID.

# REBOOT

_reboot_ restarts a domain from the definition that it was running with, so hot-plugged devices stay, and transient domains
come back. Edits to the stored definition take effect after _off_ and _on_. A _<transient/>_ disk gets a new overlay.

_off_ keeps the definition of a transient domain too, so that _on_ can create the domain again within ten minutes, unless it has run since.

In these cases the live definition cannot be used. A persistent domain then boots from its stored definition, and a transient one stays off:

- libvirt refuses the live definition, for example because a hot-plugged disk no longer exists.
- The host boots while the restart is held, since the live definition is kept in _/run_.

libvirt may not return the definition by the end of the destroy; since libvirt 11.0, that happens if the domain's job is stuck. A persistent domain then
boots from its stored definition, and a transient one from that in libvirt's status file. That file lacks a change that libvirt has failed to save,
such as a snapshot while _/run_ was full.

A persistent domain also boots from its stored definition if that changes during the kill or while the restart is held, as by
an external snapshot. A transient or remote domain loses such a snapshot.

When a transient domain stops, libvirt deletes the metadata of its snapshots and checkpoints, and *the state of its emulated
TPM*. Set _persistent_state='yes'_ on the TPM's backend, or make the domain persistent.

# RESTRICTED SOCKETS

Some hosts restrict libvirt's sockets to root and the group libvirt. This needs no configuration: fenced-change connects to
the read-only socket, and passes the connection to the worker. *Do not add the user fence-virt to the group libvirt.* That
would make the process that holds the keys equivalent to root.

On such a host, _status_ and _list_ also need fenced-change, and:

- _libvirtd-ro.socket_ or _virtqemud-ro.socket_ must not be masked. To keep other users out, give it _SocketMode=0600_.
- The sockets must belong to root, and have their usual names in _/run/libvirt_.
- The user fence-virt must be able to search _/run/libvirt_ and read the PID files in _/run/libvirt/qemu_.

# POLKIT

If polkit refuses a worker or fails, as with _hidepid=2_ on _/proc_, the worker gets its connection in the same way. If polkit
does not answer within half a second, workers bypass it for a minute. polkit rules therefore cannot protect a domain from
fencing: use _Never=_ in *fence-virt.conf*(5).

With libvirt's access control (_access_drivers = [ "polkit" ]_), even root needs polkit. The installed
_50-fence-virt.rules_ lets workers read domains.

# CONNECTION SLOTS

libvirt accepts no new connection, even from root, while it has 20 unauthenticated connections or 5000 in total, so any
local user can lock out all others. If a job blocks for half of _ConnectTimeoutSec=_ and such a limit is reached,
fenced-change logs a warning and uses libvirt's admin socket:

. It raises the limits until the job is done. If fenced-change dies meanwhile, _fence-virt-restore-limit.service_ restores them, unless
  they were changed again.
. It closes connections that never sent anything. libvirtd logs "No identity information available for client" for each.
. If that is not enough, it closes the connections of the non-root user who has the most.

# LIBVIRT AUTHENTICATION

On hosts managed by an oVirt engine, vdsm locks libvirt (_auth_unix_rw="sasl"_), so that even root needs a password for
changes; read-only access remains open. Fence through *fenced-manager*(8) there. To use _Backend=libvirt_ regardless, copy
the password from _/etc/pki/vdsm/keys/libvirt_password_ to _/etc/libvirt/auth.conf_, readable only by root:

```
[credentials-vdsm]
authname=vdsm@ovirt
password=...

[auth-libvirt-localhost]
credentials=vdsm
```

# SEE ALSO

*fenced-exec*(8), *fence-virt-security*(7), *fence-virt.conf*(5)
