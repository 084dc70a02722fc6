fence-virtctl(8)

# NAME

fence-virtctl - set up, check and test fencing on a host

# SYNOPSIS

*fence-virtctl* [status] [--timeout=_SECONDS_]++
*fence-virtctl* add _GROUP_ _DOMAIN_[=_NODE_]... [_OPTION_...]++
*fence-virtctl* remove _GROUP_ [_DOMAIN_...] [_OPTION_...]++
*fence-virtctl* connect _HOST_[=_ADDRESS_]... [--dry-run] [--timeout=_SECONDS_]++
*fence-virtctl* test _GROUP_ [--real [_DOMAIN_] [--yes] [--timeout=_SECONDS_]]++
*fence-virtctl* doctor++
*fence-virtctl* explain _REQUESTER_ _ACTION_ [_DOMAIN_]++
*fence-virtctl* history [--since=_TIME_] [--limit=_N_] [_DOMAIN_]++
*fence-virtctl* key list++
*fence-virtctl* key new _NAME_ [--fx2] [_OPTION_...]++
*fence-virtctl* key rotate _NAME_ [--fx2|--finish [--force]] [_OPTION_...]++
*fence-virtctl* check++
*fence-virtctl* host [_NAME_ off|unknown|forget]++
*fence-virtctl* host _NAME_ power [_OPTION_...] [_AGENT_ _NAME=VALUE_...]++
*fence-virtctl* metrics [--output=_FILE_] [--timeout=_SECONDS_]++
*fence-virtctl* import _FILE_ [--apply] [--root=_DIR_]++
*fence-virtctl* import --verify++
*fence-virtctl* --help|--version

# DESCRIPTION

Every command except *import* takes *--json*; see *fence-virtctl-json*(5). Completion for bash and zsh is installed.

*status*, *explain* and *metrics* need root or the polkit action _org.fencevirt1.explain_. *history* needs read access to the
system journal. The other commands need root.

Control characters in names are printed as "?", and names in printed commands are quoted. Colour is used only on a terminal,
and not if _$NO\_COLOR_ is set.

# COMMANDS

*status* [--timeout=_SECONDS_]
	Show whether every group member could be fenced now, on whichever host it runs. The executor finds out by a dry run of
	an _off_ request for each member; see GetHealth in *org.fencevirt1*(5) for its limits.

	```
	Not ready: wbe3 of group web cannot be fenced: no such domain. Did you mean web3?
	Accepting requests over serial, corosync.

	GROUP  DOMAIN  STATE     LAST ASKED  LAST FENCED  NODE   HOST  PROVEN      FENCEABLE
	web    wbe3    not here  -           -            node3  -     -           no
	web    web1    on        12 s ago    -            node1  kvm1  -           yes
	web    web2    on        -           3 days ago   node2  kvm2  3 days ago  yes
	```

	Each problem follows, with its cause and cure. The first line starts with _Ready_, and the exit status is 0, only if
	every member can be fenced and no problem is a failure. Failures include an unresponsive peer, a group that differs on
	a peer, a missing key, and files that were changed but not reloaded. With _Default=allow_, all domains are listed, and
	one that cannot be fenced is only a warning.

	STATE is _on_, _off_, _unknown_, or _not here_ if no host has such a domain. _off_ means that a request would confirm it.
	Times are from this host's journal; _-_ means no record. LAST ASKED requires a transport that identifies the requesting
	domain. *--json* also tells whether a member could be confirmed off after a crash, and without an operator after a failure of
	its host. Only for root does the verdict include the members' channels.

	With several hosts, a second table says what happens if each is lost: Pacemaker fences it (_pacemaker_ in JSON); another
	host powers it off (_power-off_); its power device confirms a power loss, but a hang needs a person (_read-power_); or
	any loss needs a person (_needs-person_). The last is a warning, as is a power device that does not work. See
	*fenced-power*(8).

	The command answers within three seconds, whatever hangs, and shows what did not answer as _unknown_. For a slow engine
	or fence agent, raise the limit with *--timeout*, to at most 60.

*add* _GROUP_ _DOMAIN_[=_NODE_]...
	Let these domains fence each other: add them to the group's file, enable _fence-virt-listen@serial.socket_, give each a
	channel in its definition and in its running instance, and reload. Prints the commands that create the fence device
	and, with several hosts, keep Pacemaker from giving up.

	_DOMAIN_ is a name, a UUID or _metadata:LABEL_, see *fence-virt-groups*(5). _NODE_ is its name in the guests' cluster, if
	that differs. The argument is split at its last "=", so append "=" to a name that contains one.

	A domain that runs without a virtio-serial controller gets its channel at its next power-off and start. For a transient
	domain, the XML to keep is printed. Channels are made only in this host's QEMU driver, and not under oVirt.

	A domain that this host does not have is refused, unless the host has peers or a remote backend. With several hosts, use
	*--all-hosts*. If a member cannot be fenced yet, or a peer's groups differ, that is only a warning.

