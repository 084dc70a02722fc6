fence-virt(7)

# NAME

fence-virt - fencing for clusters of virtual machines

# DESCRIPTION

A cluster must *fence* a failed node, that is, make certain that it is powered off, before recovering its resources
elsewhere. A virtual machine (a _guest_; a _domain_ in libvirt) needs its host for this.

In the guests, Pacemaker runs the agent *fence_virt*(8). The host authorizes the request, destroys the target domain,
verifies that it has terminated, and only then reports success.

# ARCHITECTURE

```
guest       transport  host
fence_virt  channel    fence-virt-listen@serial.socket    -> fenced-listen   (no access to keys or libvirt)
            vsock      fence-virt-listen@vsock.socket     -> fenced-listen
            tcp        fence-virt-listen@tcp.socket       -> fenced-listen
            multicast  fence-virt-listen@multicast.socket -> fenced-listen   (fenced-callback connects back)
                                   |  private bus /run/fence-virt/exec.sock
                                   v
                          fenced-exec     keys, policy, audit (user fence-virt)
                                   |
                          fenced-worker   read-only libvirt connection; killed at the deadline
                                   |  an action and a UUID
                          fenced-change   root: destroys and starts domains
                                   v
                          libvirtd -> QEMU
```

. The _listener_ (fenced-listen) receives one well-formed packet and passes it to the executor.
. The _executor_ (fenced-exec) authenticates the requester: over TCP and multicast by a shared key, with replay protection
  and a challenge-response; on channels by the QEMU process at the other end. Multicast is restricted to local guests, see
  _LocalGuestsOnly=_ in *fence-virt.conf*(5).
. The executor resolves the target to a UUID and checks the policy, which denies by default.
. A _worker_ (fenced-worker) opens a pidfd on the QEMU process, has the domain destroyed, and waits for the process to exit.
. The executor replies. Every decision is logged, see *fence-virt-journal*(7).

# GUARANTEES

*No success without proof.* _off_ and _reboot_ succeed only if the guest is confirmed off; "not found", "unreachable" and
timeouts are failures. For local QEMU domains, the kernel supplies the proof. With oVirt, fence agents, remote libvirt and
other drivers, it is that system's report; see _FENCE_PROOF_ in *fence-virt-journal*(7).

*Abandoned requests are cancelled.* If the agent gives up before the operation starts, the host cancels it, even if libvirtd
was hung and recovers later. A request forwarded to another host can still start there within one second. An oVirt engine or
a delegate's platform may execute a submitted request late.

*With libvirt, a started operation is completed and logged*, even if the executor is restarted, upgraded or killed.

*Access is denied by default.* Unauthenticated and unauthorized requests are rejected, and the reason is logged. After a
configuration error, the last valid configuration stays in effect.

*Requests are isolated.* Unresponsive guests, hung workers and frozen daemons do not delay unrelated requests.

# WHAT FENCED MEANS

