fence-virt(7)

# NAME

fence-virt - fencing for clusters of virtual machines

# DESCRIPTION

When a cluster node fails, the cluster must *fence* it: switch it off for certain before its work starts elsewhere. A
virtual machine (a _guest_; libvirt calls it a _domain_) cannot switch off another one, so it asks the host.

Inside the guests, Pacemaker runs the agent *fence_virt*(8). On the host, small services check that this guest may fence
that domain, have it killed, prove that it is dead, and only then say so.

# HOW A REQUEST TRAVELS

```
guest       by         host
fence_virt  channel    fence-virt-listen@serial.socket    -> fenced-listen   (cannot read keys or reach libvirt)
            vsock      fence-virt-listen@vsock.socket     -> fenced-listen
            tcp        fence-virt-listen@tcp.socket       -> fenced-listen
            multicast  fence-virt-listen@multicast.socket -> fenced-listen   (fenced-callback calls the guest)
                                   |  private bus /run/fence-virt/exec.sock
                                   v
                          fenced-exec     keys, policy, audit (user fence-virt)
                                   |
                          fenced-worker   looks at domains; one libvirt connection each, killed at the deadline
                                   |  an action and a UUID
                          fenced-change   root: kills and starts domains
                                   v
                          libvirtd -> QEMU
```

. The _listener_ (fenced-listen) receives exactly one packet of the right size and form, and hands it on.
. The _executor_ (fenced-exec) finds out who asks. By tcp and multicast, it checks the key that signed the packet, that
  the packet is new, and a challenge-response with the guest. By multicast, the guest must also be a running domain of
  this host, see _LocalGuestsOnly=_ in *fence-virt.conf*(5). On channels, the kernel names the QEMU process at the other
  end, and libvirt names the domain.
. The executor looks up the UUID of the target and asks the policy: may this requester do this to that domain? The
  default is no.
. A _worker_ (fenced-worker) opens a pidfd on the QEMU process, has the domain killed, and waits until the kernel
  reports the exit.
. Only then does the guest hear "success". The executor writes one record for every decision, see
  *fence-virt-journal*(7).

# PROMISES

*Never a false "fenced".* _off_ and _reboot_ succeed only when the guest is proven dead. "Not found", "cannot reach" and
"timed out" are failures. See *WHAT FENCED MEANS*.

*Never a late fence.* If the agent gives up before the work starts, the host cancels the request. A
libvirtd that comes back does not carry out yesterday's request. A request that was forwarded to another host can
still start there within one second.

*Work that has started is finished and recorded*, even if the executor is restarted, upgraded or killed meanwhile.

*Nobody gets in without a right.* Without a valid key and a group, requests are refused, and the journal says why. If you
make a mistake in a file, what was valid before stays in force.

*Nobody blocks anybody.* Silent guests, hung workers and frozen daemons do not delay other requests.

# WHAT FENCED MEANS

