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

The manual pages are the reference. To set up or run a site, begin with the quick start in _/usr/share/doc/fence-virt-host/README.md_, and
follow the guides in the folder _docs_ beside it:

[[ _concepts.md_, _planning.md_
:< the terms, and what to decide first
|  _setup.md_, _transports.md_
:  beyond the quick start: labs, fence devices, other transports
|  _several-hosts.md_, _amqp.md_, _sbd.md_
:  two or more hosts, and their power devices
|  _shared-storage.md_
:  labelling images, disk locking
|  _before-production.md_
:  drills: a node fails, a host is lost
|  _changes.md_
:  changing guests, keys and hosts
|  _monitoring.md_
:  status, history, Prometheus, Cockpit
|  _maintenance.md_
:  maintenance, upgrade, backup, removal
|  _runbook.md_
:  *when a host is lost, a fence fails or the status is not ready*
|  _migration.md_, _ansible.md_, _other-platforms.md_
:  fence_virtd, Ansible, oVirt and others
|  _platforms.md_, _building.md_, _performance.md_
:  what has been tested, building from source, measurements

# GUARANTEES

*No success without proof*
	_off_ and _reboot_ succeed only if the host has evidence that the guest is off, and that none of its writes can still reach a disk
	that another machine uses. "Not found", "unreachable" and timeouts are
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
	within one second. An oVirt engine or another platform may still execute what was already submitted to it or to its
	running fence agent. On a channel, the host cannot see that the distribution's agent has given up; see *fenced-listen*(8).

*No half-finished operation*
	The host completes and records an operation that has started, even if its services are killed. With an engine or a fence
	agent, it may do so only at the next request, which must come within five minutes of the operation's deadline.

*One survivor*
	If two guests fence each other at once, one of them survives. If they run on different hosts, these must be connected. Where the host
	cannot tell which domain is asking, as behind a router, the second request waits up to 0.9 seconds for the first kill. That is
	too short while libvirt hangs, so also give such a fence device _pcmk\_delay\_max=10s_. A node that has lost its network asks later, so that the
	other one survives; see *fence_virt*(8).

*No access by default*
	The host permits only what a group allows, and logs every decision. See *fence-virt-security*(7).

*No need for libvirt*
	The host can fence a local QEMU even if libvirtd or its clean-up hangs, unless the guest may be migrating, being saved or
	restored. See QUIET DOMAINS in *fenced-change*(8). If a disk of the guest hangs, see "Pending writes" below.

*No head-of-line blocking*
	A hung guest, worker, libvirtd or host does not delay requests that do not depend on it. On a channel, that needs
	fence-virt's own agent.

# REMAINING RISKS

A host reports a guest as off only on evidence, but some actions of an administrator make that evidence wrong. A guest that still runs is
then reported as off, so its cluster starts the same work on another node. Or a guest runs twice. Either can destroy data on shared disks.
If a guest runs twice, follow "A guest runs twice" in _runbook.md_.

Each heading below says what you must not do. The list is not complete: rare coincidences of several faults can have the same results, and you cannot
prevent all of them. The known ones are in _docs/internals/risks.md_ of the source tree. For attackers, see *fence-virt-security*(7).

In the examples, the guest web2 is the cluster node node2, web is its group, and kvm1 and kvm2 are hosts. Hosts are _connected_ if fence-virt on each
talks to the others, as after *fence-virtctl connect*. The _hook_ is fence-virt's libvirt hook; *fence-virtctl doctor* says if it is not active.

## Do not run a guest on a host that the others cannot ask

*Unknown host*
	Suppose that web2 is stopped on kvm1, and runs on kvm2, which is not connected. kvm1 normally refuses to report web2 as off, because the
	guest's disks are shared. But unless kvm1 has seen web2 run (see "Which domain is the node"), it does report web2 as off:

	- if you have set _OnlyHost=_, _EndedHereSec=_ or _UnknownIsOff=_, which tell kvm1 to trust its own view;
	- if the disks look local to kvm1, although they were copied to kvm2, or are shared in a way that kvm1 does not detect, such as Samba.

	Connected hosts can make the same mistake after web2 has migrated to a host that is not connected.

	Connect all hosts that can run a guest, instead of using those settings. If you have copied a guest's disks to another host, undefine the old copy.

*Unreachable host*
	While kvm1 cannot reach kvm2, kvm1 relies on the last list of the domains on kvm2. If you define or start web2 on kvm2 in that time, or give another
	domain there the name or UUID of web2, kvm1 can report web2 as off, or start a second instance.

	Define, rename or start guests on kvm2 only while *fence-virtctl host* on kvm1 lists kvm2 as _up_. Enable disk locking; see _shared-storage.md_.

## Do not rely on a name or a device that you have not tested

*Wrong guest*
	If _Nodes=_ or _pcmk\_host\_map_ gives node2 the domain web3, a fence of node2 kills web3 and succeeds while node2 runs on. The host usually notices
	a wrong name. It can miss one with the distribution's agent, a device without a monitor, or nodes that cannot see each other's MAC addresses; see "Which domain is the node".

	Move the resources off the guest, and run *fence-virtctl test web --real web2* on its host. The test prints a fence command; run that on another node, and
	watch that node2 itself reboots. Do that for each guest, and again after each change of a name.

*Wrong power device*
	A host counts as off when its BMC or PDU says so. If that answer is about another machine, the wrong machine can lose power, and running guests are reported as off.
	That happens if the PDU was recabled, if _/etc/fence-virt/system-uuid_ has the UUID of another machine, or if two systems of one Redfish service have the same UUID. A PDU also
	misleads if the host has a second power supply that the PDU does not switch, and no BMC answers.

	At the set-up and after each such change to kvm2, move its guests away, and run *fence-virtctl host kvm2 power --test-by-power-off* on kvm1. That cuts the
	power of kvm2. The test also says if the device is so slow that you must raise _TurnSec=_; otherwise both hosts can lose power in a split.
	See RISKS in *fenced-power*(8).

*Wrong report*
	If a remote libvirt, an oVirt engine, a fence agent or a power device wrongly says "off", the host reports a running guest as off. The agent in the guest must
	likewise believe the host, and on a network an attacker can forge a reply in the old protocol of *fence_xvm*.

	Test a fence agent before you add it to _PowerAgents=_ or _TrustOff=_. Against forged replies, use
	this project's agent in the guests instead of the distribution's, with virtio channels or with a key from *fence-virtctl key new --fx2*.

## Do not let a host run guests while it counts as down

*Early confirmation*
	*fence-virtctl host kvm2 confirm-off* tells the other hosts that kvm2 has no power, and they believe you. If kvm2 still runs, or wakes
	from hibernation, its guests have been reported as off wrongly. The same happens if you stop Pacemaker on
	kvm2 while a fence of kvm2 by sbd is pending, because the watchdog then does not reset kvm2.

	Prefer *fence-virtctl host kvm2 power-off*, which gets the evidence from a power device. Confirm only a host that you have seen without power. Disable hibernation, and let a pending fence by sbd finish.

*Returning host*
	While kvm2 is down, the other hosts report its guests as off. After a boot, the _start gate_ of kvm2 therefore refuses to start
	those guests until the other hosts know that kvm2 is back. That protection is missing if you have overridden or disabled the gate, if
	the hook is missing, or if kvm2 has lost _/var/lib/fence-virt_. It is also missing on a host that you have removed from the connected hosts, or listed in
	_VotingOnly=_. Such a host can start guests that count as off, or that run elsewhere.

	Override the gate only as "Overriding the gate" in _runbook.md_ says. Connect a reinstalled or removed host to the others before you define
	or start their guests on it. Run no guests on a host in _VotingOnly=_.

## Do not start a guest before its fence is over

Do not start or restore a guest while it is being fenced, or the fence can succeed although the guest can resume afterwards.
Before you start a fenced guest on another host, follow "Starting it on another host" in _runbook.md_, which avoids the three risks below.
As a further protection, follow "Enabling disk locking" in _shared-storage.md_. libvirt then refuses a second start.

*Concurrent start*
	After a _reboot_ request has killed web2, kvm1 restarts the guest. If you start web2 on kvm2 at that moment, the guest runs twice. Connected hosts
	refuse the second start, but can miss it if libvirt delays one of the starts.

	If kvm1 is not connected to kvm2, kvm1 cannot see a start there at all. Starting web2 on kvm2 is then also unsafe while a fence waits
	for a QEMU that hangs on its storage, and just after an _off_, when an _on_ request can still start web2 on kvm1.

*Lost reply*
	If kvm1 has killed web2, but its reply has not reached the agent, the agent asks again. For 30 seconds, kvm1 answers "off"
	because of that kill. If you have started web2 in the meantime on kvm2, which is not connected, that answer is wrong.

*Held start*
	If a restart or an autostart cannot be made at once, the host makes it later. *fence-virtctl gate* lists these _held
	starts_. The host forgets a held start when you start the guest yourself. But the host can miss your start, for example if the hook is not active, and it can miss
	that you have moved the guest's disks to shared storage. The held start then makes a second instance, or starts a guest that you have stopped.

	Before you start, move or edit a guest whose start is held, run *fence-virtctl gate cancel web2* on the host that holds it. Keep the hook active.
	Do not kill _fence-virt-start.service_ during a start, since libvirt can then start the guest even after an _off_ has succeeded.

## Do not resume memory from before a fence

A fenced guest must boot. With memory from before the fence, the guest would still hold locks that its cluster has given to another node.

*A revert to a snapshot without memory is safe* for fencing, because the guest boots afterwards. Take such a snapshot while the guest is shut off, and after
the guest has got its channel, since a revert also brings back the domain's definition. A revert just after a _reboot_ request normally cancels
the restart, so start the guest yourself.

*A revert to a snapshot with memory is not safe*, because the guest may have been fenced since the snapshot was taken. fence-virt does not refuse such a revert.

*Old memory*
	fence-virt refuses to resume a managed save image from before a fence, and refuses *virsh restore* until the guest has run again.
	Besides a snapshot, it does not refuse:

	- an image that you resume on purpose with *fence-virtctl gate resume*;
	- an image of *virsh save*, if the guest has run since the fence. The restart of a _reboot_ counts;
	- *virsh restore* on a host that is not connected, or that has lost contact with the host of the fence, as while its fence-virt is stopped;
	- a restore that is delayed past the fence by a script that runs after the hook. The status warns of such a script;
	- an image that seems newer than the fence, because the time of the file or the clock is wrong;
	- an image on a host that has no record of the fence, as after a crash just then.

	After a fence, never resume the guest from saved memory. Copy images with their times, and keep the clock right.

*Unknown image*
	Suppose that kvm2 has a managed save image of web2, and web2 is started and then fenced on kvm1. A connected kvm2 sets the image aside, so that web2 boots.
	If kvm2 is not connected, or has not reported the image yet, web2 can later resume there with memory from before the fence.

	Run *virsh managedsave-remove* on the old host before you boot a saved guest on another. That discards its memory, like a power cut.

## Do not use storage that the domain's definition does not show

*Other disks*
	For a stopped guest, only its stored definition shows which disks it has. If web2 last ran with a further shared disk, from
	*virsh create* or a hot plug, web2 may seem to have only local disks. The host then reports web2 as off without asking whether another host runs it.

	Store each change of the disks in the definition. For a hot plug, use *--live --config*.

*Local overlay*
	A local qcow2 overlay can have a backing file on shared storage, from which another host could run the guest. The stored definition does not name that
	file for a transient guest, or for an overlay from *qemu-img* or from
	a snapshot of the stopped guest. The stopped guest is then reported as off, although another host may run it.

	If another host can run the guest, put the overlay on the shared storage too.

*Other process*
	A fence ends QEMU, and the helpers that libvirt has started for the guest, such as virtiofsd. A daemon that you have started yourself, such as the
	server of a vhost-user disk or of an NBD disk on a UNIX socket, can still finish the guest's writes after the fence.

	Let libvirt start such daemons. Keep the hook active, so that a fence also finds a helper that libvirt has failed to end.

*Write out of sight*
	A fence waits for the guest's writes, but only on the disks that libvirt knows. It does not wait for a disk in _<qemu:commandline>_, nor for one that is passed
	as a descriptor under another path. The host can also miss a disk of a crashed guest if the hook is not active, and a stopped server that the disk names by
	an outdated address. And the host sees a write only until it has left the kernel. A storage server or FUSE daemon that executes
	the write much later can overwrite what the cluster has written since.

	Define all disks in libvirt, name a network disk's server by its present address, and keep the hook active. On a LUN, add storage fencing such as *fence_scsi*(8) as a second level.

## Do not lose track of a migration

The source host of a migration records that the guest has left. Without that record, the source can report the guest as off while the destination runs it.

*Interrupted migration*
	The record can be missing if the migration is interrupted near its end, as by a restart of libvirtd.
	The record is also lost if such a failure has left the guest on both hosts, and you resume, save or stop the instance on the source.

	After a failed migration, look at *virsh list* on both hosts. If both have the guest, even paused, follow "A guest runs twice" in _runbook.md_.
	If only the destination runs the guest, and the hosts are not connected, undefine the guest on the source.

*Hidden migration*
	The record is kept in _/run_, in the guest's log in _/var/log/libvirt/qemu_, and in the hook's files in _/var/lib_. Losing one of the three is harmless. Two can be lost
	through full file systems, a log that was emptied or rotated twice, or a renamed domain.

	Monitor the free space in _/run_ and _/var_. Run *fence-virtctl doctor* after each change to libvirt's hooks.

## Do not trust an "off" that follows a reboot on a platform

These risks apply only to hosts that fence through an oVirt engine or a fence agent.

*Restart through another host*
	Such hosts do not know of each other's restarts. Suppose that a _reboot_ through kvm1 has stopped web2, and
	an _off_ through kvm2 succeeds before the restart. kvm1 then starts web2 in spite of the _off_, normally at once, but after a failure up to ten minutes later.

	After a _reboot_, even one that has failed, send an _off_ to the same host.

*Slow start on a platform*
	A platform can still execute a start that seems to have failed, and so start the guest after an _off_ has succeeded.

	After an _off_ that follows a failed restart, check on the platform that no start of the guest is in progress.

## Do not count on the restart alone

*Lost restart*
	A _reboot_ can leave the guest off, for example if the host is reset just after the fence. That destroys no data, but the cluster lacks a node.

	Give each guest autostart on one host, unless something else starts it after a boot. If several hosts can run the guest, connect them first,
	so that autostart does not make a second instance. Keep the hook active, and use libvirt 11.3 or later, since older versions can kill the new QEMU by mistake.

	If an engine or another platform refuses the start for a minute, the reboot has the result _off-start-failed_ in
	*fence-virtctl history*. Remove the cause, and start the guest on the platform.

# WHAT FENCED MEANS

[[ *Backend*
:< *Proof*
:< *Limit*
|  libvirt with local QEMU
:  the kernel reports the exit of QEMU, and the end of its writes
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

A fence also sets aside the domain's managed save image, so that the guest cannot resume; see *fenced-gate*(8). With a
remote libvirt or a driver other than QEMU, it deletes the image.

## Pending writes

If the path to a disk fails, a write of the guest can wait in the host for hours, and arrive when the path returns. It would then overwrite what the
cluster has written since. So a guest is off only once the writes have ended to each disk that is shared (see below) or _<shareable/>_. That
also holds for a guest that has crashed, or was stopped with *virsh*. Other local disks need no more than the exit.

[[ *Disk*
:< *Evidence after the exit of QEMU*
:< *While the path is down*
|  NBD, iSCSI, Ceph or another _type='network'_
:  the guest's connections are closed, and have no data left
:  succeeds; the host aborts such connections
|  the guest's own boot image on NFS 4
:  none; QEMU's lock outlasts its writes
:  succeeds, but see below
|  any other image, or a shared folder, on NFS, SMB or CephFS
:  the client has completed the writes, and the server answers
:  waits
|  block device
:  it has no dirty pages
:  waits if a write is pending
|  image on a FUSE or cluster file system
:  none; the exit waits for its writes
:  waits if a write is pending
|  the last two with _io='io\_uring'_, or with _io='native'_ and asynchronous teardown
:  the storage answers, and has no request of the guest in flight
:  waits

A fence that waits has killed the guest. The request fails at its deadline, and the reason names the disk. _status_ fails too, and _on_ does not
start the guest. *Restore the path, or switch the host off.* The fence then ends by itself, and the next request succeeds. A _reboot_
that has killed the guest still restarts it.

A QEMU with an image on a file server, even a CD-ROM, cannot exit while that server is away. It counts as exited once none of its threads can run
again. libvirt can restart the guest only when the server is back.

The boot image on NFS 4 protects itself. Another QEMU cannot open it while the host's lease lasts, and afterwards the server refuses the host's
writes. That needs a disk without _<shareable/>_, a _hard_ mount without _local\_lock=_, and the default of _nfs.recover\_lost\_locks_. It does *not*
hold for _cache='none'_ or _directsync_ with _io='threads'_, which is the default of _io=_. The exit then drops the lock while the write is pending, and
the client sends the write again without it. Such a fence waits, so use _io='native'_ with those cache modes. Do not copy a backup over the image while
the old host is cut off, since *cp* ignores the lock.

A server of a network disk that is reachable, but has stalled, may hold a write. The fence then waits until the server serves a new connection, and
the reason says that it needs a restart. A server that has no room for another client looks the same. If the host has aborted a connection while the path
was down, it has the server drop that connection when the path returns. If that takes more than an hour, or the host boots meanwhile, a server for one
client stays occupied until you restart it. That is the default of *qemu-nbd*.

Other guests and programs do not delay a fence, and their open connections are never aborted. The host tells a guest's connections by its cgroup, and its
requests by QEMU's lock. Where it cannot, the fence waits for more:

- Any connection to the server's port counts if the guest has no cgroup of its own, uses nbdkit, or has gained a vCPU or I/O thread since its start. So it does
  for a stopped guest on a host without the hook. While the path is down, the fence then waits for the pending writes of other guests.
- A connection of another program counts for up to a minute if that program has closed it, and the disk's server has not.
- For CephFS, all connections of the kernel to the ports 5000 to 32767 count, which includes those of DRBD. The OSDs must have such ports.
- For a shared folder, the dirty pages of its whole file system count, and those of each file server that is mounted below the folder.
- With io_uring or asynchronous teardown, the fence waits for a pause in all writes to a device if QEMU has no mount namespace, or if another host or a
  program has the same image locked.

Once a server has acknowledged a write, it is trusted not to execute that after a later one. The OSDs of Ceph and the bricks of GlusterFS are not
asked whether they have stalled.

A QEMU can also hang in the kernel for another reason, and a fence waits for it. If libvirt no longer lists that process, the host
cannot tell which domain it belongs to. Until the process has exited, the host therefore confirms no domain as absent, and fences
that need its confirmation wait or fail. To find the process, request the _status_ of a domain that is stopped on that host, and
read the journal there.

_shared-storage.md_ says which kinds of storage have been tested.

## Which domain is the node

A cluster asks to fence a node, and the host destroys a domain. Two _witnesses_ check that they are the same:

- At each _monitor_, our agent tells the host its own node name, and the other nodes that its corosync hears, with the MAC addresses to which corosync
  sends on its first link. The host knows which running domain, here or on a connected host, has such an address.
- A host without peers looks for the MAC addresses of a stopped member in the forwarding table of its Linux bridge. All of them must be in use, since
  nodes may share the address of a service. It does so for each request, for *fence-virtctl status*, and after a _monitor_ of any agent.

Neither sends a probe, so a switch that answers ARP for a dead guest, or another machine with its IP address, does not block its fence.

While a witness contradicts the configuration, _off_, _reboot_, _on_ and _status_ fail for that domain, the device's _monitor_ fails, and
*fence-virtctl* prints the cure. If independent hosts share a multicast address, another one may answer the monitor, so watch the status of each.

[[ *Seen*
:< *Usual cause*
:< *The objection ends when*
|  node2 is another domain than _Nodes=_ says
:  exchanged, misspelt or short names; a clone has replaced the domain
:  the pair is corrected, a monitor shows that it is right, or either domain is undefined
|  node2 is in the cluster, or the MAC addresses of web2 are in use, after web2 has stopped
:  web2 was copied to a host that is not connected
:  web2 runs here or on a connected host, or is undefined

A frame counts from two seconds after the stop. A member of corosync counts only later: after about 11 seconds with a token timeout of 3 seconds, and
after a minute with 30. If a guest is paused while another node crashes, a monitor in its first two seconds after the pause can still count that node as heard. Its fence is then refused until you start it, or dismiss the objection.

A witness's objection outlasts the failure of the node and a reboot of the host, and connected hosts share it. An objection only makes requests fail, and never changes _Nodes=_.
The host accepts an agent's report only about domains that this agent may fence. If an objection is wrong, discard it with *fence-virtctl dismiss*.

The host does not know a device's _pcmk\_host\_map_. So a wrong map fails only at the fence: if _Nodes=_ gives the node to another member, or if a
monitor of the last ten minutes has shown the domain to be another node. For that, our agent must have named the node; see *fence_virt*(8).

If no witness objects, a fence proceeds, so the witnesses do not replace a real test. They do not see:

- a node that was already down or cut off at each monitor, or that is not in the node list, such as a Pacemaker Remote node;
- which domain another node is, if that is behind a router or proxy ARP, or has a MAC address that libvirt does not know, as that of a bridge inside the
  guest, or of a ninth interface. The agent still reports that the node is alive;
- a clone with several interfaces that is no member, while its original runs, since it may be a router. The status warns if both have as many. Once the original
  has stopped, such a domain counts as the node, even if it is a router in front of a copy; dismiss the objection then;
- with corosync 2, or the agent of 0.9.0: any node but the one that runs the monitor;
- with our agent: a copy or clone that has not joined the cluster, or a copy of a domain that has a managed save image;
- a copy that runs while the old domain runs too;
- with the distribution's agent: anything that the bridge does not see;
- on the bridge: NAT, routed networks, Open vSwitch, macvtap, a VLAN other than the bridge's default, and a copy on this host, with a new MAC address, or with an
  interface that the bridge does not hear;
- a map that names a stopped domain for a node that has no pair in _Nodes=_.

## Nodes that are no members

The report also has the cluster's list of nodes, and says whether it has _stonith-enabled=false_. That fails no monitor and no request, but the status
tells of it from then until a monitor shows otherwise:

[[ *A node that the requester cannot fence*
:< *The status*
|  has the MAC address of a domain here or on a connected host
:  says _Ready, but_, and prints the *add*. It fails once a fence of that node was denied
|  has another MAC address, or its domain is in _Never=_
:  stays _Ready_, and counts it as left to another fence device
|  has never been heard, or is behind a router
:  warns. It fails once a fence of that node was denied

For a device with a _pcmk\_host\_map_, only the first row applies. To keep Pacemaker from asking for a node that another device serves, give ours a _pcmk\_host\_list_
and _pcmk\_host\_check=static-list_.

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
:  Failure, since another host may run it. For the exceptions, see below.
|  migrated to another host
:  Failure, until it is started here again.
|  unknown
:  Failure.

*A guest with shared disks that powers itself off therefore blocks its cluster.* _status_ and _on_ fail for it too.
*fence-virtctl* warns of such guests beforehand. The fence of a stopped guest with shared disks succeeds in these cases:

- _OnlyHost=_ or _EndedHereSec=_ of *fence-virt.conf*(5) tells the host that the guest runs nowhere else.
- The agent has missed the reply to a kill, and asks again; see "Lost reply" under REMAINING RISKS.

If a single host without _OnlyHost=yes_ has killed a guest with shared disks, it restarts the guest only before it replies; see *fenced-gate*(8).

A fence can also fail although it has killed the guest, as after a migration that could not be aborted. Whenever the fence of a stopped guest keeps failing
because another host may run it, check that no other host does, and start the guest here with *virsh start*. The next fence then succeeds.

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
- a device-mapper volume whose table was wiped, even if it is still mounted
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

Before you copy a guest, list it in _AllowAbsent=_ of its group on both hosts. That tells each host that there is another. While the guest is stopped,
kvm1 then neither reports it as off nor starts it, provided that it has a _<shareable/>_ disk that another host can reach. Without _AllowAbsent=_, or
without such a disk, a host can tell an old copy from a stopped guest only by a witness; see "Which domain is the node".

*fence-virtctl add* and the status warn of a stopped member of _AllowAbsent=_. If the guest has moved to another host, undefine the copy on
this one. Otherwise start it with *virsh start*. If a _reboot_ has killed a running member of _AllowAbsent=_, the host tries to restart it before it replies.
If it cannot, the guest stays off, and the status warns.

In one case kvm1 does report the stopped guest as off, so that a cluster can fence a guest that has just crashed. For two minutes after web2 has stopped on kvm1, kvm1 assumes
that web2 runs nowhere else, and reports web2 as off. That is wrong if you have started the copy meanwhile and no witness has seen it, so undefine the old copy before you start the new one.
The exception needs libvirt's hook to have seen the stop, or libvirt to be still cleaning up after it; a save does not count.

## On connected hosts

A host forwards a request to the _peer_ that runs the domain, and that peer checks its own groups too. If several hosts have a
domain of the requested name, the running one is the target. If two different domains of that name run, the request fails. If one
domain runs on two hosts, _off_ and _reboot_ wait ten seconds for a migration to end, and then destroy it without a restart.

A domain that is not running counts as off once every host has either reported that or is down. If the domain has local
disks, the reply of its host suffices, unless another host was last known to have the same name or UUID.

A name means the domain that has it now, however often you rebuild, rename or restore the guest. Only a guest that has left its name by
*virsh migrate --dname* is still meant by it, until it stops. So is one that you have moved by hand to another host and name, if this host has not
seen it stop two seconds or more before it started there.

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
fence can come before that; see QUIET DOMAINS in *fenced-change*(8). An instance on another host could then no longer open the image, and NFS
would refuse its writes.

So if the clean-up takes longer than half a second, connected hosts refuse to start the guest until it has ended. Repair or restart libvirt on the guest's old
host, or switch that host off. The old host does not enter maintenance meanwhile. If the refusal outlasts a restart of libvirt and its scripts,
run *rm /run/fence-virt-helpers/relabelled/*_UUID_ there, with the domain's UUID.

This protection needs connected hosts, so do not stop corosync or fence-virt on the old host meanwhile. It does not cover an image on a local file system that the old host exports.

A label on the disk avoids all this, and *fence-virtctl doctor* warns of members that lack it; see "Labelling images on NFS" in _shared-storage.md_.
The warning covers disk images on NFS, SMB, CephFS, GFS2, OCFS2, GPFS, Lustre, BeeGFS, 9p and FUSE file systems. There is no warning with _OnlyHost=yes_,
with _dynamic_ownership = 0_ in _qemu.conf_, or if the server squashes root.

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
	The last valid configuration, what the witnesses have seen, the states of hosts, migration markers, fence times and held starts.

_/var/lib/fence-virt-accepted_
	The last valid copies of _channels.conf_ and of the files with passwords. A copy is removed at the next reload after its original.

_/var/lib/fence-virtctl_
	The proofs of real tests, the printed maps of UUIDs, and the list of revoked keys.

_/run/fence-virt_
	The sockets of channels, and those between the services.

# SEE ALSO

*fence_virt*(8), *fence-virtctl*(8), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-channels*(5),
*fence-virt-keys*(5), *fence-virt-journal*(7), *fence-virt-security*(7), *fence-virt-selinux*(7), *org.fencevirt1*(5)
