fence-virt.conf(5)

# NAME

fence-virt.conf - configuration of the fence-virt executor

# SYNOPSIS

_/etc/fence-virt/fence-virt.conf_++
_/etc/fence-virt/fence-virt.conf.d/\*.conf_

# DESCRIPTION

The executor, *fenced-exec*(8), reads these optional files at startup and on *systemctl reload fence-virt-exec.service*. The
syntax is that of unit files, see *systemd.syntax*(7). Drop-ins are read after the main file, in alphabetical order; later
values override earlier ones.

Unknown sections and keys, out-of-range values and malformed lines are errors, reported with file and line. The reload then
fails, and the last valid settings, groups and keys stay in effect, even across restarts and reboots. If there has never been
a valid configuration, neither the executor nor a listener starts. To check all files in _/etc/fence-virt_ without applying
them, run as root:

```
fence-virtctl check
```

Listening addresses are set in the socket units, see *fenced-listen*(8).

# SYNTAX

This section applies to all _.conf_ files in _/etc/fence-virt_. They are UTF-8. A byte order mark, CRLF line endings and
blanks around keys and values are ignored; no-break spaces count as blanks. A backslash at the end of a line continues it.

_#_ or _;_ begins a comment at the start of a line, and after a blank within one. A single value may be enclosed in quotes.

Passwords are literal up to the end of the line, apart from enclosing spaces and tabs: _Password=_, the last field of
_Group=_, and _Option=_. They cannot be followed by a comment. In _Domain=_ of _delegate.conf_, a comment needs a quoted plug.
Messages never quote a line that may hold a password.

# LISTS

_Members=_, _Sources=_, _Actions=_, _Nodes=_, _Never=_, _PowerAgents=_ and _VotingOnly=_ share one syntax:

```
Members=web1 web2, web3    # blanks or commas separate words
Members="my vm" 'a,b' "#1" # quotes enclose a whole word
```

Within double quotes, a backslash escapes a double quote or a backslash. A comment ends with its line, even if a backslash
continues the list.

Text that can be read in two ways loads with a warning, which quotes or a space remove:

- An unmatched quote, or _#_ or _;_ within a word (_db1;web1_), is part of the name.
- _#_ or _;_ directly before a word (_#db1_) begins a comment.
- In _Never=_, a comment should have a line of its own, because version 0.1.0 protected the names in it. Those after _#_ and a
  blank are no longer protected. Those after _;_, or directly after _#_, still are.

_Hosts=_ takes only names and spaces, because it must mean the same to all versions.

# [Libvirt]

*URI=*
	A libvirt connection URI. May be specified up to 16 times; duplicates count once, and an empty value resets the list.
	Default: _qemu:///system_.

	Domains are looked up on all listed hypervisors. If a domain is off on one and another is unresponsive, the request
	fails.

	For remote QEMU (a URI with a host name), the local kernel cannot confirm termination, and libvirt before 11.3 may
	report success while the process is still running. _off_ and _reboot_ therefore require libvirt 11.3 or newer there.

*OnlyHost=*
	Boolean. _yes_ declares that no other host ever runs this host's domains. A domain that is not running here then
	counts as off, and _on_ may start it, regardless of its storage. With _no_, this applies only if no other host can
	access its disks. *If another host does run the domain despite* _yes_*, a running guest is reported as fenced, and
	its data is corrupted.* Default: _no_.

*EndedHereSec=*
	A domain on shared storage counts as off for this long after it stopped on this host, unless it migrated away. At
	most 10 min; 0 disables this. Default: _0_.

	*The guest may have been started on another host in the meantime*, so choose less time than such a start takes. The
	setting never allows _on_ to start a domain. It is ignored on hosts running corosync, and for periods in which
	*fence-virt-hook*(8) was not working.

# [Policy]

*Default=*
	_deny_ or _allow_: the policy while _groups.d_ contains no group. _allow_ grants everything to every key holder and
	every domain with a channel, like fence_virtd without groups. Ignored once a group exists. Default: _deny_.