[[ *Target of an* off *request*
:[ *Result*
|  running or paused on this host, even if its QEMU or a job such as a backup hangs
:  Success, once its QEMU process has exited. Its managed save image is removed, so that the guest cannot resume.
|  migrating to another host
:  The same, after aborting the migration. If it is too late to abort, failure; the guest keeps running on the destination.
|  migrating to this host
:  The same, once the migration has completed.
|  not running here; only this host can access its writable disks
:  Success, since it cannot run elsewhere.
|  not running here; destroyed within the last 30 seconds for a request whose reply was not delivered
:  Success.
|  not running here; other hosts may access its disks
:  Failure, unless _OnlyHost=_ or _EndedHereSec=_ applies, see *fence-virt.conf*(5).
|  migrated to another host
:  Failure, until it is started here again.
|  unknown on this host
:  Failure.

*Images created with* _virsh save FILE_ *and snapshots are not removed.* Do not restore or revert to them after the guest was
fenced: it would resume in its old state.

For a domain that is not running here, _status_ reports "off" only if it cannot run elsewhere, or if _OnlyHost=_ or
_EndedHereSec=_ applies, and fails otherwise. _on_ starts it only if it cannot run elsewhere, or with _OnlyHost=yes_. See
also SEVERAL HOSTS.

Local storage means image files on a local file system such as ext4, xfs or btrfs (usually including
_/var/lib/libvirt/images_), and whole local disks. The following count as shared:

- network storage: NFS, iSCSI, Ceph, DRBD, a SAN
- a domain without a writable disk
- images below _/home_ or _/tmp_, or in a directory that the user fence-virt cannot access

fence-virt does not detect that this host exports its images, for example by NFS. No other host may then run these guests.

# SEVERAL HOSTS

Hosts can forward requests to each other through corosync, see *fenced-cluster*(8), or through a broker such as RabbitMQ, see
*fenced-amqp*(8). Without either, each host knows only its own state. If guests can then run on several hosts:

- A guest on shared storage can be fenced while it is running. Once it has powered itself off, it cannot be confirmed as off,
  and its cluster blocks. _systemctl status fence-virt-exec.service_ lists such guests.
- With _EndedHereSec=60_, a guest that stopped on this host within the last minute counts as off. Set this only if no other
  host starts guests automatically.
- Set _OnlyHost=yes_ only if no other host ever runs these guests.
- Guests must reach every host: over TCP, with one fence device per host, or over multicast, with _LocalGuestsOnly=no_. The
  host running the target executes the request.
- Do not restart libvirtd during an outgoing migration: the guest may end up running on both hosts. fence-virt detects this,
  destroys the local instance on request, and reports failure. *If the journal warns that a domain may be running on two
  hosts, destroy one instance immediately*, or they will corrupt their shared disks.
- libvirt does not remember migrations across restarts; *fence-virt-hook*(8) records them.

# SETUP

To fence without a network, run on the host:

```
printf '[Group]\\nMembers=web1 web2\\n' > /etc/fence-virt/groups.d/web.conf
systemctl enable --now fence-virt-listen@serial.socket
```

Add a channel to both domains, see *fence-virt-channels*(5), and test it in each guest with _fence_virt -o list_. Then run on
one cluster node:

```
pcs stonith create fence-web fence_virt pcmk_host_map="node1:web1;node2:web2" meta failure-timeout=30s
```

_failure-timeout_ lets Pacemaker restart the device after a failure.

For TCP, add _Sources=key:web_ to the group, and run on the host:

```
fence-virt-keygen --fx2 /etc/fence-virt/keys/web.key
systemctl enable --now fence-virt-listen@tcp.socket
systemctl reload fence-virt-exec
```

Copy the key to _/etc/cluster/fence_xvm.key_ (mode 0600) in both guests, and test it with _fence_virt -T HOST -o list_. Then
run on one node:

```
pcs stonith create fence-web fence_virt ipaddr=HOST pcmk_host_map="node1:web1;node2:web2" meta failure-timeout=30s
```

# FILES

_/etc/fence-virt/fence-virt.conf_
	Optional executor settings, see *fence-virt.conf*(5).

_/etc/fence-virt/groups.d/\*.conf_
	Access policy, see *fence-virt-groups*(5).

_/etc/fence-virt/keys/\*.key_
	Shared keys, see *fence-virt-keys*(5).

_/run/fence-virt/serial.sock_, _/run/fence-virt/vm/UUID.sock_
	Channel sockets, see *fence-virt-channels*(5).

_/run/fence-virt/exec.sock_, _/run/fence-virt/callback.sock_, _/run/fence-virt/change.sock_
	Private sockets of *fenced-exec*(8), *fenced-callback*(8) and *fenced-change*(8).

# SEE ALSO

*fence_virt*(8), *fence-virtctl*(8), *fence-virt-keygen*(8), *fence-virt-hook*(8), *fence-virt.conf*(5),
*fence-virt-channels*(5), *fence-virt-groups*(5), *fence-virt-keys*(5), *org.fencevirt1*(5), *fence-virt-journal*(7),
*fence-virt-security*(7), *fence-virt-selinux*(7), *fenced-amqp*(8), *fenced-callback*(8),
*fenced-change*(8), *fenced-cluster*(8),
*fenced-delegate*(8), *fenced-exec*(8), *fenced-gate*(8), *fenced-listen*(8), *fenced-manager*(8), *fenced-outage*(8),
*fenced-power*(8)