*remove* _GROUP_ [_DOMAIN_...]
	Remove these members, or all, and reload. A group without members is deleted, except the last one while _Default=allow_
	is set. A domain that no group needs loses its channel, if that is of the form that *add* makes. The socket stays
	enabled. Naming a domain or group that does not exist is only a warning.

*connect* _HOST_[=_ADDRESS_]...
	Make these hosts the nodes of a corosync cluster, as root over *ssh*(1). Name this host, too. After checking all hosts, it
	installs corosync with apt-get or dnf, creates and copies _/etc/corosync/authkey_, writes _corosync.conf_ (knet, encrypted,
	_two_node_ for two), and enables corosync and _fence-virt-cluster.socket_. It then waits until all hosts are up, for 60
	seconds or *--timeout*. corosync needs UDP port 5405.

	Without _ADDRESS_, one of the hosts must resolve the name to an address of that host, other than 127.0.1.1.

	A cluster that has these hosts is used as it is; a host that lacks its files gets copies. No key is ever overwritten, and no
	_corosync.conf_ but the distribution's unchanged one. After a failure, the steps that were printed remain; run the command
	again. *--dry-run* prints the commands and the file, also for hosts that ssh cannot reach.

*test* _GROUP_
	Run the checks of *doctor* for one group, and show for each member whether it could be fenced. No domain is touched.

*test* _GROUP_ --real [_DOMAIN_] [--yes] [--timeout=_SECONDS_]
	If those checks pass, watch a real fence. *The member is power-cycled.* After you have typed its name, or with *--yes*,
	the command prints what to run on another node of the guests' cluster. It sends no request itself, because only the
	cluster's own request shows that its host map is right.

	```
	This power-cycles web2. Type its name to go on: web2
	Now run on node1:  pcs stonith fence node2   (or: crm node fence node2)
	   4.1 s  web1 asks for a reboot of web2
	   5.0 s  web2 is off: its QEMU process has exited
	   5.0 s  web2 is started again
	Waiting for a request from web2. The proof is saved, so you may press Ctrl-C.
	  48.2 s  web2 asks again
	PROVEN  web1 can fence web2
	```

	The progress is read from the audit records, so the lines of a request appear when it has ended. The test fails if the
	request fails, names another domain, or does not arrive within the timeout (default: 120 seconds, at most 3600). If the
	guest has been identified before, the command then waits as long for a request from it; a missing one is only a warning.

	_DOMAIN_ must run on this host. The default is the member whose last proof is oldest. The proof is kept on this host,
	and *status* shows it as PROVEN.

*doctor*
	Look for every known reason why fencing would fail, and print its cause and cure. Nothing is changed. Besides the
	problems of *status*, it checks this host's files, units, channels, firewall and bridges, and the last hour's denied and
	refused requests. *fence-virtctl-json*(5) lists the checks.

	```
	ok    libvirt answers in 3 ms, and has 14 domains
	FAIL  web2 has no channel, so it cannot fence the other members
	      cause  its definition has none, and the group has no Sources=...
	      cure   fence-virtctl add web web2
	1 failure, 0 warnings
	```

	Commands on lines of their own are for *bash*(1) on this host, in the order shown. A cure that stops a guest, declares a
	host powered off, or belongs on another machine is given in words only. Run *doctor* again afterwards, since one fault
	can hide another. It waits 15 seconds for the backend, and 10 more for libvirt. Unlike *test*, it also checks the
	power devices now, for up to 45 seconds, and fails if one is disabled.

	It cannot see into guests. Of firewalls, it asks firewalld about its zones. Without firewalld, it warns if the chain INPUT of
	iptables drops or rejects anything and no rule accepts just the port. It does not read other nftables rules.