*Never=*
	A list of domains for which _off_ and _reboot_ are always denied, regardless of keys, groups and _Default=_.
	Other actions are unaffected. The syntax is that of _Members=_ in *fence-virt-groups*(5). May be repeated; an empty
	value resets the list. A domain listed by name rather than UUID loses its protection when renamed. Names are
	case-sensitive. After each start and reload, entries that match no domain are logged with the nearest name.
	_metadata:LABEL_ also protects every domain whose labels are invalid or cannot be read.

# [Authentication]

*MinimumHash=*
	_sha1_, _sha256_ or _sha512_: the weakest accepted packet hash. _fx2_ accepts only FX2 (see *fence-virt-keys*(5))
	and, with a raw key, requires at least _sha256_. Does not apply to channels, or to vsock without a key. Default:
	_sha256_.

*MulticastChallenge=*
	_sha1_, _sha256_ or _sha512_: the challenge-response hash for multicast, which must match the agent's *-C*. TCP
	always uses _sha256_, like fence_virtd. Default: _sha256_.

# [Multicast], [Tcp]

*LocalGuestsOnly=*
	Boolean. If _yes_, only requests from QEMU domains running on this host are accepted. Default: _yes_ for multicast,
	_no_ for TCP.

	The executor identifies the domain when the request arrives:

	. The route to the source address must lead to an interface without a gateway; for multicast, the one that received
	  the request.
	. The kernel's neighbour table yields the MAC address.
	. The bridge's forwarding database yields the port.
	. libvirt yields the domain that owns the port.

	If a step fails, no reply is sent, and the audit record names the step, see *fence-virt-journal*(7). The port is
	checked again before the request is executed.

	A requester identified this way has the rights of its domain, as on a channel: a group member needs a key, but no
	_Sources=_ entry, see *fence-virt-groups*(5). *Since guests can spoof IP and MAC addresses*, these rights apply only
	while *every* bridge port that is up belongs to a running domain with libvirt's _clean-traffic_ filter:

```
<filterref filter='clean-traffic'><parameter name='IP' value='192.168.122.11'/></filterref>
```

	_clean-traffic-gateway_ is accepted too; custom filters are not. _IP_ is required, since otherwise the guest may pick
	its first address. The filter passes only IPv4. Only libvirtd reports active filters: with the modular daemon
	virtqemud, no guest counts as filtered.

	A key holder on an unfiltered port (another domain, a container or the uplink) can impersonate an unresponsive guest.
	If such a port exists, requesters have only the rights of their key and address. The record still names the domain,
	with _FENCE_SOURCE_FILTER=none_ (its own interface is unfiltered) or _partial_ (another port is). Running domains
	without the filter are logged after each start and reload.

	Identification requires a local Linux bridge (_<interface type='network'>_ or _'bridge'_) and, with VLANs, its
	default VLAN. Set _no_ and rely on the key for guests on macvtap, Open vSwitch or a VLAN device on top of a bridge,
	in containers, on other hosts or behind routers.

# [Compatibility]

*UnknownIsOff=*
	Boolean. If _yes_, _status_ reports an unknown domain as off, like fence_virtd, so a mistyped name also appears off.
	If _no_, it fails. Default: _no_.

# [Executor]

