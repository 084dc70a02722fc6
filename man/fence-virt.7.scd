fence-virt(7)

# NAME

fence-virt - fencing for clusters of virtual machines

# DESCRIPTION

A cluster must *fence* a failed node, that is, make certain that it is powered off, before it recovers the node's resources
elsewhere. A virtual machine (a _guest_; a _domain_ in libvirt) needs its host for this.

In the guests, Pacemaker runs the _agent_, *fence_virt*(8). Its request reaches a _listener_ on the host over a
_transport_: a channel (called _serial_ in unit names and in the status), vsock, TCP or multicast. The _executor_
authenticates the requester and checks the _groups_, which say who may fence whom. A _backend_, usually libvirt, then
destroys the domain. *fence-virtctl*(8) sets all this up, and shows whether each guest can be fenced.

The manual pages are the reference. To set up or run a site, follow the guides in _/usr/share/doc/fence-virt-host/docs_:

[[ _concepts.md_, _planning.md_
:< the terms, and what to decide first
|  _setup.md_, _transports.md_
:  installing, and fencing a first guest
|  _two-hosts.md_, _several-hosts.md_, _amqp.md_, _sbd.md_
:  connecting hosts and power devices
|  _shared-storage.md_
:  labelling images, disk locking
|  _rehearsal.md_
:  rehearsing the loss of a host
|  _changes.md_
:  changing guests, keys and hosts
|  _monitoring.md_
:  status, history, Prometheus, Cockpit
|  _maintenance.md_
:  maintenance, upgrade, backup, removal
|  _runbook.md_, _troubleshooting.md_
:  *when a host is lost or a fence fails*
|  _migration.md_, _ansible.md_, _other-platforms.md_
:  fence_virtd, Ansible, oVirt and others

# GUARANTEES

*No success without proof*
	_off_ and _reboot_ succeed only if the host has evidence that the guest is off. "Not found", "unreachable" and timeouts are
	failures. The proof depends on the backend; see WHAT FENCED MEANS.

*A hung guest can be fenced*
	A guest can be fenced even if its backup, snapshot or QEMU process hangs. After stopping a guest for a reboot, the host waits
	up to three seconds for the start lock of its peers and five for the start, and then reports success. A single host waits longer
	for the start of a guest with shared disks; see "On a single host" in *fenced-gate*(8).

*A lost host needs evidence*
	The guests of a lost host count as off once its power device says "off", Pacemaker has powered it off, or a person confirms
	that. Until then, requests for them wait and fail, and their resources stay down. See REMAINING RISKS.

*No host that answers is powered off*
	A host powers another off only if you have allowed that with *--may-power-off*, a request waits for that host, and the host
	answers neither its peers nor a probe. In a split, one host survives. If only one has quorum and a carrier, it is that one. See
	RISKS in *fenced-power*(8).

*No late fence*
	If a requester gives up before its request has started, the host cancels the request. A host to which it was forwarded does so
	within one second. An oVirt engine or another platform may still execute what was already submitted to it.

*No half-finished operation*
	The host completes and records an operation that has started, even if its services are killed. With an engine or a fence
	agent, it may do so only at the next request, which must come within five minutes of the operation's deadline.

*One survivor*
	If two guests fence each other at once, one of them survives. If they run on different hosts, these must be connected. Where the host
	cannot tell which domain is asking, as behind a router, the second request waits up to 0.9 seconds for the first kill. That is
	too short while libvirt hangs, so also give such a fence device _pcmk\_delay\_max=10s_.

*No access by default*
	The host permits only what a group allows, and logs every decision. See *fence-virt-security*(7).

*No need for libvirt*
	The host can fence a local QEMU even if libvirtd or the storage hangs, unless the guest may be migrating, being saved or
	restored. See QUIET DOMAINS in *fenced-change*(8).

*No head-of-line blocking*
	A hung guest, worker, libvirtd or host does not delay requests that do not depend on it. On a channel, that needs an agent of
	release 0.5.0.

# REMAINING RISKS

The table has the known cases in which a running guest is reported as off, a guest is started twice, or a restart is lost. The likeliest
come first. If a guest runs twice, follow "A guest runs twice" in _runbook.md_. For attackers, see *fence-virt-security*(7).

[< *Situation*
:< *Consequence*
:< *Prevention*
|  *Wrong guest.* _Nodes=_ or _pcmk\_host\_map_ names another guest for a node.
:  That guest is killed, and the node runs on.
:  Fence each node once with *fence-virtctl test --real*, and see that this very node reboots. See "Renaming a guest" and
   "Converting a device to node names" in _changes.md_.
|  *Unknown host.* A host that is not connected runs the guest, and _OnlyHost=_, _EndedHereSec=_ or _UnknownIsOff=_ is
   set, or local disks are shared or copied undetected. The same goes for a guest that has migrated there from a host that is down,
   or within seconds of its previous migration.
:  A running guest is reported as off.
:  Connect all hosts that can run a guest.
|  *Early confirmation.* A person confirms a host as off while it runs or hibernates, or stops its cluster while a fence
   by sbd is pending.
:  Its running guests are reported as off.
:  Confirm only what you have seen. Disable hibernation.
|  *Concurrent start.* A person or another host starts the guest while fence-virt restarts it. The start lock and the open
   request do not cover a start that libvirt or a slow hook delays past our last check. A host without peers sees no start
   elsewhere, also between an _off_ and the _on_ that it accepts for five seconds. Also unsafe are the 30 seconds
   after a single host's lost reply, and a fence that waits for a QEMU on dead storage.
:  The guest runs twice.
:  Leave the restart to one party. Follow "Enabling disk locking" in _shared-storage.md_.
|  *Held start.* While a start is held, a person edits the guest's disks, or starts and stops the guest unnoticed: without
   the hook, during our attempt, or on a peer that then fails. Or the starter dies while its call waits behind another start.
:  The held start makes a second instance or undoes the stop. If the starter has died, it can even follow an _off_.
:  Run *fence-virtctl gate cancel* first. Keep the hook active. Follow "Enabling disk locking" in _shared-storage.md_.
|  *Returning host.* A host boots with its gate overridden or disabled, without its hook, or without
   _/var/lib/fence-virt_. Or it was removed, forgotten or listed in _VotingOnly=_.
:  It starts or resumes guests that count as off, or that run elsewhere.
:  Follow "Overriding the gate" in _runbook.md_. Restore a host before its guests.
|  *Unreachable host.* A host gets a copy or an instance of the guest while its peers cannot reach it. Or a domain there
   gets the name or UUID of a guest with local disks.
:  The guest runs twice, or is reported as off.
:  Give no guest to a host that is not up, and rename none there. Follow "Enabling disk locking" in _shared-storage.md_.
|  *Old memory.* After a fence, a person restores a snapshot with memory, or uses *gate resume*. The same goes for an image of
   *virsh save* if the guest has run since that save, or on another host, or if its log has lost that save.
   Or an image's time or the clock is wrong, or the host crashes before it has stored the fence.
:  The guest resumes with memory from before its fence.
:  Boot fenced guests. Copy images with their times, and keep the clock right.
|  *Unknown image.* A guest is started and fenced on one host while another has a managed save image of it. That host is
   not connected, or has not reported the image.
:  The guest can resume there with memory from before its fence.
:  Run *virsh managedsave-remove* before you start a saved guest elsewhere.
|  *Wrong power device.* A PDU was recabled, or misses a second power supply while no BMC answers. Or _system-uuid_ names
   another machine, or two systems of a Redfish service have one UUID.
:  The wrong machine loses power, and running guests are reported as off.
:  Repeat the real test after each such change. See RISKS in *fenced-power*(8).
|  *Other disks.* A stopped guest's last instance had shared disks that its stored definition lacks, from *virsh create*
   or a hot plug.
:  It is reported as off, although another host may run it.
:  Store each change of the disks with *--config*.
|  *Local overlay.* No stored definition names the shared backing file of an overlay: the guest is transient, or the
   overlay is from *qemu-img* or a snapshot of the stopped guest.
:  It is reported as off, although another host may run it.
:  Keep the overlay on the storage of its backing file.
|  *Interrupted migration.* Near the end of a migration, libvirtd restarts, the source loses power, the client dies, or
   the destination's reply is lost. Or a person resumes, saves or stops a guest that such a failure has left on both
   hosts.
:  It is reported as off while the destination runs it.
:  Check the other host before you go on; see *fence-virt-hook*(8), and "A guest runs twice" in _runbook.md_. Connect
   the hosts.
|  *Hidden migration.* Two or all of the status file, the log and the hook's markers miss a migration: _/run_ and _/var_ are full,
   the log was emptied or rotated twice, or the domain was renamed.
:  It is reported as off while the destination runs it.
:  Monitor the free space. Run *fence-virtctl doctor* after a change to libvirt's hooks.
|  *Other process.* A daemon that libvirt has not started writes for the guest, such as the server of a vhost-user disk.
   Without the hook, so may a helper that libvirt has given up on.
:  Writes continue after the fence.
:  Let libvirt start the daemon. Keep the hook active.
|  *Wrong report.* A reply of protocol v1 is forged. Or a remote libvirt, an engine, a fence agent or a power device reports
   wrongly.
:  A running guest is reported as off.
:  Use channels or FX2-only keys. Test each agent that you accept with _PowerAgents=_ or _TrustOff=_.
|  *Lost restart.* The host is reset just after a fence. Or a _started_ hook of the site fails the restart while libvirt's
   answer is lost. Or libvirt before 11.3 kills the new QEMU by mistake within moments of its start, while the hook is
   inactive, or just before a reset of the host.
:  The guest stays off.
:  Enable autostart. Use libvirt 11.3.
|  *Save during a fence.* After a fence has found the guest off, a person restores it and saves it again, and its QEMU is
   killed just before that save ends.
:  It is reported as off, but can resume.
:  Do not start a guest while it is being fenced.
|  *Late power-off.* A power device executes a command late, or the host that has sent it crashes before it has stored that.
:  Both hosts of a split lose power, or a host that has returned does. A host may stay off with its guests.
:  Run the real test, and set _TurnSec=_ as RISKS in *fenced-power*(8) says.

# WHAT FENCED MEANS

[[ *Backend*
:< *Proof*
:< *Limit*
|  libvirt with local QEMU
:  the kernel reports the exit of QEMU
:  a second instance on another host goes unnoticed
|  cluster, amqp
:  the same, on the host that runs the guest
:  manual confirmations and power devices are trusted
|  remote libvirt, other drivers
:  libvirt's domain state
:  remote QEMU needs libvirt 11.3
|  ovirt, rhevm
:  the engine's status
:  see *fenced-manager*(8)
|  delegate
:  the fence agent's status
:  see *fenced-delegate*(8)

A QEMU whose storage hangs can take long to exit, and a fence waits for it. If libvirt no longer lists that process, the host
cannot tell which domain it belongs to. Until the process has exited, the host therefore confirms no domain as absent, and fences
that need its confirmation wait or fail. To find the process, request the _status_ of a domain that is stopped on that host, and
read the journal there.

A fence also sets aside the domain's managed save image, so that the guest cannot resume; see *fenced-gate*(8). With a
remote libvirt or a driver other than QEMU, it deletes the image.

## On a single host

[[ *Target of an* off *request*
:< *Result*
|  running or paused
:  Success, once its QEMU process has exited.
|  migrating to this host
:  The same, once the migration has completed.
|  migrating to another host
:  The same, after aborting the migration. If it is too late to abort, failure.
|  not running, with local disks
:  Success, since it cannot run elsewhere. But see "Copies on independent hosts".
|  not running, with shared disks
:  Failure, unless it was fenced, every reply about that was lost, and the last was due within 30 seconds. Or _OnlyHost=_ or
   _EndedHereSec=_ of *fence-virt.conf*(5) applies.
|  migrated to another host
:  Failure, until it is started here again.
|  unknown
:  Failure.

*A guest with shared disks that powers itself off therefore blocks its cluster.* _status_ and _on_ fail for it too.
*fence-virtctl* warns of such guests beforehand. After our own kill, a single host starts such a guest only while a request waits for that; see
*fenced-gate*(8).

Once a migration has sent all memory, it is too late to abort it. If libvirt then resumes the guest here, the destination may be running
it too. A request destroys the local instance, but fails. Check that the destination does not run the guest, and then start it here with
_virsh start_.

## Local and shared disks

Only a guest's _own disks_ count: the disk that it boots from, and its writable disks without _<shareable/>_. A further shareable
disk, as for SBD or GFS2, does not count, wherever it is. Neither do CD-ROMs, or a folder of the host that is not the guest's
root file system. The boot disk is the first hard disk or passed-through device in the boot order, or the one in _root=_ of a direct
kernel boot.

A backing file counts if the stored definition names it in _<backingStore>_, as libvirt does after an external snapshot of a running
guest. The template of a linked clone is usually not named there. If it is, remove that element with *virsh edit*.

A guest has local disks if it writes to a disk of its own, and all its own disks are local. While it runs, that must hold for
both its live and its stored definition. These are local:

- images on a local file system, such as ext4, xfs or btrfs, in any directory. Symbolic links and bind mounts are followed.
- images and volumes on ZFS, if every device that udev knows as a member of any pool is local
- the writable root folder of a container, on a local file system
- SATA, NVMe and USB disks of the host, and their partitions and logical volumes
- partitions and logical volumes on the disks of the host's root file system, also behind a RAID controller, SAS or virtio
- a disk other than the boot disk that is absent, if its path is on a local file system, or is that of a USB disk in _/dev/disk/by-id_ or _by-path_

Everything else is shared, and a failed request names the disk and the cause:

- network storage: NFS, iSCSI, Ceph, DRBD, a SAN, and any FUSE file system
- an image below an active autofs mount point, unless a local file system is mounted there
- other disks behind a RAID controller, SAS or virtio, unless the host has mounted their file system
- a boot disk with _<shareable/>_, a passed-through boot or SCSI device, and any other disk that does not exist
- an image below the mount point of network storage that is not mounted, if _/etc/fstab_, a mount unit of systemd or a
  pool of libvirt lists it. Mount it, or remove the entry if it is obsolete.
- an image below a directory that this host exports for writing, in _/etc/exports_, _/etc/exports.d_ or _/var/lib/nfs/etab_. That holds while
  the NFS server is stopped, too. With _crossmnt_ or _fsid=0_, it includes the file systems that are mounted below the directory. An export does not
  count if all its clients are loopback addresses, or IPv4 addresses in an active NAT or isolated network of this host's libvirt.
- an image below a directory in _shared\_filesystems_ of _/etc/libvirt/qemu.conf_

If no other host runs such a guest, set _OnlyHost=yes_. fence-virt does not detect that this host shares a disk in another way, as through
Samba, NFS-Ganesha or an iSCSI target, nor an export that a cluster manager has withdrawn. List such a directory in _shared\_filesystems_, or
mark the boot disk as _<shareable/>_. If a script or a cluster manager mounts shared storage over old images, list it in _/etc/fstab_ with
_noauto,\_netdev_.

The maps of autofs, such as _/etc/auto.master_, are not read. While the automounter is stopped, an old image in the local directory below
its mount point therefore counts as local. Delete such images, or list the mount point in _/etc/fstab_ in the same way.

## Copies on independent hosts

A guest with local disks can still be copied to another host. For example, web2 was copied from kvm1 to kvm2, and kvm1 still has the old
definition and image. kvm1 must not report web2 as off, nor start that copy, because both copies would write to the cluster's shareable disk.

_AllowAbsent=_ in the group tells kvm1 that there is such a second host. For a stopped member that is listed there, a further shareable disk
therefore counts as shared, unless it is local too. *fence-virtctl add* and the status warn of the stopped member; undefine the old copy.

There is one exception: if libvirt's hook has seen the guest stop on this host within the last two minutes, the guest has run here last and
counts as off. The same goes while libvirt has not cleaned up after it. So its cluster can fence it after a crash; undefine the old copy
before you start the new one. A host restarts such a guest only while a request waits for that. Without _AllowAbsent=_, or without a shareable disk, a host cannot tell an old copy from
a stopped guest.

## On connected hosts

A host forwards a request to the _peer_ that runs the domain, and that peer checks its own groups too. If several hosts have a
domain of the requested name, the running one is the target. If two different domains of that name run, the request fails. If one
domain runs on two hosts, _off_ and _reboot_ wait ten seconds for a migration to end, and then destroy it without a restart.

A domain that is not running counts as off once every host has either reported that or is down. If the domain has local
disks, the reply of its host suffices, unless another host was last known to have the same name or UUID.

A domain that was undefined or renamed on all hosts does not count as off, since it may run under another name. Neither does a domain that
may have migrated to a host outside the cluster; see *fence-virt-hook*(8).

A transient domain disappears from libvirt when it stops. It counts as off from then on, and _list_ shows it until another domain takes
its name.

If a host is unresponsive, the domains that it was last seen running may still run there. _list_ shows them as on, and
destroying an instance on another host does not fence them.

_on_ starts a domain on the host where it last ran. The other hosts first take the domain's _start lock_, so that they refuse to
start it themselves; see *fenced-gate*(8). For a domain with shared disks, _on_ fails while a host is down.

The restart of a _reboot_ needs the start lock too. So if a host that may have the domain is unresponsive, the guest stays off until
that host answers or is down. If only one host has the domain and its disks, that host restarts it without the lock.

## Images on a shared file system

libvirt gives a writable image to QEMU's user when the domain starts, and to root when it cleans up after the domain. The reply to a
fence can come before that; see QUIET DOMAINS in *fenced-change*(8). If the guest has been started on another host by then, that
instance can no longer open the image, and NFS refuses its writes. Extended attributes do not help: libvirt disregards the
reference count that another host has stored there.

With _<seclabel model='dac' relabel='no'/>_ in the _<source>_ of a disk, libvirt changes the owner of neither the image nor its backing
files; see "Labelling images on NFS" in _shared-storage.md_. *fence-virtctl doctor* warns of members
that lack the label, and prints the commands for those that are shut off. It covers disk images on NFS, SMB, CephFS, GFS2, OCFS2,
GPFS, Lustre, BeeGFS, 9p and FUSE file systems. It does not warn with _OnlyHost=yes_, with _dynamic_ownership = 0_ in _qemu.conf_,
or if the server squashes root.

# UNITS

The names below have the prefix _fence-virt-_. Only the units of the first four rows are enabled by the administrator, or by
*add* and *connect*; the others start as needed. _fence-virt.target_ stops or restarts the services together.

[[ *Unit*
:[ *Manual*
:< *Purpose*
|  listen@TRANSPORT.socket
:  *fenced-listen*(8)
:  listener
|  cluster.socket
:  *fenced-cluster*(8)
:  relay over corosync
|  amqp.socket
:  *fenced-amqp*(8)
:  relay over AMQP
|  metrics.timer
:  *fence-virt-metrics*(8)
:  Prometheus metrics
|  exec
:  *fenced-exec*(8)
:  executor and workers
|  keygen
:  *fence-virt-keygen*(8)
:  default key
|  callback
:  *fenced-callback*(8)
:  multicast callbacks
|  vm@, dial@, arm, hook-watch
:  *fence-virt-hook*(8)
:  per-domain channels, hook state
|  reattach
:  *fence-virt-channels*(5)
:  attaches channels again
|  verdict@
:  *fence-virtctl*(8)
:  examines this host for its peers
|  change@, restore-limit
:  *fenced-change*(8)
:  changes in libvirt
|  manager@
:  *fenced-manager*(8)
:  oVirt backend
|  delegate@
:  *fenced-delegate*(8)
:  fence agent backend
|  nodes
:  *fenced-cluster*(8)
:  watches corosync's files
|  outage, pacemaker@
:  *fenced-outage*(8)
:  Pacemaker's host fences
|  power@
:  *fenced-power*(8)
:  power devices
|  gate, start, leave, seen
:  *fenced-gate*(8)
:  starts, the start gate, saved images

# FILES

_/etc/fence-virt_
	Settings, groups and keys.

_/var/lib/fence-virt_, _/var/lib/fence-virt-hook_
	The last valid configuration, the states of hosts, migration markers, fence times and held starts.

_/var/lib/fence-virt-accepted_
	The last valid copies of _channels.conf_ and of the files with passwords. A copy is removed at the next reload after its original.

_/var/lib/fence-virtctl_
	The proofs of real tests, the printed maps of UUIDs, and the list of revoked keys.

_/run/fence-virt_
	The sockets of channels, and those between the services.

# SEE ALSO

*fence_virt*(8), *fence-virtctl*(8), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-channels*(5),
*fence-virt-keys*(5), *fence-virt-journal*(7), *fence-virt-security*(7), *fence-virt-selinux*(7), *org.fencevirt1*(5)