*explain* _REQUESTER_ _ACTION_ [_DOMAIN_]
	Show whether the configuration in force would allow a request, and the lines that decide it. _REQUESTER_ is a domain's
	name or UUID, _key:NAME_, _cid:N_, an address, or several of these as one argument. A domain counts as identified, as on
	a channel. For the actions, see *org.fencevirt1*(5). With several hosts, the target's host checks its own groups too.

	Only entries that match are shown. If _Never=_ protects a domain because its labels are unreadable, that is every label
	of _Never=_. If the requester may not act on any domain, the target's labels are not read.

	For _explain web1 off db1_:

	```
	DENIED   db1 is not in any of the requester's groups
	         web1  /etc/fence-virt/groups.d/web.conf:2  Members=web1
	         db1   /etc/fence-virt/groups.d/db.conf:2   Members=db1
	```

*history* [--since=_TIME_] [--limit=_N_] [_DOMAIN_]
	List the _off_, _on_ and _reboot_ requests in this host's journal, including failed and denied ones, the newest first.
	_DOMAIN_, a name or UUID, selects the requests from or for it. A forwarded request is recorded on the requester's host
	and on the target's. Power-offs of hosts are listed too. For the results, see *fence-virt-journal*(7).

	_TIME_ is _2026-03-01_, _"2026-03-01 12:30"_, _today_, _yesterday_, _@SECONDS_ since the epoch, or an age such as _90s_,
	_30min_, _2h_, _3d_ or _1w_. The default limit is 50; 0 means none.

*key* list
	List the keys with their type and groups, but not their contents.

*key* new _NAME_
	Create a key, reload, and print the commands that copy it to guests and other hosts. Never replaces a key. With *--fx2*,
	the key is FX2-only; see *fence-virt-keys*(5).

*key* rotate _NAME_
	Create a second key of this name, so that both are accepted. If there is one, show which key each guest last used.
	*--finish* revokes the old key; it refuses if the journal shows a guest that still uses it, or none that uses the new one,
	unless *--force* is given.

*add*, *remove* and *key* need root. Except for *key new*, they can be repeated. They keep the comments in group files. If a step
fails, or on SIGINT, SIGTERM or SIGHUP, they undo the earlier steps. A reload also activates all other changes in
_/etc/fence-virt_, so they fail while any file there is invalid.

*check*
	Validate all files in _/etc/fence-virt_, as _systemctl reload fence-virt-exec_ would. Errors are printed with file,
	line and reason.

*host*
	List the other hosts as _up_, _unresponsive_, _down_ or _maintenance_, and show this host's start gate; see
	*fenced-gate*(8).

	Below, _NAME_ is a node name, address or node ID. Run the next three commands on one host: the change propagates to
	connected hosts, and the output names those not reached.

*host* _NAME_ off
	Manually confirm that a host is powered off. Its guests count as off until it rejoins. *If the host is in fact
	running, its guests can be started twice, corrupting their data.* A host that reboots relearns the confirmation from
	its peers, or needs it repeated.

	The confirmation expires after ten minutes if that host has no start gate, or if there are three or more hosts and
	this one is not connected to a majority of them. The output says so; keep the host powered off for that time.

*host* _NAME_ unknown
	Withdraw the "down" state, whether set by confirmation, Pacemaker or maintenance.

*host* _NAME_ forget
	Drop a host that is no longer configured or only votes, and permanently treat its guests as off. Needed only if it was
	not down when removed.

*host* _NAME_ power [_OPTION_...] _AGENT_ _NAME=VALUE_...
	Verify a BMC or PDU of that host, which must be up, and save it on this host; see *fenced-power*(8). It replaces a
	device with the same agent. The password is read from the terminal or standard input. So is any option written as
	_NAME=-_, one per line; secrets on the command line are refused.

	*--may-power-off* lets the device cut the power of the host when that is lost. *--probe*=_ADDRESS_[:_PORT_] says where
	its kernel answers. *--dry-run* verifies the device, but saves nothing.

	*--test-by-power-off* *powers the host off and on now*, and waits up to 20 minutes for its return. It refuses while
	the host runs guests, unless *--force* is given.

*host* _NAME_ power [--remove [--dry-run] [_AGENT_]]
	Check and list the power devices of that host, and fail if one does not work. Or remove one of them, or all.

*metrics* [--output=_FILE_] [--timeout=_SECONDS_]
	Print the status as OpenMetrics text, or atomically replace _FILE_ with it. The timeout is 20 seconds by default. The exit
	status is 0 even if the host is not ready. See *fence-virt-metrics*(8) for the metrics, a timer and alert rules.