*Backend=*
	Selects what executes requests, and thus which domains can be fenced. Default: _auto_.

	- _libvirt_: this host.
	- _cluster_: also the other hosts in /etc/corosync/corosync.conf, see *fenced-cluster*(8). A request is forwarded to
	  the host running the domain, which checks it against its own groups and confirms termination. Configure the same
	  groups on all hosts.
	- _amqp_: the same for the hosts in _Hosts=_, through a broker, see *fenced-amqp*(8).
	- _ovirt_: an oVirt engine, see *fenced-manager*(8).
	- _rhevm_: a RHEV or RHV engine; allowed only on RHEV-H and RHVH.
	- _delegate_: fence agents for platforms such as Proxmox VE, OpenStack and VMware, see *fenced-delegate*(8).

	_auto_ selects the first backend that applies:

	. _rhevm_ on RHEV-H and RHVH.
	. _ovirt_ on oVirt Node, or if /etc/vdsm/vdsm.id or /etc/fence-virt/manager.conf exists.
	. _cluster_ if fence-virt-cluster.socket is active and _OnlyHost=_ is not _yes_.
	. _amqp_ if /etc/fence-virt/amqp.conf exists and _OnlyHost=_ is not _yes_.
	. _delegate_ if /etc/fence-virt/delegate.conf exists.
	. _libvirt_ otherwise.

	An engine takes precedence because it locks libvirt on its hosts, and restarts highly available guests stopped by
	other means. The log and *fence-virtctl*(8) show the selected backend and the reason.

	If that backend is unresponsive or not configured, requests fail. There is no fallback, since another backend might
	report a running guest as off.

	All backends except _libvirt_ are optional at build time. If the selected one was not built, *fence-virtctl check*
	names the missing build option, reloading fails, and the executor does not start, even with the last valid
	configuration.

	With _ovirt_ and _rhevm_, group members are the engine's guests, on any host. The local libvirt still identifies
	requesters on channels, vsock and bridge ports.

	With _cluster_ and _amqp_, the following rules apply:

	A domain that is not running is confirmed off once every host has reported so or is down; see *fence-virtctl*(8).
	Domains of an unresponsive host may be running, so _list_ still shows them as _on_. If only one host can access a
	disk of the domain, its reply suffices, provided that no other host was last known to have that name or UUID. If an
	unresponsive host was last seen running the domain, destroying an instance elsewhere is not sufficient.

	A domain that has been undefined or renamed on all hosts does not count as off, since it may be running under another
	name. Transient domains are off once they have stopped.

	_on_ starts a domain on the host last known to have run it, after all others have confirmed that it is not running
	there. It fails if a host is down and the domain has shared disks. _reboot_ takes the same start lock on all hosts
	that are not down; if one is unresponsive, the domain stays off, with the result _off-start-failed_.

	If domains on several hosts share a name but not a UUID, the running one is the target. If two are running, the
	request fails. _UnknownIsOff=_ has no effect, and _OnlyHost=yes_ is rejected.

*OperationTimeoutSec=*
	Timeout for one operation, 1 s to 10 min. Keep it below the agent's timeout (30 s), so that the guest receives the
	result. An _off_ or _reboot_ that depends on a lost host waits this long for it to return or be down. Default: _28_.

*ConnectTimeoutSec=*
	Time after which an unresponsive libvirtd or engine counts as down, and other requests stop waiting for it; 100 ms to
	1 min. A request for a domain that may be there waits another 5 seconds, in case libvirtd is restarting. Does not
	apply to fence agents, which take seconds. Default: _900ms_.

*WorkersMax=*
	Maximum number of workers, and thus concurrent operations, per hypervisor or engine; 2 to 64. Default: _16_.

# [Amqp]

*Hosts=*
	For _Backend=amqp_: the space-separated names of all hosts that may run guests, including this one; at most 32. Must
	be identical on all hosts. May be repeated; an empty value resets the list. See *fenced-amqp*(8).

	Quotes, commas and trailing comments fail a check or a reload. A list without this host's name causes a warning.

# [Cluster]

Both settings take lists and may be repeated. Use the same values on all hosts.

*PowerAgents=*
	Fence agents that cut a host's power, in addition to those listed in *fenced-outage*(8), spelled as the _type_ of the
	stonith resource. Listing an agent accepts its known flaws, but not a device's unsafe options, such as _method=cycle_.
	*fenced-outage*(8) has the remedy for each warning. At most 1022 bytes. Default: none.

*VotingOnly=*
	Nodes that never run guests, by name, address or node ID. They are not queried, and need neither libvirt nor
	fence-virt. A node that has run fence-virt still counts as a host until it is down, or until *fence-virtctl host* _NAME_
	*forget*. Default: none.

# [Power]

