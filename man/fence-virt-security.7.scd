fence-virt-security(7)

# NAME

fence-virt-security - threat model of fence-virt

# DESCRIPTION

A false report of "fenced" corrupts data, and unauthorized or blocked fencing causes outages. This page lists what each kind
of attacker can and cannot do with default settings. Root on the host, libvirtd and overly broad groups are out of scope.
For the protocols FX2 and v1, see *fence-virt-keys*(5). The source has tests of these attacks (_lab/attack_ and others in
_tests_).

# RECOMMENDATIONS

. Prefer channels, which need neither key nor network.
. Otherwise use one FX2-only key per cluster, and rotate it when a guest leaves or was compromised.
. Protect critical domains with _Never=_.
. Use multicast and TCP only on a network that only guests can reach. libvirt's _clean-traffic_ filter keeps those from spoofing addresses.
. Review refusals with *journalctl -t fence-virt -p warning*.

# UNAUTHENTICATED CLIENT

This attacker has no key, can send to the host, and receives multicast traffic.

*Cannot*

- perform any action or query, or learn whether a name exists. The host neither replies nor connects back until the packet
  is proven authentic and new.
- replay a packet, within the limits of REPLAY PROTECTION in *fenced-exec*(8).
- use the host as a signing oracle: it answers neither another host's challenge nor one that could be the start of a packet.
- impersonate the host, even to a guest that has lost its key.

*Can*

- read names, actions and replies: nothing is encrypted.
- flood the network, or delay other clients of the same transport by occupying the listener's sessions from many addresses.
- answer a guest's multicast request, which briefly occupies one of the agent's 16 connections.

# MAN IN THE MIDDLE

This attacker can read, drop, delay, modify and inject traffic between guest and host. Channels and vsock have no such path.

*With FX2, cannot* forge a reply, replace the request, or use one session for another.

*With FX2, can*

- drop the request or the reply. A failure therefore never implies that nothing was done.
- delay a request by up to ten seconds, so that it is executed after the guest has given up.
- select the host, if several share a key and have a domain of the requested name. A UUID as the target prevents this.
- make a multicast callback fail, which suspends callbacks to that guest for two seconds.

*With v1, can* report success while the target is running, or withhold an action and have it executed in place of a later
_status_.

v1 cannot be fixed: it neither authenticates the reply nor binds it to the request. The attacker can use any legacy host or
guest that has the raw key to speak v1 with fence-virt. To prevent this, use FX2-only keys and delete the raw key on the
hosts; or set _MinimumHash=fx2_ and keep the key off legacy hosts.

# LATE CALLBACKS

Over multicast, v1 has a weakness that needs no attacker. A host connects back for one request, the guest's next agent accepts that
connection, and takes the old result for its own. So the success of a _list_ can count for a _reboot_.

fence-virt calls back at once or not at all, keeps an agent until the time for other hosts' callbacks is over (*fenced-callback*(8)), and
ends a guest's request when a newer one arrives. A wrong result remains possible:

- if a host misses the next agent's datagram, and its own callback for the earlier request comes late. The network can delay a callback by up to
  3 seconds, and a host that was too slow before allows itself more time. A host also misses the datagram if the next agent sends to
  another multicast address.
- if fence_virtd listens on the same address.

To rule that out, install our agent, which speaks FX2, or use TCP, vsock or a channel.

# GUEST WITH A KEY

This attacker is root in a guest that has a key, or can read the key in the domain XML.

*Can*

- do everything that the policy grants to the key, until it is removed and the executor reloaded. For
  _/etc/cluster/fence_xvm.key_ and for credentials, that takes a restart.
- impersonate other holders of the key, and the host to them.
- fence at a low rate, since the limits stop only storms. Two misused keys can exhaust the host's limit, delaying a third.
- consume a transport's CPU share by using many addresses, or over multicast exhaust another key holder's rate limit.
- block the fence of a domain that it may fence, by a false report of its cluster's nodes. The status then fails, and its cure may name any domain whose
  MAC address the attacker knows. Check that name before you add it.
- take over another guest's address, and with it the rights of a group that lists this address.
- without a Linux bridge, pass _LocalGuestsOnly=yes_ from another machine on the link, by taking the MAC address of a local guest.
- on a NAT network that masquerades multicast, have the host connect to port 1024 or above of a neighbour.
- from a bridge port without a filter, pose as a neighbour that is hung or drops packets. The audit record then names the neighbour.
  fence-virt does not check filters, whose rules a restart of _nftables.service_ deletes.

*Cannot*

- act on, list, or learn the names of domains outside its groups, except by the timing of a slow lookup.
- fence a domain listed in _Never=_.
- block the fence of another domain by a report. But a machine on the cluster's link can pose as a copy of a stopped guest, and so block its fence. From
  another host, that takes the guest's MAC address. On the same host it takes its IP address too, or that alone until corosync has noticed the loss. The _clean-traffic_ filter prevents that for guests.
- obtain the rights of a neighbour's domain: only a channel or vsock gives those.

# GUEST ON A CHANNEL

*Can* do what the policy grants to its domain, and send false reports as above.

*Cannot* impersonate another domain: the kernel identifies the peer process, and libvirt its domain. Cannot delay other
guests: the host limits how much it reads.

A guest that has escaped from QEMU can connect to any channel socket, but is still identified by its process. It can stall
the shared listener by passing a file descriptor that blocks on close. It can also kill other QEMU processes, unless confined
by SELinux or AppArmor.

# COMPROMISED LISTENER

