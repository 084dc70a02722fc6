fenced-change(8)

# NAME

fenced-change - privileged libvirt helper for fence workers

# SYNOPSIS

fence-virt-change.socket

# DESCRIPTION

Write access to libvirt is equivalent to root. The workers of *fenced-exec*(8) therefore have read-only access, and leave
changes to fenced-change, which runs as root. Given a domain's UUID, it can destroy or start the domain, delete its managed
save image, abort its outgoing migration, or keep its live definition for a reboot. It can also
end a domain without libvirt, and read libvirt's files. It accepts definitions only from libvirt.
The starts and the images of local QEMU domains are left to *fenced-gate*(8), which keeps the images.

It has _CAP_KILL_, because QEMU runs as another user, and _CAP_DAC_READ_SEARCH_, to look for images and checkpoints
in that user's directory. For its other privileges, see PENDING WRITES.

It also tells a worker where the disks of a domain are, and which directories the host exports; see *fence-virt*(7). It takes the
paths from libvirt's files and the export tables, and follows their symbolic links. No path is followed on a network file
system. If a local one does not answer within two seconds, the disks count as shared.

If the socket is masked, all power actions fail. _list_ works, and so does _status_, except for a stopped domain while the hook is
inactive, if the workers cannot see its images, if its writes are not yet known to have ended, or with libvirt 10 or later, whose _qemu.conf_ may declare
the images shared.

# SUPPORTED HYPERVISORS

fenced-change handles local daemons that run as root, such as _qemu:///system_. A socket given in _URI=_ (_?socket=_) must be
in _/run/libvirt_. For all other URIs, workers make changes themselves, locally as the user fence-virt.

# QUIET DOMAINS

A running or paused domain of _qemu:///system_ is _quiet_ if nothing shows a migration, a save or a restore, and it has no managed
save image. The evidence is libvirt's status file in _/run/libvirt/qemu_, the domain's log in _/var/log/libvirt/qemu_, and the
markers of the hook. This assumes that the status file and the log are not both out of date; see REMAINING RISKS in *fence-virt*(7).

A migration in the log counts until libvirt has written a status without it. A domain is also not quiet:

- after a migration has paused it and then failed, until it is started, or suspended and resumed. The destination may be running it.
- if it was restored paused, and has not run since.
- while it is paused or suspended, if its log has a migration since its start. Such a domain migrates without a change of state.
- while it has no log, as after virtlogd's _max_age_days_. The status file would then be the only evidence.

The status names the members in the last two cases.

If a domain is quiet before the kill and still quiet after the exit of QEMU, it is off at that exit. libvirt cleans up afterwards,
which takes 0.2 seconds, or as long as the storage or a hook hangs. fenced-change logs "Asked to kill domain" when libvirt has
finished. Meanwhile fence-virt counts the domain as shut off, and _on_ waits.