[[ *When a guest asks for* off*, the domain*
:[ *The answer is*
|  runs on this host
:  success, after the kernel reported the exit of its QEMU process. The domain's saved memory (_virsh managedsave_) is deleted, so the guest cannot
   wake up in its old state.
|  is migrating to another host
:  the same; the migration is stopped first. If it is too late for that, the answer is failure, and the guest runs on over there.
|  is arriving from another host
:  the same, as soon as it has arrived. Until then it runs on the other host.
|  does not run here, and only this host can reach the disks that it writes to
:  success: it can run nowhere else
|  does not run here, but was killed for such a request within the last 30 seconds, and nobody heard the answer
:  success
|  does not run here, and other hosts may reach its disks
:  failure, unless _OnlyHost=_ or _EndedHereSec=_ says otherwise, see *fence-virt.conf*(5)
|  has left for another host
:  failure, until it is started here again
|  is not known here
:  failure

*If you saved a guest's memory yourself*, with _virsh save FILE_ or in a snapshot, fence-virt does not delete it. After
the guest was fenced, do not restore that file and do not revert to that snapshot: the guest would wake up in its old
state.

_status_ of a domain that does not run here is "off" only if it can run nowhere else, or if _OnlyHost=_ or
_EndedHereSec=_ says so. Otherwise _status_ fails. _on_ starts a domain only if it can run nowhere else, or with
_OnlyHost=yes_. Hosts that ask each other can say more, see SEVERAL HOSTS.

These disks count as local: image files in a file system like ext4, xfs or btrfs that is mounted here, and whole disks
in this machine. _/var/lib/libvirt/images_, where virt-install puts images, needs no setting. These count as shared:

- storage over a network: NFS, iSCSI, Ceph, DRBD, a SAN
- a domain without a disk that it writes to
- what fence-virt cannot see: images below _/home_ or _/tmp_, or in a directory that the user fence-virt cannot enter

fence-virt does not notice if this host exports its images, for example by NFS. Then no other host may run these guests.

# SEVERAL HOSTS

If the hosts are nodes of a corosync cluster, type _systemctl enable --now fence-virt-cluster.socket_ on each of them. Then
they ask each other, and the rest of this section does not concern you. See *fenced-cluster*(8). Without a cluster, but with a broker such as
RabbitMQ, they can do the same: see *fenced-amqp*(8).

Otherwise, a host knows only what happens on itself. If your guests can run on several hosts:

- Guests with disks on shared storage are fenced while they run. But once such a guest has powered itself off, nobody
  can confirm that it is off, and its cluster waits. _systemctl status fence-virt-exec.service_ names these guests.
- With _EndedHereSec=60_, a guest that stopped on this host within the last minute counts as off. Set it only if no other
  host starts guests by itself.
- Set _OnlyHost=yes_ only if no other host ever runs these guests.
- The guests must be able to ask every host: by tcp, with one fence device for each host, or by multicast, with
  _LocalGuestsOnly=no_. The host that runs the target carries the request out.
- Do not restart libvirtd while a guest migrates to another host. libvirt may then run the guest on both hosts.
  fence-virt notices that, kills the guest on the host that is asked, and answers failure. *If the journal says that a
  domain may run on two hosts, destroy one copy at once:* they damage their common disks.
- After a restart, libvirt no longer knows that a guest has left. fence-virt's hook remembers it, see
  *fence-virt-hook*(8).

# SETTING UP

Without a network, on the host:

```
printf '[Group]\\nMembers=web1 web2\\n' > /etc/fence-virt/groups.d/web.conf
systemctl enable --now fence-virt-listen@serial.socket
```

Give both domains a channel, see *fence-virt-channels*(5). Try it in each guest with _fence_virt -o list_. Then type on one
node of the cluster:

```
pcs stonith create fence-web fence_virt pcmk_host_map="node1:web1;node2:web2"
```

By tcp, add _Sources=key:web_ to the group. Then on the host:

```
fence-virt-keygen --fx2 /etc/fence-virt/keys/web.key
systemctl enable --now fence-virt-listen@tcp.socket
systemctl reload fence-virt-exec
```

Copy the key to _/etc/cluster/fence_xvm.key_ (mode 0600) in both guests. Try it there with _fence_virt -T HOST -o list_.
Then type on one node:

```
pcs stonith create fence-web fence_virt ipaddr=HOST pcmk_host_map="node1:web1;node2:web2"
```

# FILES

_/etc/fence-virt/fence-virt.conf_
	Optional settings of the executor, see *fence-virt.conf*(5).

_/etc/fence-virt/groups.d/\*.conf_
	Who may fence whom, see *fence-virt-groups*(5).

_/etc/fence-virt/keys/\*.key_
	Shared keys, see *fence-virt-keys*(5).

_/run/fence-virt/serial.sock_, _/run/fence-virt/vm/UUID.sock_
	The channels, see *fence-virt-channels*(5).

_/run/fence-virt/exec.sock_
	The private bus between listeners and executor.

_/run/fence-virt/callback.sock_
	Where the executor asks for calls to guests, see *fenced-callback*(8).

_/run/fence-virt/change.sock_
	Where workers have domains killed and started, see *fenced-change*(8).

# SEE ALSO

*fence-virtctl*(8), *fence_virt*(8), *fenced-listen*(8), *fenced-exec*(8), *fenced-change*(8), *fence-virt.conf*(5),
*fence-virt-channels*(5), *fence-virt-hook*(8), *fence-virt-groups*(5), *fence-virt-keys*(5), *fence-virt-keygen*(8),
*fence-virt-journal*(7), *fence-virt-security*(7), *org.fencevirt1*(5)
