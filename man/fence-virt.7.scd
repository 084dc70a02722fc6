fence-virt(7)

# NAME

fence-virt - fencing for clusters of virtual machines

# DESCRIPTION

A cluster must *fence* a failed node, that is, make certain that it is powered off, before recovering its resources
elsewhere. A virtual machine (a _guest_; a _domain_ in libvirt) needs its host for this.

In the guests, Pacemaker runs the _agent_, *fence_virt*(8). Its request reaches a _listener_ on the host over a
_transport_: a channel (called _serial_ in unit names and in the status), vsock, TCP or multicast. The _executor_
authenticates the requester and checks the _groups_, which say who may fence whom. A _backend_, usually libvirt, then
destroys the domain.

# SETUP

Let the domains web1 and web2, which are the cluster nodes node1 and node2, fence each other:

```
fence-virtctl add web web1=node1 web2=node2
```

If they run on several hosts, connect these first:

```
fence-virtctl connect kvm1 kvm2
fence-virtctl add web web1=node1 web2=node2 --all-hosts
```

Then install the agent in the guests, and create the fence device with the command that *add* prints. *fence-virtctl*(8)
shows whether each guest can be fenced.

The guides in _/usr/share/doc/fence-virt-host/docs_ cover keys, power devices, host loss, backup and the migration from
fence_virtd.

# GUARANTEES

*No success without proof*
	_off_ and _reboot_ succeed only if the guest is confirmed off; "not found", "unreachable" and timeouts are failures.
	The proof depends on the backend, see WHAT FENCED MEANS.

*A hung guest can be fenced*
	A stuck backup, snapshot or QEMU does not hold up the kill, nor a slow start the reply.

*A lost host needs evidence*
	Its guests count as off once its power device says "off", Pacemaker has powered it off, or a person confirms that.
	Until then, requests for them wait and fail, and their resources stay down. See ASSUMPTIONS in *fenced-gate*(8).

*No connected host is powered off*
	A power-off needs *--may-power-off*, a request that waits for the host, and a host that answers neither its peers
	nor a probe. In a split, one host survives: the one with quorum and a carrier, if only one has them. See RISKS in *fenced-power*(8).

*No late fence*
	A request that has not started when its requester gives up is cancelled; on another host, within one second. An
	oVirt engine or another platform may still execute what was already submitted.

*No half-finished operation*
	A started operation is completed and recorded even if the services are killed. With an engine or a fence agent, that
	may take until the next request, which must come within five minutes of the operation's deadline.

*One survivor*
	Of two guests that fence each other at once, one survives. The host must know which domains are asking, as it does
	on a channel, but not from a key alone. If they run on different hosts, these must be connected.

*No access by default*
	Only what a group allows is permitted, and every decision is logged. See *fence-virt-security*(7).

*No need for libvirt*
	A local QEMU that is not migrating, being saved or restored is fenced even if libvirtd or the storage hangs. See
	*fenced-change*(8).

*No head-of-line blocking*
	A hung guest, worker or libvirtd does not delay requests that do not depend on it.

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

A fence also sets aside the domain's managed save image, so that the guest cannot resume; see *fenced-gate*(8). With a
remote libvirt or a driver other than QEMU, it deletes the image. *Images created with* _virsh save FILE_ *and snapshots are not
touched.* Do not restore them after a fence: the guest would resume in its old state.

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
:  Success, since it cannot run elsewhere.
|  not running, with shared disks
:  Failure, unless it was fenced in the last 30 seconds and that reply was lost, or _OnlyHost=_ or _EndedHereSec=_ of
   *fence-virt.conf*(5) applies.
|  migrated to another host
:  Failure, until it is started here again.
|  unknown
:  Failure.

*A guest with shared disks that powers itself off therefore blocks its cluster.* _status_ and _on_ fail for it too.
*fence-virtctl* warns of such guests beforehand.

Only writable disks count. Image files on a local file system, such as ext4, xfs or btrfs (usually including
_/var/lib/libvirt/images_), and whole local disks are local. These are treated as shared:

- network storage: NFS, iSCSI, Ceph, DRBD, a SAN
- a domain without a writable disk
- images below _/home_ or _/tmp_, or in a directory that the user fence-virt cannot access

fence-virt does not detect that this host exports its images, for example by NFS. No other host may then run these guests.

## On connected hosts

A request is forwarded to the _peer_ that runs the domain, which checks its own groups too. Among domains of the same name,
the running one is the target; if two run, the request fails.

A domain that is not running counts as off once every host has reported so or is down. If only one host can access one of
its disks, that host's reply suffices, unless another was last known to have the name or UUID. A domain that was undefined
or renamed on all hosts is not off, since it may run under another name; a transient domain is off once it has stopped.
Nor is a domain off that may have migrated to a host outside the cluster; see *fence-virt-hook*(8).

A domain that an unresponsive host was last seen running may still run there: _list_ shows it as on, and destroying an
instance elsewhere does not fence it.

_on_ starts a domain where it last ran, once the other hosts have taken its _start lock_; see *fenced-gate*(8). It fails if a
host is down and the domain has shared disks. _reboot_ needs that lock too. While a host that may have the domain is
unresponsive, the restart is held.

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
:  start gate, held starts, saved images

# FILES

_/etc/fence-virt_
	Settings, groups and keys.

_/var/lib/fence-virt_, _/var/lib/fence-virt-hook_
	The last valid configuration, the states of hosts, migration markers, fence times and held starts.

_/run/fence-virt_
	The sockets of channels, and those between the services.

# SEE ALSO

*fence_virt*(8), *fence-virtctl*(8), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-channels*(5),
*fence-virt-keys*(5), *fence-virt-journal*(7), *fence-virt-security*(7), *fence-virt-selinux*(7), *org.fencevirt1*(5)