[[ *Request*
:< *Reply*
|  _off_ from a known guest
:  at the exit
|  any other _off_
:  after the clean-up, or five seconds after the exit, so that *virsh start* can follow
|  _reboot_
:  after the restart, or five seconds into it. On a single host, later for a guest with shared disks; see *fenced-gate*(8)

A guest is known by its channel, CID or bridge port, also through a peer. No _off_ waits for a libvirt that did not answer before the
kill. Requests that arrive during the same kill get their replies together.

If libvirt has not acted on the destroy within half a second, fenced-change ends QEMU itself. The pending destroy can then still end
a new instance. fence-virt therefore starts the domain only after libvirt has finished it, unless fenced-change has died. Other
programs should wait for "shut off" before they start the domain.

For every other domain, the reply waits for libvirt, which alone can tell whether the guest has left.

# WITHOUT LIBVIRT

If _qemu:///system_ cannot be reached, or leaves a call unanswered for one second, the workers do without it. For five seconds
after such a call, they do not ask libvirt about that domain, and wait only a quarter of a second for any other. The executor
authorizes requests as usual, with the names and labels in libvirt's files.

- _off_ ends a quiet domain with SIGTERM, and SIGKILL as described below. The audit record has _FENCE_PROOF=signal_. libvirt notices
  the exit when it returns.
- _reboot_ does the same, and the restart waits for libvirt; see STARTS in *fenced-gate*(8).
- _status_, _list_ and the questions of other hosts are answered from the files and the process table. _monitor_ succeeds.
  *fence-virtctl* reports that libvirt is down, and counts no member as fenceable, since some fences need libvirt.
- Guests are still identified by their channel, CID or bridge port.

The following requests need libvirt. They wait for a hung libvirt until their deadline, and then fail with the reason:

- _on_
- the fence of a domain that is not quiet
- the fence of a stopped domain that has a managed save image, is being started, or keeps a libvirt busy that otherwise answers

Without libvirt, volumes in a storage pool count as shared, unless its type is _dir_, _fs_, _logical_ or _zfs_. If the directory of the images does not answer within half a second, a
fence relies on the hook to refuse any image. The fence then fails if libvirt does not call the hook.

# STUCK JOBS

A backup, snapshot or save that is stuck does not keep a guest from being fenced. Most libvirt queries about such a domain would block, so all the
queries before a destroy together get half a second. For example, if the backup of web2 hangs, kvm1 still kills web2 within a second.

A domain that may be migrating is different (see QUIET DOMAINS), because only libvirt can tell whether the guest has left this host. The fence of such a domain waits
wherever *virsh destroy* waits: for a hung libvirtd, for dead storage, and for a hook script that libvirt runs for the domain.

A paused domain can complete its migration without an event from libvirt. The fence therefore aborts that migration first, and waits for
libvirt to confirm the abort. If QEMU or libvirt is too slow for that, or if a remote libvirt does not report its job, the domain
is destroyed after six seconds. It is then reported as off only if the other hosts confirm that they do not run it.

While a query waits for a hook script of one domain, libvirt cannot create any other domain. So fence-virt does not ask libvirt about a domain that
fence-virt itself is starting, nor about a domain for which a query has just gone unanswered.

# HUNG QEMU

To destroy a domain, libvirt sends SIGTERM to QEMU, and SIGKILL ten seconds later. If QEMU has not exited after half a second,
fenced-change sends SIGKILL itself, to the process in the domain's PID file if that has the domain's UUID on its command
line. As in a power cut, unflushed writes may be lost. If _<emulator>_ is a wrapper, up to 64 of its descendants with that
UUID are killed too.

A QEMU that has taken SIGTERM gets five seconds instead if its domain has checkpoints, because it stores their bitmaps before it
exits. If that takes longer, the next backup cannot be incremental.

The helpers that libvirt starts to write for a guest can outlive QEMU: virtiofsd, nbdkit, swtpm and qemu-pr-helper. Before a kill,
fenced-change records them and their descendants in _/run/fence-virt-helpers_, and it sends them SIGKILL once QEMU has exited. While
one of them exists, _off_ does not succeed, _status_ does not report the domain as off, and _on_ does not start it. If they cannot be
recorded, the domain is not ended without libvirt.

A fence neither ends nor waits for:

- a daemon that libvirt has not started, such as the server of a vhost-user disk, or a virtiofsd given by _<source socket=.../>_.
- a helper that libvirt has given up on before the request, as after *virsh destroy*, unless the hook has recorded it at the start of
  the domain.

The full ten seconds pass, and no domain is ended without libvirt, if libvirt runs in another PID namespace, or if you withdraw _CAP_KILL_ by an empty
_CapabilityBoundingSet=_ in _fence-virt-change@.service_. A process in uninterruptible sleep survives SIGKILL until it wakes
up, and is not reported as off before, unless it has an image on a file server; see "Pending writes" in *fence-virt*(7).

# PENDING WRITES

"Pending writes" in *fence-virt*(7) says what ends the writes to each kind of disk. The hook records a domain's disks in
_/run/fence-virt-helpers_ when it starts and stops. After the exit, fenced-change observes each disk in a child process, and takes it out
of the record when its writes have ended. The hook has that done at once, for every domain of the host, so a domain that stopped while its storage
worked stays off when the storage fails. If the hook is not active, the disks of a stopped domain's definition are observed for each request,
without a connection to their servers.

fenced-change writes no data of its own to a disk. It needs:

- read access to block devices and images, to wait for their dirty pages and to read a sector.
- _CAP_SETUID_ and _CAP_SETGID_, to open an image as QEMU's user if the file server squashes root.
- _CAP_NET_ADMIN_ in the host's network namespace, to abort a TCP connection. It aborts only one that no process has open, that has data for the
  disk's server, and whose last two retransmissions got no answer. It logs each. iSCSI, Ceph and GlusterFS refer QEMU to other servers, so
  for those, and for a server that is given by name, the port decides. Without _CONFIG_INET_DIAG_DESTROY_, the fence waits until the
  kernel gives the connection up, after about two minutes.
- outgoing TCP, to see whether the server of a network disk works. It connects once after each exit, and repeatedly if the server has stalled.
  It sends no data, which the server may log as a failed negotiation.

If a storage is gone for good, its disks stay in the record until the host boots. To give them up, run
*rm /run/fence-virt-helpers/*_UUID_*/disk.\** with the domain's UUID.

# REBOOT

_reboot_ restarts a domain from the definition that it was running with, so hot-plugged devices stay, and transient domains
come back. Edits to the stored definition take effect after _off_ and _on_. A _<transient/>_ disk gets a new overlay.

_off_ keeps the definition of a transient domain too, so that _on_ can create it again within ten minutes, unless it has run since.
For a guest with shared disks, a single host accepts the _on_ only right after the _off_; see *fenced-gate*(8). Only root can read a kept definition.

A persistent domain boots from its stored definition instead, and a transient one stays off, if:

- libvirt refuses the live definition, for example because a hot-plugged disk no longer exists.
- libvirt does not return it by the end of the destroy. Since libvirt 11.0, that happens if the domain's job is stuck.
- the host boots while the restart is held, since the live definition is kept in _/run_.

A persistent domain also boots from its stored definition if that changes while its restart is held, or during the kill, as by
an external snapshot. A transient or remote domain loses such a snapshot. Without libvirt, the live definition comes from the status
file, and is used only if that is newer than the stored definition. The domain then counts as persistent if any file in
_/etc/libvirt/qemu_ defines it.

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

. It raises the limits until the job is done. If it dies meanwhile, _fence-virt-restore-limit.service_ restores them, unless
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
