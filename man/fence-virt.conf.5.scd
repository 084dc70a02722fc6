fence-virt.conf(5)

# NAME

fence-virt.conf - configuration of the fence-virt executor

# SYNOPSIS

_/etc/fence-virt/fence-virt.conf_++
_/etc/fence-virt/fence-virt.conf.d/\*.conf_

# DESCRIPTION

These files are optional. Drop-ins are read after the main file, in alphabetical order; later values override earlier ones.

After changing any file in _/etc/fence-virt_, run *systemctl reload fence-virt-exec*. Unknown keys and invalid values are
errors, reported with file and line. The reload then fails, and the last valid settings, groups and keys stay in effect,
even across reboots. If there are none, neither the executor nor a listener starts. *fence-virtctl check* validates the
files without applying them.

Likely slips load with a warning, at most 20 at a time: an unknown _.conf_ file, a group file or drop-in without that ending,
_key:_, _cid:_ or _DOMAIN=NODE_ in _Members=_, and _Nodes=_ that are reversed, ambiguous or name no member.

# SYNTAX

All _.conf_ files in _/etc/fence-virt_ are UTF-8, in the syntax of *systemd.syntax*(7). A byte order mark, CRLF line
endings and blanks around keys and values, including no-break spaces, are ignored. A value may be enclosed in quotes. _#_
or _;_ also begins a comment after a blank within a line.

Passwords are literal up to the end of the line, apart from enclosing spaces and tabs, and cannot be followed by a comment.
This applies to _Password=_, _Option=_ and the last field of _Group=_. Messages never quote such a line.

# LISTS

_Members=_, _Sources=_, _Actions=_, _Nodes=_, _AllowAbsent=_, _Never=_, _PowerAgents=_ and _VotingOnly=_ take lists. All but
_Actions=_ may be repeated. An empty value resets the list, except in a group file, where it is an error.

```
Members=web1 web2, web3    # blanks or commas separate words
Members="my vm" 'a,b' "#1" # quotes enclose a whole word
```

Within double quotes, a backslash escapes a double quote or a backslash. A comment ends with its line, even if a backslash
continues the list. Ambiguous text loads with a warning:

- An unmatched quote, or _#_ or _;_ within a word (_db1;web1_), is part of the name.
- _#_ or _;_ directly before a word (_#db1_) begins a comment.
- In _Never=_, give a comment its own line: names after _;_, or directly after _#_, are still protected.

# [Libvirt]

*URI=*
	A libvirt connection URI. May be repeated; an empty value resets the list. Default: _qemu:///system_.

	Domains are looked up on all listed hypervisors. If a domain is off on one and another is unresponsive, the request
	fails.

	For remote QEMU, _off_ and _reboot_ require libvirt 11.3 there, since older versions may report success while the
	process is still running.

*OnlyHost=*
	Boolean. _yes_ declares that no other host ever runs this host's domains. A domain that is not running here then
	counts as off, and _on_ may start it, regardless of its storage. *If another host does run it, a running guest is
	reported as fenced, and its data is corrupted.* Rejected with the backends _cluster_ and _amqp_. Default: _no_.

	A single host needs it for guests that boot from shared storage. Without it, such a guest cannot be fenced once it has
	stopped by itself. Also without the setting, the reply to its _reboot_ waits for the start, and _on_ is accepted only right after
	_off_; see "On a single host" in *fenced-gate*(8).

	Hosts with other guests may share a multicast address with this one. *fence-virtctl add --only-host* writes the setting to
	_fence-virt.conf.d/only-host.conf_, and *fence-virtctl connect* removes that file.

*EndedHereSec=*
	A domain on shared storage counts as off for this long after it stopped on this host, unless it migrated away; at
	most 10 min. Default: _0_.

	*Another host may have started the guest in the meantime*, so use this only if none does so automatically, and choose
	less time than a start takes. The setting never allows _on_. It is ignored on hosts running corosync, and for periods
	in which *fence-virt-hook*(8) was not working.

# [Policy]

*Default=*
	_deny_ or _allow_: the policy while no group exists. _allow_ grants everything to every key holder and every domain
	with a channel. Default: _deny_.

*Never=*
	Domains for which _off_ and _reboot_ are always denied, written like _Members=_ in *fence-virt-groups*(5). A domain
	listed by name loses its protection when renamed. Entries that match no domain are logged after each start and reload,
	with the nearest name. _metadata:LABEL_ also protects every domain whose labels are invalid or cannot be read.