*TurnSec=*
	Two hosts that have lost each other take turns of this length, so that only one powers the other off; 10 s to 1 min. Raise
	it if a power device is slow; see *fenced-power*(8). Hosts with different values do not power each other off. Default: _15_.

# [Limits]

These limits protect other guests from a misbehaving or compromised one. The defaults exceed normal cluster load. 0 disables
a limit, except for the burst settings.

A requester is a combination of key, address and transport; on channels, the QEMU process; over vsock, the CID and the key,
if any. The last 4096 requesters are tracked.

Queries (_status_, _list_, _monitor_) and actions (_off_, _on_, _reboot_) are counted separately, so that queries never block
an _off_. Unauthenticated and replayed requests are not counted. Transports are counted separately because other key holders
can spoof a datagram's address on an unfiltered network.

A request that exceeds one of the first four limits is refused like one with a wrong key: the connection is closed without a
reply, the agent fails, and a _refuse_ record names the limit.

*QuestionsPerSec=*, *QuestionsBurst=*
	Rate and burst size (token bucket) for one requester's queries, up to 1000000. Default: _50_ and _200_.

	A node queries each device once per monitor interval (10 s to 60 s), and around each action. Monitoring 32 devices
	every 10 s takes 3 queries per second, in bursts of 32.

*ActionsPerSec=*, *ActionsBurst=*
	The same for actions. Default: _20_ and _100_. Fencing 31 nodes at once, with one retry each, and powering them on
	again takes 93 actions.

*ListenerPerSec=*, *ListenerBurst=*
	The same for all requesters of one transport (tcp, multicast, serial, vsock) together, so that it cannot starve the
	others. Default: _5000_ and _10000_.

*InFlight=*
	Maximum number of pending queries, and of pending actions, per requester, up to 4096. Default: _64_.

The remaining settings stop fence storms by limiting _off_ and _reboot_ operations within any 60 seconds. Only operations
that start are counted, not requests that join one or repeat a recently answered request. The maximum value is 10000.

A request that exceeds such a limit is not started. It fails (exit status 1) and may be retried. A _deny_ record names the
limit, and a record of priority "critical" reports the storm once a minute.

*FencesPerMinuteRequester=*
	Per requester or, if its domain is known, per domain regardless of address. Default: _120_. Fencing 31 nodes three
	times each (Pacemaker tries twice by default) takes 93 operations.

*FencesPerMinuteKey=*
	For all holders of one key. Default: _300_, enough for a split cluster of 200 guests to fence each guest once and
	half of them twice. This is half the host limit, so that one misbehaving cluster cannot block another.

*FencesPerMinuteHost=*
	For all requesters on this host. Default: _600_.

# SIZE LIMITS

Input above a limit is refused.

[[ *Object*
:< *Maximum*
|  Configuration file
:  4 MiB
|  Line, with its continuations
:  64 KiB
|  _manager.conf_, _delegate.conf_, _amqp.conf_
:  1000 KiB; a last valid copy is kept up to 500 KiB
|  Groups
:  4096
|  Members, sources and _Never=_ entries, together
:  65536
|  Name of a group, key or label, or in _Hosts=_; target of a request
:  63 bytes
|  Labels of one domain
:  127 bytes
|  Keys
:  64, each of 16 to 4096 bytes
|  _URI=_
:  16
|  _PowerAgents=_
:  1022 bytes
|  Hosts in _Hosts=_ or _corosync.conf_
:  32
|  _corosync.conf_
:  256 KiB, in lines of 1023 bytes
|  _BindDirectory=_
:  64
|  _Group=_ in _manager.conf_
:  1024
|  Password of an engine or broker
:  4095 bytes
|  _Agent=_
:  32, each with 16 KiB of options
|  _Domain=_
:  4096, each with a plug of 511 bytes
|  Input of *fence-virtctl import*
:  4 MiB and 65536 settings
|  Standard input of the agent
:  64 KiB
|  Domains listed by one backend
:  16384
|  Pending requests
:  4096; see also [Limits]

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
