fence-virt.conf(5)

# NAME

fence-virt.conf - settings of the fence-virt executor

# SYNOPSIS

_/etc/fence-virt/fence-virt.conf_++
_/etc/fence-virt/fence-virt.conf.d/\*.conf_

# DESCRIPTION

The executor, *fenced-exec*(8), reads these files at start and on *systemctl reload fence-virt-exec.service*. Neither
file is needed. The syntax is that of unit files, see *systemd.syntax*(7): sections, Key=value, comments on lines of
their own. The executor reads drop-ins in alphabetical order after the main file, and later values win.

An unknown section or key, a value out of range, or any other bad line is an error that names file and line. The reload
then fails, and all that was valid before stays in force: settings, groups and keys, also when the service or the host
is restarted. If there was never a valid configuration, neither the executor nor a listener starts. To check the files
without any effect:

```
/usr/lib/fence-virt/fenced-exec --check
```

Listeners have no configuration. Their addresses are _ListenStream=_ and _ListenDatagram=_ in their units. Change them
with *systemctl edit fence-virt-listen@tcp.socket*.

# [Libvirt]

*URI=*
	A libvirt connection URI. May be given up to 16 times; a repeated URI counts once, an empty value resets the
	list. Default: _qemu:///system_.

	With several URIs, the executor looks for a domain on all hypervisors. If the domain is off on one and another
	does not answer, the request fails; the domain is not reported as off.

	For QEMU on another host (a URI with a host name), the kernel here cannot prove death, and libvirt before 11.3
	may report success while the process lives. So _off_ and _reboot_ need libvirt 11.3 or newer there.

*OnlyHost=*
	Boolean. _yes_ says that no other host ever runs the domains of this host. Then a domain that does not run here
	counts as off, and _on_ may start it, wherever its disks are. With _no_, that holds only if no other host can
	reach the domain's disks (image files on a local disk, for example). *If you say* _yes_ *and another host does
	run the domain, its cluster is told "fenced" while the guest runs, and its data is destroyed.* Default: _no_.

*EndedHereSec=*
	For domains whose disks other hosts may reach. A domain that ended on this host within this time, and did not
	leave for another host, counts as off. Up to 10 min; 0 switches this off. Default: _0_.

	*The risk: somebody may have started the guest on another host since.* So choose less time than your hosts need
	to start a guest elsewhere. This setting never lets _on_ start a domain. It does not count on a host where
	corosync runs, or for a time in which libvirt's hook did not work, see *fence-virt-hook*(8).

# [Policy]

*Default=*
	_deny_ or _allow_: what holds while _groups.d_ contains no group. _allow_ lets every holder of a key, and every
	domain with a channel, do everything, as fence_virtd does without groups. As soon as there is a group, only groups
	allow anything. Default: _deny_.

*Never=*
	Domains that nobody may switch off or reboot, whatever key, groups or _Default=_ say. Other actions are not
	affected. Write them as in _Members=_, see *fence-virt-groups*(5), separated by blanks. May be given several
	times; an empty value resets the list. A domain that you name here by its name loses its protection when it is
	renamed. A UUID keeps it.

# [Authentication]

*MinimumHash=*
	_sha1_, _sha256_ or _sha512_: the weakest packet hash that is accepted. _fx2_: only guests that speak FX2 are
	accepted, and with a raw key their packet hash must be _sha256_ or better. See FX2 in *fence-virt-keys*(5). Does
	not apply to channels, or to vsock without a key. Default: _sha256_.

*MulticastChallenge=*
	_sha1_, _sha256_ or _sha512_: the hash of the challenge-response over multicast. Guests must use the same hash
	(*-C*). Over tcp it is always _sha256_, as with fence_virtd. Default: _sha256_.

# [Multicast], [Tcp]

*LocalGuestsOnly=*
	Boolean. _yes_: only running QEMU domains of this host may ask. Default: _yes_ for multicast, _no_ for tcp.

	The executor finds the domain when the request arrives:

	. The route to the requester's address leads to an interface, without a gateway. For multicast, it must be the
	  interface that the request came in by.
	. The kernel's neighbour table gives the MAC address.
	. The forwarding database of the bridge gives the port.
	. libvirt says which domain has that port.

	If a step fails, the request gets no answer, and its record in the journal names the step, see
	*fence-virt-journal*(7). The executor checks the port again before it does anything.

	A requester that is found this way has the rights of its domain, as over a channel: a member of a group needs no
	_Sources=_ beside its key, see *fence-virt-groups*(5). But a guest can claim any IP or MAC address. *So this
	means little without libvirt's filter* _clean-traffic_. The domain has these rights only while *every* port of
	the bridge that is up belongs to a running domain with this filter:

```
<filterref filter='clean-traffic'><parameter name='IP' value='192.168.122.11'/></filterref>
```

	_clean-traffic-gateway_ counts as well; filters of your own do not. Without _IP_, a guest may take the first
	address that it likes, so that does not count either. The filter passes IPv4 only. Only libvirtd can say which
	filters are in force: with the modular daemon virtqemud, no guest counts as filtered.

	If one port has no filter (of another domain, a container or the uplink), anyone there who has a key can
	impersonate a silent guest. Then the requester has only the rights of its key and its address. The record still
	names the domain, with _FENCE_SOURCE_FILTER=none_ (its own interface has no filter) or _partial_ (another port
	has none). After each start and reload, the log names the running domains without the filter.

	This works for interfaces on a Linux bridge of this host (_<interface type='network'>_ and _'bridge'_). On a
	bridge with VLANs, only its default VLAN counts. Say _no_, and rely on the key, for guests on macvtap, on Open
	vSwitch, on a VLAN device on top of a bridge, in containers, on other hosts and behind routers.

# [Compatibility]

*UnknownIsOff=*
	Boolean. _yes_: the status of an unknown domain is "off", as with fence_virtd. Then a typing error reads as
	"this machine is off". _no_: it is a failure. Default: _no_.

# [Executor]

*Backend=*
	Who carries out requests, and so whose domains guests may fence. _libvirt_: this host. _cluster_: also the other hosts in
	/etc/corosync/corosync.conf. Then this host asks the others where a domain runs, and passes the order to the host that
	has it. That host decides again, by its own groups, and sees the domain die. _amqp_: the same with the hosts in _Hosts=_, which need no
	cluster, but a broker. _ovirt_: the manager of oVirt. _rhevm_: the manager of RHEV or RHV; only hosts that are RHEV-H or RHVH
	may have it. _delegate_: a fence agent, for the machines in /etc/fence-virt/delegate.conf. Default: _auto_.

	_auto_ means the first of these that this host is set up for:

	1. _rhevm_ if the host is RHEV-H or RHVH.

	2. _ovirt_ if the host is an oVirt Node, if a manager has installed its agent there (/etc/vdsm/vdsm.id exists), or if you have
	written /etc/fence-virt/manager.conf.

	3. _cluster_ if fence-virt-cluster.socket runs and _OnlyHost=_ is not _yes_.

	4. _amqp_ if /etc/fence-virt/amqp.conf exists and _OnlyHost=_ is not _yes_.

	5. _delegate_ if you have written /etc/fence-virt/delegate.conf.

	6. _libvirt_ everywhere else.

	A manager comes first, because it locks libvirt on its hosts, and starts highly available guests again that others stop. A
	cluster and a broker come before libvirt, because you have set them up. The log and _fence-virtctl_ say what was chosen, and why.

	If the chosen one does not answer, or you have not written how to reach it, requests fail. No other one takes its place:
	another one might say "off" of a guest that runs. If the choice is wrong, write the right one here.

	All backends but _libvirt_ are optional at build time. If the chosen one was not built, *fence-virtctl check* names the
	missing build option, a reload is refused, and the executor does not start, not even with the last valid configuration.

	For _ovirt_ and _rhevm_, write a user of the manager to /etc/fence-virt/manager.conf, see *fenced-manager*(8). Members
	of groups are then guests of the manager, on whatever host they run. libvirt on this host still says which guest asks over
	a channel, over vsock, or from a port of a bridge. To see why the manager does not answer, type:

```
journalctl -u 'fence-virt-manager@*'
```

	For _delegate_, write to /etc/fence-virt/delegate.conf which fence agent to use, and which machines there are, see
	*fenced-delegate*(8). So guests on Proxmox VE, OpenStack, VMware and other platforms can fence each other. Agents take seconds:
	_ConnectTimeoutSec=_ does not count for them.

	For _cluster_, enable fence-virt-cluster.socket on every host, see *fenced-cluster*(8), and write the same groups. For _amqp_, see
	*fenced-amqp*(8).

	With _cluster_ and _amqp_, a domain that runs on no host is off when every host has said so or is down; see *fence-virtctl*(8). The
	domains of an unresponsive host may be running, so _list_ still says _on_ for them. If only one host can reach a disk of the domain, its
	answer is enough, provided that no other host was last known to have that name or UUID. If an unresponsive host was last seen running
	the domain, killing an instance elsewhere is not enough.

	A domain that no host knows any more, since somebody has undefined or renamed it, is not off: it may run under another name. Transient
	domains are off when they have ended.

	_on_ starts a domain that runs on no host where it ran last, as far as this host knows. Each of the others must say that it
	does not run there. If one of them is down and the domain has shared disks, _on_ fails. _reboot_ takes the same start lock on the hosts
	that are not down; if one does not answer, the domain stays off, and the result is _off-start-failed_.

	If several hosts have a domain of the same name, but with another UUID, the one that runs is meant. If two of them run,
	the request fails. _UnknownIsOff=_ has no effect. _OnlyHost=yes_ is refused with _cluster_ and _amqp_, and _auto_
	takes neither of them then.