# [Authentication]

*MinimumHash=*
	_sha1_, _sha256_ or _sha512_: the weakest accepted hash of a signed request. _fx2_ is like _sha256_, but also refuses
	the protocol v1, see *fence-virt-keys*(5). Default: _sha256_.

*MulticastChallenge=*
	_sha1_, _sha256_ or _sha512_: the challenge-response hash for multicast, which must match the agent's *-C*. TCP
	always uses _sha256_. Default: _sha256_.

# [Multicast], [Tcp]

*LocalGuestsOnly=*
	Boolean. If _yes_, only requests from QEMU domains running on this host are answered. Default: _yes_ for multicast,
	_no_ for TCP.

	On a Linux bridge, the executor follows the source address through the routing table, the neighbour table and the bridge's
	forwarding database to a port, and asks libvirt which domain owns it. This requires the bridge's default VLAN. On any other interface,
	such as that of Open vSwitch, of a VLAN or of macvlan, the neighbour must have the MAC address of a running domain. If a step fails,
	the audit record names it.

	Set _no_ and rely on the key for guests in containers, on other hosts or behind routers. A guest on macvtap reaches its own host
	only through a macvlan device of the host on the same interface.

	With _no_, several hosts may hear one multicast request; see SEVERAL HOSTS ON ONE ADDRESS in *fenced-callback*(8).

	With either value, a requester has only the rights of its key and address, so its group needs _Sources=_; see *fence-virt-groups*(5).
	The domain at the port is named in the audit record, and its requests end when it is fenced.

# [Compatibility]

*UnknownIsOff=*
	Boolean. If _yes_, _status_ reports an unknown domain, and thus a mistyped name, as off, like fence_virtd. No effect
	with the backends _cluster_ and _amqp_. Default: _no_.

# [Executor]

*Backend=*
	Selects what executes requests, and thus which domains can be fenced. Default: _auto_.

	- _libvirt_: this host.
	- _cluster_: also the other nodes of this host's corosync cluster, see *fenced-cluster*(8).
	- _amqp_: also the hosts connected through a broker, see *fenced-amqp*(8).
	- _ovirt_: an oVirt engine, see *fenced-manager*(8).
	- _rhevm_: a RHEV or RHV engine; allowed only on RHEV-H and RHVH.
	- _delegate_: the fence agents of other platforms, see *fenced-delegate*(8).

	_auto_ selects the first that applies:

	. _rhevm_ on RHEV-H and RHVH.
	. _ovirt_ on oVirt Node, or if _/etc/vdsm/vdsm.id_ or _manager.conf_ exists.
	. _cluster_ if _fence-virt-cluster.socket_ is active, unless _OnlyHost=yes_.
	. _amqp_ if _amqp.conf_ exists, unless _OnlyHost=yes_.
	. _delegate_ if _delegate.conf_ exists.
	. _libvirt_ otherwise.

	An engine comes first because it locks libvirt on its hosts, and restarts highly available guests stopped by other
	means.

	If the backend is unresponsive or not configured, requests fail: a fallback might report a running guest as off. If it
	was left out of the build, the executor does not start, and *fence-virtctl check* names the build option.

*OperationTimeoutSec=*
	Timeout for one operation, including the wait for a lost host; 1 s to 10 min. Keep it below the agent's timeout (30 s),
	so that the guest receives the result. Default: _28_, or _148_ with an engine or fence agents. With those, the
	fence device that *fence-virtctl add* prints has timeouts that match this setting.

*ConnectTimeoutSec=*
	Time after which other requests stop waiting for an unresponsive libvirtd or engine; 100 ms to 1 min. A request for a
	domain that may be there waits another 5 seconds, in case libvirtd is restarting, or up to a minute for an engine. Does not apply to fence agents.
	_qemu:///system_ gets two seconds more, since its workers can answer without libvirt (see *fenced-change*(8)).
	Default: _900ms_.

*WorkersMax=*
	Maximum number of concurrent operations per hypervisor or engine; 2 to 64. Default: _16_. With an engine or fence agents,
	_status_, _list_ and _monitor_ leave a quarter of them to fences.

# [Amqp]

*Hosts=*
	The names of all hosts that may run guests, including this one. Only spaces separate them, without quotes or comments,
	so that all releases read the same list. May be repeated; an empty value resets the list. While it differs between
	hosts, their messages fail authentication. A list without this host's name causes a warning.