A listener has no network, keys or access to libvirt, and cannot execute programs. A *seccomp*(2) filter keeps it from
connecting the sockets that it was passed to other addresses.

*Can*

- act as a man in the middle on its own transport; on channels, submit a request after the guest has given up.
- falsify the source address or interface of a signed datagram. The callback must still reach the guest.
- load the executor, within the limits of *fenced-exec*(8).
- if it is a per-domain listener, keep the others, which share its user, from passing sockets.
- on i386, s390x and ppc64le, where *socketcall*(2) bypasses the filter, use its sockets to reach other machines.
- over multicast, together with a key holder, obtain a connection to port 1024 or above of a neighbour (of any machine with
  _LocalGuestsOnly=no_). If the service there echoes its input, that machine counts as the requester.
- disable its transport's sockets, which stay active but receive no requests until *systemctl restart fence-virt.target*.

*Cannot*

- fabricate a request: the executor reads it from the guest's own connection, and datagrams are signed.
- act for a domain whose channel it does not hold, or reach another guest's channel, guest agent or console.
- interfere with other listeners' sessions, or make the executor block.
- redirect a guest's connection, trigger a callback without a signed request, or substitute one guest's response for
  another's.

# UNPRIVILEGED USER ON THE HOST

*Cannot* connect to the executor or, except as the user or group of a QEMU, to the channel sockets. Cannot read keys, find
keys or MACs in the journal, or impersonate the host while the vsock listener is stopped.

*Can*

- imitate audit records, see *fence-virt-journal*(7).
- send messages to the executor on the system bus, which it processes only when idle.
- connect over TCP and vsock as an unauthenticated client.
- destroy domains directly, as a member of the group _libvirt_.
- exhaust libvirt's connection slots, until *fenced-change*(8) frees them.
- stall libvirtd with a socket that blocks on close. Only quiet domains can then be fenced; see *fenced-change*(8).

# COMPROMISED BROKER OR RELAY

An attacker who controls the AMQP broker, *fenced-amqp*(8) or *fenced-cluster*(8) sees which guests are queried and fenced,
and *can* block messages, so that fencing a guest on another host fails, held starts wait, and the start lock of a slow start
expires.

The attacker *cannot* fence a guest, have one reported as off, or replay a request: the relays have no key, and each message
is authenticated and accepted once, before its deadline.

# COMPROMISED EXECUTOR

The executor has no network. It parses fixed-size guest packets, D-Bus and netlink messages, and peer messages; its
workers, which run as the same user, parse libvirt's XML.

This attacker has the keys and read access to libvirt, and to its definitions without their passwords. It *can* report a running domain as off, and do what
*fenced-change*(8) offers for every local domain. Through the files of *fenced-gate*(8), it can also open the start gate, add
and cancel starts, and have any managed save image set aside. It *cannot* define or modify a domain, write files through
libvirt, talk to QEMU, or have any process signalled but the QEMU of a domain, its wrapper and its helpers. fenced-change signals only a
QEMU that the domain's PID file names and that has the domain's UUID; without libvirt, the status file must name it too. A helper,
such as virtiofsd, must hold the lock on a PID file that libvirt has made for that instance, or descend from a process that does.

The attacker *can* learn where the symbolic links to a domain's disks and to the exported directories lead, and the _shared\_filesystems_ of
_qemu.conf_. It *cannot* have any other path examined: it gives fenced-change only the name or UUID of a domain. Every local user can read the paths and servers
of shared disks in _/run/fence-virt-helpers_.

_fence-virt-start.service_ makes those starts. It runs as root with write access to libvirt, and has _CAP_DAC_OVERRIDE_, but no network and
no devices. It writes only to the directories of the gate, the hook and the managed save images. A record gives it a UUID, a name and times;
the definition comes from libvirt, or from a directory that only root can write.

The attacker *cannot* make root open, change or delete a file outside the directories that it can write itself. There, root follows none of
its links, reads only regular files of a limited size, and ignores odd names (_lab/untrusted-state_). The exception is systemd, whose path
units test whether the target of a link in _/run/fence-virt-gate_ exists or is empty.

Through _/run/fence-virt/power.sock_, the attacker *can* read the power devices in _power.conf_. It *can* also power off and on every host
whose device has _MayPowerOff=yes_, with all its guests, because the executor decides when that is due. It *cannot* read or change
the devices' passwords and addresses.

It can also start _fence-virt-verdict@.service_, which runs *fence-virtctl*(8) as root, and parses the executor's reply. That
service, like _fence-virt-metrics.service_ and _fence-virt-reattach.service_, has _CAP_SYS_PTRACE_ to inspect the sockets of QEMU. It
has no writable files. Like the service for the metrics, it has the host's network and _CAP_NET_ADMIN_, to read the firewall and send trial requests. A cure that the status shows for another host is that host's text.

# POWER DEVICES

Root on a host, and a compromised *fenced-power*(8), have the passwords in _power.conf_. They *can* do whatever those accounts allow,
even without _MayPowerOff=yes_. Give each account no more than the right to read and switch the power.

An attacker who controls a BMC or PDU *can* report a running host as off. If that host is also cut off from its peers, its guests
count as off while they run. An attacker on the BMCs' network may be able to do the same, unless the protocol authenticates the
device; Redfish with _ssl_insecure=1_ does not. Keep guests off that network.

A guest that may fence a guest of another host, and can cut that host off from its peers, *can* have it powered off. See RISKS in
*fenced-power*(8).

# SEE ALSO

*fence-virt*(7), *fence-virt-groups*(5), *fence-virt.conf*(5), *fenced-listen*(8), *fenced-power*(8)