*OperationTimeoutSec=*
	How long one operation may take, 1 s to 10 min. Keep it below the agent's own time-out (30 s), so that the guest
	hears the outcome. Default: _28_.

*ConnectTimeoutSec=*
	If libvirtd or the manager does not answer within this time, it counts as down, and other requests no longer wait
	for it. 100 ms to 1 min. A request for a domain that may be there waits 5 seconds more, as libvirtd may just be
	restarting. Default: _900ms_.

*WorkersMax=*
	Workers per hypervisor or manager, 2 to 64: how many operations run side by side. Default: _16_.

# [Amqp]

*Hosts=*
	For _Backend=amqp_: the names of all hosts on which guests may run, this one included, separated by blanks. The same on every host. Up to 32.
	May be given several times; an empty value resets the list. See *fenced-amqp*(8).

# [Cluster]

Both settings take lists separated by spaces, and may be repeated. Use the same values on all hosts.

*PowerAgents=*
	Fence agents that cut the power of a host, in addition to those in *fenced-outage*(8), as in the _type_ of the stonith resource. At most
	1022 bytes. Default: none.

*VotingOnly=*
	Nodes that never run guests, by name, address or node ID. They are not asked, and need neither libvirt nor fence-virt. Default: none.

# [Limits]

These limits keep a guest that has gone wild, or was taken over, from harming the others. The defaults are above what
clusters do. 0 means no limit, except for the bursts.

A requester is the holder of a key at one address, over one transport. On serial ports and channels, it is the QEMU
process at the other end. Over vsock, it is the CID, and the key if there is one. The executor remembers the last 4096
requesters.

Questions (_status_, _list_, _monitor_) and actions (_off_, _on_, _reboot_) are counted separately, so a loop of
questions never blocks an _off_. Only new requests with a valid key count, so strangers and recorded packets use up
nobody's share. Transports are counted separately, because other holders of a key can forge the address of a datagram on
a network without libvirt's filter.

A request over one of the first four limits is refused as if the key were wrong: the connection is closed without an
answer, the agent fails, and a record _refuse_ in the journal names the limit.

*QuestionsPerSec=*, *QuestionsBurst=*
	How many questions one requester may ask per second, and how many at once after a pause (a token bucket). Up to
	1000000. Default: _50_ and _200_.

	A node asks about each of its devices once per monitor interval (10 s to 60 s), and for status around each
	action. If one node watches a device for each of 32 nodes every 10 s, that is 3 per second, and 32 at once.

*ActionsPerSec=*, *ActionsBurst=*
	The same for actions. Default: _20_ and _100_. A node that fences 31 others at once, each twice because the
	first answer did not come, and then switches them on again, acts 93 times.

*ListenerPerSec=*, *ListenerBurst=*
	The same for all requesters of one kind of listener together (tcp, multicast, serial, vsock). Default: _5000_
	and _10000_. Today's hosts answer fewer requests than that. On faster hosts, this keeps one kind of listener
	from blocking the others.

*InFlight=*
	How many questions, and how many actions, of one requester may wait for their answer at a time. Up to 4096.
	Default: _64_.

The next three limits are the brake on a fence storm. They limit how often domains are switched off (_off_ and _reboot_)
within any sixty seconds. Only work that really begins counts: a request that joins another one, or repeats one that was
just answered, does not.

A request over one of these limits is not begun. The guest is told that it failed (exit status 1) and may try again. A
record _deny_ names the limit. Once a minute, a record of priority "critical" reports the storm. The largest value is
10000.

*FencesPerMinuteRequester=*
	By one requester. Where its domain is known, the domain counts, whatever its address. Default: _120_. A node
	that fences the 31 others of its cluster, each three times because it hears no success (Pacemaker tries twice by
	default), fences 93 times.

*FencesPerMinuteKey=*
	By all holders of one key together. Default: _300_. If a cluster of 200 guests with one key splits, each guest
	is fenced once at most, and half of them a second time: 300. This is half of the host's limit, so one wild
	cluster does not keep another from fencing.

*FencesPerMinuteHost=*
	By everybody on this host. Default: _600_.

# EXAMPLE

```
[Libvirt]
URI=qemu:///system
URI=lxc:///

[Authentication]
MinimumHash=sha512
```

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fence-virt-groups*(5), *fence-virt-keys*(5)