# [Cluster]

Use the same values on all hosts.

*PowerAgents=*
	Fence agents that cut a host's power, in addition to those of *fenced-outage*(8), spelled as the _type_ of the stonith
	resource. Listing an agent accepts its known flaws, but not unsafe options such as _method=cycle_.

*VotingOnly=*
	Nodes that never run guests, by name, address or node ID. They need neither libvirt nor fence-virt. A node that has
	run fence-virt still counts as a host until it is down, or until *fence-virtctl host* _NAME_ *forget*.

# [Power]

*TurnSec=*
	The length of the turns in which hosts may power each other off, see *fenced-power*(8); 10 s to 1 min. Hosts with
	different values do not power each other off. Default: _15_.

*IsolationDelaySec=*
	How long this host waits before it powers another off, if it has no carrier or no quorum itself; up to 1 h. Keep it
	longer than a reboot of your switch, and the same on all hosts. Default: _5min_.

*KdumpSec=*
	How long another host must have been silent before this one powers it off; up to 1 h. Set it to the time that a crash
	dump takes. Every hang and split then delays fencing by that much. Default: _0_.

# [Limits]

These limits protect other guests from a misbehaving one. 0 disables a limit, except for the burst settings.

A requester is a combination of key, address and transport; on channels, the QEMU process; over vsock, the CID and key. The
last 4096 are tracked. Queries (_status_, _list_, _monitor_) are counted apart from actions, so that they never block an
_off_. Transports are counted apart because a datagram's address can be spoofed. Unauthenticated and replayed requests are
not counted.

A request over one of these limits gets no reply, and a _refuse_ record names the limit:

*QuestionsPerSec=*, *QuestionsBurst=*
	Rate and burst size of one requester's queries, up to 1000000. Default: _50_ and _200_. Monitoring 32 devices every
	10 s takes 3 queries per second, in bursts of 32.

*ActionsPerSec=*, *ActionsBurst=*
	The same for actions. Default: _20_ and _100_, enough to fence 31 nodes twice and power them on again.

*ListenerPerSec=*, *ListenerBurst=*
	The same for all requesters of one transport, so that it cannot starve the others. Default: _5000_ and _10000_.

*InFlight=*
	Pending queries, and pending actions, per requester, up to 4096. Default: _64_.

The remaining settings, up to 10000, stop fence storms by limiting the _off_ and _reboot_ operations that start within any
60 seconds. A request counts once, even if its operation is retried. One over such a limit fails, and a _deny_ record names the
limit.

*FencesPerMinuteRequester=*
	Per requester, or per requesting domain if that is known. Default: _120_, enough to fence 31 nodes three times.

*FencesPerMinuteKey=*
	For all holders of one key. Default: _300_, enough for a split cluster of 200 guests. It is half the host limit, so that
	one cluster cannot block another.

*FencesPerMinuteHost=*
	For all requesters on this host. Default: _600_.

# SIZE LIMITS

Input above a limit is refused.

[[ *Object*
:< *Maximum*
|  Configuration file
:  4 MiB, in lines of 64 KiB with their continuations
|  _manager.conf_, _delegate.conf_, _amqp.conf_
:  1000 KiB; 500 KiB for the last valid copy
|  Groups
:  4096
|  Members, sources and _Never=_ entries, together
:  65536
|  Name of a group, key, label or target, or in _Hosts=_
:  63 bytes
|  Labels of one domain, with separators
:  127 bytes
|  Key names, _BindDirectory=_, power devices
:  64 each
|  _URI=_
:  16
|  _PowerAgents=_
:  1022 bytes
|  Hosts
:  32
|  _corosync.conf_
:  256 KiB, in lines of 1023 bytes
|  _Group=_ in _manager.conf_
:  1024
|  Password of an engine or broker
:  4095 bytes
|  _Agent=_ in _delegate.conf_
:  32, each with 16 KiB of options
|  _Domain=_ in _delegate.conf_
:  4096, each with a plug of 511 bytes
|  Input of *fence-virtctl import*
:  4 MiB and 65536 settings
|  Domains listed by one backend
:  16384
|  Pending requests
:  4096

# EXAMPLE

```
[Libvirt]
URI=qemu:///system
URI=lxc:///
```

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fence-virt-groups*(5), *fence-virt-keys*(5)