*import* _FILE_
	Translate a legacy configuration. Prints the new files as a diff, and every line of _FILE_ that has no equivalent or
	changes meaning. _FILE_, or _-_ for standard input, is one of:

	- fence_virtd's _fence_virt.conf_
	- a host's _cluster.conf_ with a _<fence_xvmd>_ element
	- a guest cluster's _cluster.conf_ with fence_xvm or fence_virt devices. The nodes' domains become a group that every
	  key holder may fence.
	- a fence_xvmd command line

	Nothing is written without _--apply_.

# OPTIONS OF ADD, REMOVE AND KEY

*--all-hosts*
	Also run the command on each host in _corosync.conf_ or _Hosts=_, except those in _VotingOnly=_, as root over *ssh*(1). No
	host is changed unless a dry run succeeds on all. After a later failure, the message says which hosts are done; run the
	command again. *key new* and *key rotate* copy this host's key, also one that exists, and never replace another.

*--dry-run*
	Show what would change. The rest of the configuration is not validated.

*--no-channel*
	Change neither domains nor sockets. This also works while libvirt is down. Not for *key*.

*--key*=_NAME_
	Also let the holders of this key fence the members. May be repeated. No network socket is enabled. Only for *add*.

*--exact*
	Remove the members that are not named. Only for *add*.

*--allow-absent*
	Accept domains that this host does not have. Only for *add*.

# IMPORT OPTIONS

*--apply*
	Write the new files. Existing files are never modified: if one has different contents, nothing is written.

*--root*=_DIR_
	Read the old key and write the new files below _DIR_ instead of _/_. Links are followed, so _DIR_ must be writable
	only by root.

*--verify*
	Instead of reading a file, check that the running executor could fence, by the dry run of *status*. A missing listener
	is expected. Absent members and shared disks are warnings; any other failure gives exit status 1. The commands that
	_--apply_ prints run this before they stop fence_virtd.

# IMPORTED SETTINGS

Permissions are preserved exactly, with two exceptions:

- TCP and multicast requests must be authenticated, even if the old host had _hash="none"_.
- Requests over a serial port, virtio channel or vsock need no key, since the host identifies the domain. Group members may
  always fence each other over these transports.

[[ *Old setting*
:[ *New setting*
|  no _groups_
:  _[Policy] Default=allow_: every key holder may do everything
|  _groups_
:  one file per group in _/etc/fence-virt/groups.d_, see *fence-virt-groups*(5)
|  _uuid_
:  _Members=_
|  _ip_
:  _Sources=_
|  _key_file_
:  a copy in _/etc/fence-virt/keys_; _/etc/cluster/fence_xvm.key_ is used in place
|  _hash_, _auth_
:  _[Authentication]_ in _/etc/fence-virt/fence-virt.conf.d/imported.conf_
|  _uri_, _uri1_ and so on
:  _[Libvirt] URI=_ in the same file
|  _listener_, _address_, _port_
:  a drop-in for the socket unit, such as _fence-virt-listen@tcp.socket_
|  _interface_
:  a drop-in for _fence-virt-listen@multicast.service_
|  _path_ of the serial listener
:  _BindDirectory=_ in _/etc/fence-virt/channels.conf_

In a guest cluster's _cluster.conf_, the first _<device>_ with its _<fencedevice>_ determines the listener and the key:
fence_xvm means multicast; fence_virt means TCP with _ipaddr_, vsock with _vsock_, and otherwise serial. _key_file_ must
exist at the same path on the host. Every attribute that is not translated is reported, as are devices that differ from the
first. A command line is split as by a shell, without expansion.

# EXIT STATUS

0 on success, 1 on failure, 2 on a usage error.

*status* fails unless it says _Ready_. *doctor* and *test* fail if a check fails; warnings do not count. *explain* fails if the
request is denied, or its target is not found. *check* fails for an invalid configuration, and *import* if it is blocked.

# FILES

_/var/lib/fence-virtctl/UUID_
	The proofs of *test --real* for this domain: the time and the requester, one per line. Its modification time is that of
	the last proof.

# EXAMPLES

Let two guests fence each other, and prove it once their cluster has the fence device:

```
fence-virtctl add web web1=node1 web2=node2
fence-virtctl test web --real
```

Migrate from fence_virtd:

```
fence-virtctl import /etc/fence_virt.conf
fence-virtctl import /etc/fence_virt.conf --apply
```

The second command prints the commands that switch over: an imported drop-in makes systemd stop fence_virtd when the new
socket starts. On failure, fence_virtd is started again.

Import from a running fence_xvmd:

```
ps -o args= -C fence_xvmd | fence-virtctl import -
```

# SEE ALSO

*fence-virt*(7), *fence-virtctl-json*(5), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-keys*(5), *fenced-exec*(8)
