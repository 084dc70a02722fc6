fence-virtctl(8)

# NAME

fence-virtctl - set up, check and test fencing on a host

# SYNOPSIS

*fence-virtctl* [_COMMAND_] [_OPTION_...]

# DESCRIPTION

This page is the reference. The guides in _/usr/share/doc/fence-virt-host/docs_ show the commands in the order in which
you need them, beginning with _setup.md_.

The default command is *status*. Every command except *import* takes *--json*, see *fence-virtctl-json*(5).
*help* [_COMMAND_] and *--help* print a help text, and *--version* the version. Completion for bash and zsh is installed.

In place of a domain, you can give its node name from _Nodes=_, except in *gate*. If a domain has that name too, the domain is meant. A command that takes a
_GROUP_ considers only the nodes of that group. Any other command refuses a node name that stands for different domains in different groups.

*status*, *explain* and *metrics* need root or the polkit action _org.fencevirt1.explain_. *history* needs read access to the
system journal. The other commands need root.

A _GROUP_ may be given as the name or path of its file, such as _web.conf_.

A command that waits for more than two seconds says on standard error what it waits for. On a terminal, that is one line, which is
erased afterwards.

Control characters in names are printed as "?". On a terminal, text other than commands is wrapped, and coloured unless
_$NO\_COLOR_ is set.

# INSPECTION COMMANDS

*status* [--timeout=_SECONDS_]
	Show whether every group member could be fenced now, on whichever host it runs. The first line is the verdict; see THE STATUS.

	A host or backend that does not answer within three seconds is shown as _unknown_. For a slow engine or fence agent, raise *--timeout*,
	to at most 60. A connected host gets three seconds more to report its own result.

	On connected hosts, the status also checks that all hosts have the same groups and keys, the same configuration and key of corosync, and the same
	values of _Nodes=_, _Default=_, _Never=_, _MinimumHash=_, _UnknownIsOff=_, _PowerAgents=_, _VotingOnly=_ and the settings of _[Power]_.

*doctor*
	Look for every known reason why fencing would fail, and print its cause and cure. *doctor* starts idle services for its trials, and changes nothing else. It reports the
	problems of *status*, and adds the checks that take longer: the executor's check of the configuration, shared images, the names in
	corosync.conf, the power devices, and the last hour's denied and refused requests. A disabled power device is a failure here, although
	it is a warning in the status. Otherwise *doctor* fails only if *status* does. *fence-virtctl-json*(5) lists the checks. The last line repeats what
	follows _Ready, but_ in the status.

	```
	ok    libvirt answers in 3 ms, and has 14 domains
	FAIL  web2 has no channel, so it cannot fence the other members
	      cause  its definition has none, and the group has no Sources=...
	      cure   fence-virtctl add web web2
	1 failure, 0 warnings
	```

	Commands on lines of their own are for *bash*(1) on this host, in the order shown. A cure that stops a guest, declares a
	host powered off, or belongs on another machine is given in words only. Run *doctor* again afterwards, since one fault
	can hide another.

	It waits 15 seconds for the backend, 10 for each of up to two queries of libvirt, 3 for the images, and 45 for the power
	devices, which it checks anew. It cannot see into guests. Unlike *status*, it reads the firewall even if all members have a channel.

*test* _GROUP_
	Run the checks of *doctor* for one group, without contacting power devices. No domain is touched.

*test* _GROUP_ --real [_DOMAIN_] [--yes] [--timeout=_SECONDS_]
	If those checks pass, watch a real fence. *The member is power-cycled.* After you have typed its name, or with *--yes*,
	the command prints what to run on another node. It sends no request itself, because only the cluster's own request
	shows that its host map is right. An earlier fence that has failed is only a warning here, since this test can settle it.

	```
	Now run on node1:  pcs stonith fence node2   (or: crm node fence node2)
	   4.1 s  web1 asks for a reboot of web2
	   5.0 s  web2 is off: its QEMU process has exited
	   ...
	PROVEN  web1 can fence web2
	```

	The test fails if the request fails, names another domain, or does not arrive within the timeout (default: 120 seconds,
	at most 3600). If the guest has been identified before, the command then waits as long for it to ask again; silence is
	only a warning.

	_DOMAIN_ must run on this host. The default is the member whose last proof is oldest. *status* shows the proof as
	PROVEN.

*explain* _REQUESTER_ _ACTION_ [_DOMAIN_]
	Show whether this host's configuration in force would allow a request, and the matching lines. _REQUESTER_ is a domain,
	_key:NAME_, _cid:N_, an address, or several of these as one argument. A domain counts as identified, as on a channel, but not
	together with an address.
	With several hosts, the target's host checks its own groups too. For _explain web1 off db1_:

	```
	DENIED   db1 is not in any of the requester's groups
	         web1  /etc/fence-virt/groups.d/web.conf:2  Members=web1
	         db1   /etc/fence-virt/groups.d/db.conf:2   Members=db1
	```

*history* [--all-hosts] [--since=_TIME_] [--limit=_N_] [_DOMAIN_]
	List the _off_, _on_ and _reboot_ requests in this host's journal, the newest first. The list also has the losses, returns,
	power-offs and maintenance of other hosts, and confirmations and pauses with their user. _DOMAIN_ selects the requests from or for
	that domain, or the records about a host of that name. For the results, see *fence-virt-journal*(7).

	*--all-hosts* merges the records of all connected hosts by time, so their clocks should agree; see OTHER HOSTS. A forwarded
	request has one row, and so has a loss that several hosts have noticed. A host that does not answer is named below the list,
	and the exit status is still 0.

	A request has one row, with its final result. If another of its records has a failure, the row adds that, as in
	_rebooted (also unfinished)_. Equal attempts of one requester share the row of the newest, as in _unreachable (60 times since
	03:12:19)_. A new row begins when a domain or host has changed its state, or after 20 minutes without an attempt.

	A row says what has happened, and usually leaves out the record's advice, because *status* has the cure that applies now. Lines are
	wrapped at 120 columns, or at the width of a narrower terminal. *--json* and *journalctl -t fence-virt* have each record with its
	whole reason.

	_TIME_ is _2026-03-01_, _"2026-03-01 12:30"_, _today_, _yesterday_, _@SECONDS_ since the epoch, or an age such as _90s_,
	_30min_, _2h_, _3d_ or _1w_. The default limit is 50 rows, or 50 records with *--json*; *--limit=0* shows all. With a limit,
	the rows are made from the newest 10000 records of each other host.

*check*
	Validate all files in _/etc/fence-virt_, as a reload would.

*metrics* [--output=_FILE_] [--timeout=_SECONDS_]
	Print the status as OpenMetrics text, or atomically replace _FILE_ with it; see *fence-virt-metrics*(8). The default
	timeout is 20 seconds.

# THE STATUS

*status* makes a dry run of a fence of every member, and examines what a fence needs on the host. Each problem that it finds is either a _failure_ or a
_warning_, and is printed with its cause and its cure. *fence-virtctl-json*(5) lists all problems.

## The three verdicts

*Ready: 4 of 4 guests can be fenced*
	As far as the host can tell, every member can be fenced now, could be fenced after a crash, and would come back from a reboot. The exit status is 0.
	The line also counts the nodes of the guests' clusters that are left to another fence device. A note below it says if no guest of a group with channels has asked yet.

*Ready, but* ...
	No problem is a failure, but a warning says that a failover could still go wrong. The exit status is 0. The rest of the line says what would go wrong:

	- _a stopped guest could not be fenced_, as with a shared boot disk on a single host;
	- _a rebooted guest may not come back_, as with an inactive libvirt network, a missing disk, or a start that is held;
	- or a problem that may defeat a request, such as a node that was not added, a firewall that may block it, a group that does not allow _reboot_, or a guest's last fence that has failed.

*Not ready:* ...
	A member cannot be fenced, or another problem is a failure, such as an unresponsive host, a failed unit, or files that were changed
	but not reloaded. The rest of the line names the failure to cure first. The exit status is 1.

## In scripts and alerts

- The exit status does not tell _Ready_ from _Ready, but_. Use _fully\_ready_ of *--json* for that.
- Other warnings leave the verdict at _Ready_. Among them are a host that is _down_, a power device that does not work, a host whose loss would
  need a person, a fence that is still waiting, and a member that has stayed off since its fence. Watch the problems too, as the alerts of *fence-virt-metrics*(8) do.
- Run the status as root. For another user, the verdict leaves out this host's channels, network and trials, and libvirt's networks and pools.
- All connected hosts print the same verdict, so ask any of them. But a host that is cut off speaks only for itself, and a host in maintenance says _Not ready_
  while the others say _Ready_ and name it as _out of service_.
- Each host asks all others during a call, so the cost of a call grows with the square of their number.
- After a failed fence, the verdict can stay _Ready, but_ or _Not ready_ until a later fence succeeds; see _last-fence-failed_ in *fence-virtctl-json*(5).
- With _Default=allow_, every domain is listed, and a domain that cannot be fenced is only a warning.
- A dry run cannot foresee everything; see GetHealth in *org.fencevirt1*(5). Only *test --real* proves a fence.

## The output

```
Not ready: wbe3 of group web cannot be fenced: no such domain. Did you mean web3?
Accepting requests over serial, corosync.
Backend: cluster.

GROUP  GUEST  STATE     LAST ASKED  LAST FENCED  NODE   HOST  PROVEN      FENCEABLE
web    wbe3   not here  -           -            node3  -     -           no
web    web2   on        12 s ago    3 days ago   node2  kvm2  3 days ago  yes
```

STATE is _on_, _off_, _unknown_, or _not here_ if no host has such a domain. FENCEABLE is _elsewhere_ for a member that
_AllowAbsent=_ leaves to another host. If no other host takes part in its group, such a member is _not created_, and FENCEABLE is _not yet_.
The times are from this host's journal; LAST FENCED also counts the last 200 fences of each host that
answers. LAST ASKED requires a transport that identifies the requesting domain. A column that is empty in every row is left out.

With several hosts, a second table says what happens if each is lost: Pacemaker fences it (_pacemaker_ in JSON);
another host powers it off (_power-off_); its power device confirms a power loss, but a hang needs a person
(_read-power_); or any loss needs a person (_needs-person_). For a host that is
_unresponsive_ already, the table says only what will happen without a person.

The problems follow the tables. A problem of another host is marked _reported by kvm2_, and its cure _on kvm2:_.

During an incident, the lines after the verdict say what to do: _This needs you_, with one command, or _No action needed_. An incident is a lost host,
a fence that waits, or a failed fence whose cause lasts. Each such fence follows, after _Blocked:_. The tables then leave out what another loss would do.

```
Not ready: kvm2: does not answer
This needs you: if you can log in to kvm2, repair the network between the hosts. Only if you cannot,
                switch it off by hand, or run:
    fence-virtctl host kvm2 power-off
```

## Trials

A service that is idle may be unable to start. So the status makes _trials_: it starts the idle services that a fence needs, and sends a harmless request through
the serial, TCP and multicast listeners. A trial leaves no audit record, counts towards no limit, and reaches no guest or power device.

systemd logs each start. The status therefore relies on the last successful run of some services, and *metrics* does so for the listeners too, which keeps
the journal of an idle host quiet. *doctor* starts all of them.

A listener that this host cannot reach is only started, and gets no request. That applies to vsock and IPv6 multicast, to a listener with _BindToDevice=_ or _IPAddressDeny=_, and to
a port that the firewall closes on the loopback interface.

# GROUP AND KEY COMMANDS

These commands reload the executor, and so fail while any file in _/etc/fence-virt_ is invalid. If a step fails or they are
interrupted, they undo the earlier steps. They keep the comments in group files and, except for *key new*, can be repeated.

Like *import*, they say who gains, loses and keeps access. These lines state the policy, not whether a transport works:

```
Access: key:web may no longer fence web3.
```

*add* _GROUP_ _DOMAIN_[=_NODE_]...
	Let these domains fence each other: add them to the group, enable _fence-virt-listen@serial.socket_, and give each a
	channel. Then print the commands that create the fence device in the guests' cluster. On a connected host,
	*add* and *remove* name the hosts that they have not changed.

	For a group without channels, the printed commands name the active listener and its address, so enable that listener first. The device of such a group
	has a _pcmk\_host\_map_. If multicast requests can reach other hosts, the map names the domains by UUID. When a member then gets a new UUID, the status
	warns until *add* has printed the new map.

	The printed commands are for pcs and this project's agent. For other commands, repeat *add* with *--dry-run --json*, and see *next* in *fence-virtctl-json*(5):

	- For crmsh, take *next.crm*, or *next.without_map.crm* for a device with _node\_names=1_, and *next.crm_property*.
	  *next.crm_update* updates a device that has a map.
	- The distribution's agent and fence_virtd do not know _node\_names_. Take *next.pcs* or *next.crm*, which have a map.

	On connected hosts, _stonith-max-attempts=INFINITY_ keeps Pacemaker trying after the loss of a host; Pacemaker 3.0.2 and later
	prefer the name _fencing-max-attempts_. With more than two members, _concurrent-fencing=true_ lets it fence several nodes at
	once, which is the default since Pacemaker 3.0.

	_DOMAIN_ is a name, a UUID or _metadata:LABEL_, see *fence-virt-groups*(5). _NODE_ is its name in the cluster, if that
	differs. The argument is split at its last "=", so append "=" to a name that contains one. _pcmk\_host\_map_ has the opposite order, so *add* refuses a pair
	that looks like _NODE_=_DOMAIN_, unless you give *--exact*.

	A domain that runs without a virtio-serial controller gets its channel at its next power-off and start. For a transient
	domain, the XML to keep is printed. Channels are made only in this host's QEMU driver, and not under oVirt.

	*add* refuses if a key would lose access to a member. That happens with the first group of a host, which ends _Default=allow_. Keep the key
	with *--key*, or accept the loss with *--exact-keys*. *add* also refuses a new group whose name
	suggests that you have left out _GROUP_, unless you give *--exact*. It warns of a new group whose name resembles another's, and of a group in which only
	some members have a channel.

	On a host without peers and without _OnlyHost=yes_, a member that boots from shared storage cannot be fenced once it has
	stopped. If any group has such a member, the command ends by asking whether another host can run it. The answer _no_
	or _n_ has the effect of *--only-host*, and any other answer changes nothing. With *--json*, or if standard input or output is not a terminal, the command warns instead of asking.
	With *--dry-run*, it neither asks nor warns.

*add* [_GROUP_] --only-host
	Set _OnlyHost=yes_, and change nothing else. _GROUP_ must exist; the setting covers all groups.

*remove* _GROUP_ [_DOMAIN_...] [--key=_NAME_]...
	Remove these members and keys from the group; with neither, all members. *A removed member that has the group's key can
	still fence the others*, until the key is rotated.

	An empty group is deleted, except the last one while _Default=allow_ is set. A domain
	that no group needs loses the channel that *add* made; the socket stays enabled. An unknown name is only a warning.

*dismiss* _NAME_
	Discard what the witnesses have seen of this domain, on this host or with *--all-hosts*; see "Which domain is the node" in *fence-virt*(7). Use it
	for an objection or a warning that is outdated, and that no monitor will end. *If the objection is right, the next fence may succeed while the node runs*,
	unless a monitor sees the cause again before. The name of a node discards only warnings, since another cluster may have that name too.

*key* list
	List the keys with their type, groups and fingerprint, by which hosts can be compared. A credential has no fingerprint,
	nor does a key that may be guessable (under 32 bytes, text, or repetitive), since it would let a reader test guesses.

*key* new _NAME_ [--fx2]
	Create a key, and print the commands that copy it to guests and other hosts. Never replaces a key. With *--fx2*, the
	key is FX2-only; see *fence-virt-keys*(5).

*key* rotate _NAME_ [--fx2]
	Create _NAME.next.key_, by default of the same type, so that both keys are accepted. If it exists, show which key each
	guest last used.

*key* rotate _NAME_ --finish [--force]
	Revoke the old key. Unless forced, this refuses while a guest may still need it; see KEY ROTATION in *fence-virt-keys*(5).

*key* remove _NAME_ [--force]
	Delete a key, with its successor if it is being rotated. Refuses for a credential, and while a group names the key.
	*--force* is needed for _amqp_, and if the holders would lose access that _Default=allow_ or an address gave them.

	The host remembers a removed or revoked key, and refuses a copy of it from a host that has missed the command.

## Options

*--all-hosts*
	Also run the command on each host in _corosync.conf_ or _Hosts=_, except those in _VotingOnly=_; see OTHER HOSTS.
	No host is changed unless a dry run succeeds on all. After a later failure, run the command again. *key new* and *key
	rotate* copy this host's key, also one that exists, and never replace another.

*--dry-run*
	Show what would change. The rest of the configuration is not validated.

*--no-channel*
	*add*, *remove*: change neither domains nor sockets. This also works while libvirt is down.

*--key*=_NAME_
	*add*: also let the holders of this key fence the members. May be repeated. No network socket is enabled.

*--replace*
	*add*: remove each member whose node the command gives to a new one, in the same step. A member only loses its pair if it is one by label, or if its node goes to
	another member. The new member inherits _AllowAbsent=_. Stop the old domain first: from then on, a fence of the node stops only the new one.

*--exact*, *--exact-keys*
	*add*: remove the members, or the keys, that are not named. Other _Sources=_ stay.

*--allow-absent*
	*add*: accept domains that do not exist yet or are on an independent host, and list all named ones in _AllowAbsent=_. Not needed with peers or
	a remote backend.

*--only-host*
	*add*, *import*: declare that no other host ever runs this host's guests, by writing _OnlyHost=yes_ to
	_/etc/fence-virt/fence-virt.conf.d/only-host.conf_. *If another host does run one, it is reported as fenced while it
	runs*; see *fence-virt.conf*(5). Refused on a connected host, with *--all-hosts*, and if a later file overrides the setting.

# HOST COMMANDS

*connect* [_USER_@]_HOST_[=_ADDRESS_]... [--remove [_USER_@]_HOST_]... [--dry-run] [--timeout=_SECONDS_]
	Make these hosts, including this one, the nodes of a corosync cluster; see OTHER HOSTS. It installs corosync with apt-get
	or dnf, distributes _authkey_ and _corosync.conf_ (knet, encrypted, UDP port 5405), enables corosync and
	_fence-virt-cluster.socket_, and waits until all hosts are up, by default for 60 seconds at each stage. A drop-in restarts that
	corosync after a crash. Without _ADDRESS_, one of the hosts must resolve the name to an address other than 127.0.1.1.

	To change the cluster later, repeat the command. For example, _connect kvm1 kvm2 kvm3_ adds kvm3. Only *--remove* removes a
	host. One command can make several of these changes:

	- If a machine has got a new hostname, name it by that hostname, and its node is renamed.
	- If you give a host another _ADDRESS_, or the machine no longer has the address of its node, the node gets the new address. corosync is then
	  restarted on all hosts.
	- A reinstalled or new machine can take the place of a host, but only while that host counts as down.

	*connect* gives a joining host the others' groups, keys, settings files, _channels.conf_, working power devices, enabled
	listeners and timer for the metrics. It does not copy _system-uuid_, credentials or drop-ins of units. It refuses if the others disagree, or if the joining
	host has a different group or key of the same name. If no host is connected yet, it copies from the hosts that have groups to
	those that have none, provided that the former agree.

	A connected host cannot be the only host, so *connect* deletes the file that *--only-host* has written. If another file sets _OnlyHost=yes_, or that
	file has further settings, *connect* refuses, and prints the command that removes the line.

	Each *--remove* takes the host that follows it out of the cluster. Name all hosts that stay, or none. The host must be down, or
	else have the same groups as the others and run no member. Its node and its power devices are removed from the other hosts. If
	only one stays, that becomes a single host.

	On a removed host, the command disables corosync, and renames _corosync.conf_ to _corosync.conf.removed_. It deletes _authkey_,
	_power.conf_, and the keys that the other hosts have too. The host's start gate stays closed. If the host cannot be reached,
	repeat the command once it can. A host that has never joined becomes a single host again, and keeps the guests' keys.

	*connect* edits the node list only in a _corosync.conf_ that it has written itself, and that has no second link, quorum device or numbers
	of votes. In such a file it also maintains _two_node_. While Pacemaker runs on the hosts, *connect* only adds nodes.

	In any other cluster, you edit the node list yourself. *connect* then copies the cluster's files to a host that lacks them, and *--remove* does the rest of a removal
	once you have removed the node. If every host has the same changed _corosync.conf_ or key, *connect* makes corosync load it. *connect* never overwrites a key of corosync.

	All hosts are checked before any is changed. Those that corosync does not connect yet must exchange datagrams on its port,
	unless it has several links or does not use UDP. A host gets its start gate only once corosync has connected it. After a later
	failure, the command says what does not work, and prints the command that goes on and the one that goes back. *--dry-run* prints
	the commands and the file, also for hosts that ssh cannot reach.

*host*
	List the other hosts as _up_, _unresponsive_, _down_ or _maintenance_, and show this host's start gate.

	Below, _NAME_ is a node name, address or node ID. *confirm-off*, *unknown* and *forget* propagate to the connected hosts, and name
	those not reached.

*host* _NAME_ power-off [--yes] [--force]
	*Cut the power of a host now, which stops all its guests.* The command asks for the host's name on standard input, unless *--yes* is given.
	It uses this host's power devices for that host, in their order, also those without *--may-power-off*. It succeeds once the
	host's guests count as off on the evidence of a device. The host stays off.

	The command refuses a host that is _up_. Without *--force*, it also refuses in these cases, because the host may be in service:

	- The host's fence-virt does not answer, but the host is a member of corosync.
	- With AMQP, the host is connected to the broker, or it answers the probe and is not in maintenance.
	- The host on which you type the command is in maintenance, has lost corosync or the broker, or lacks a majority.

	See "By an operator" in *fenced-power*(8).

*host* _NAME_ power-on
	Switch a host on through its power devices. The command refuses until a confirmation that lasts only ten minutes has expired.

*host* _NAME_ confirm-off [--force]
	Manually confirm that a host is powered off. This switches nothing. Its guests count as off until it rejoins. *If the host is in fact
	running, its guests can be started twice, corrupting their data.* A host that reboots relearns the confirmation from
	its peers, or needs it repeated.

	For up to five seconds, the command first looks for evidence that the host runs. It refuses if its BMC says "on", if it
	accepts a connection on port 22, or if this host is itself in maintenance. With a power device, it uses that device's
	_Probe=_, and a refused connection counts too. *--force* overrides the evidence, which _journalctl -t fence-virtctl_ then
	shows. A host that is connected is refused in any case.

	In three cases the confirmation lasts only ten minutes, and the output says so. Keep the host powered off for that time.
	Afterwards, the fences of its guests fail again, until the host returns or you repeat the confirmation.

	- This host cannot rely on the start gate of that host; see *fenced-gate*(8).
	- That host has not declared some members. The confirmation then expires for those members only.
	- There are three or more hosts, and this one is not connected to a majority of them.

*host* _NAME_ unknown
	Withdraw the "down" state, whatever has set it.

*host* _NAME_ forget
	Drop a host that is no longer configured or is listed in _VotingOnly=_, and permanently treat its guests as off. You need this command only if the host was
	not down when it was removed.

*host* _NAME_ power [_OPTION_...] _AGENT_ _NAME=VALUE_...
	Verify a power device of that host, which must be up, and save it on this host; see *fenced-power*(8). It replaces a
	device with the same agent. The password is read from the terminal or standard input, as is any option written as
	_NAME=-_. Secrets on the command line are refused.

	*--may-power-off* and *--probe*=_ADDRESS_[:_PORT_] set _MayPowerOff=_ and _Probe=_. *--dry-run* saves nothing.
	*--all-hosts* saves the device on every host but _NAME_, and also works with *--remove*.

	*--test-by-power-off* *powers the host off and on now*, and waits up to 20 minutes for its return. It refuses while
	the host runs guests, unless *--force* is given. A host in maintenance does not report its
	guests, so check that it runs none, and give *--force*. Its boot then ends the maintenance. Without _NAME=VALUE_, it tests the saved device; _AGENT_ is then needed
	only to choose between two.

*host* _NAME_ power --new-password [--all-hosts] [--dry-run] [_AGENT_]
	Verify and save another password for a saved device. Its other settings stay, and so does the result of its real test.

*host* _NAME_ power --cancel
	Stop repeating a power-off or power-on of that host. Its power stays as it is.

*host* _NAME_ power [--remove [--dry-run] [_AGENT_]]
	Check and list the power devices of that host, and fail if one does not work. Or remove one of them, or all.

*maintenance* [--end] [--dry-run]
	Take this host out of service by stopping corosync. The other hosts then count its guests as off, and keep fencing. The host starts
	no member until corosync starts again: at a boot, in an upgrade of its package, or by *--end*. That option waits up to a minute for the start
	gate to open, or 15 seconds if no other host answers. The status and the history show the user and the time.

	The command first checks that the others will accept the maintenance, and changes nothing otherwise. It refuses while a member runs
	here, and prints the commands that move it with its autostart, or shut it down. It also refuses if no other host is up, if a minority of the hosts
	would be left, if the hosts' groups differ, or if this host's start gate is not open. With Pacemaker on the hosts, use
	*pcs cluster stop* instead. With a broker, shut the host down.

*pause* _DURATION_|--end [--all-hosts] [--dry-run]
	Keep this host from powering others off, for a time such as _30min_ or _2h_, and at most 24 hours. A new pause replaces the present
	one. *--all-hosts* pauses the hosts that answer, and then fails if another does not. See "Pausing" in *fenced-power*(8).

# OTHER HOSTS

*connect* and *--all-hosts* run their commands as root over *ssh*(1). They use the first of these logins that works: root's ssh
with its own configuration; root's ssh as the user root; and the ssh of the user who has called *sudo*(8). *connect* also takes
_USER_@_HOST_. A user other than root must be allowed to run sudo there without a password.

# GATE COMMANDS

These act on this host only, and work without the executor. *fenced-gate*(8) explains the start gate, held starts and images
in doubt.

*gate*
	Show whether the start gate is open, and list the held starts with what each waits for.

	```
	The start gate is open.
	DOMAIN  HELD START  WAITS BECAUSE
	web2    restart     another host holds its start lock
	```

*gate* boot _DOMAIN_
	Set aside the managed save image of the domain with this name, and boot it. A transient domain whose restart is held or was dropped boots from
	the definition that its fence has kept.

*gate* resume _DOMAIN_
	Resume it from an image that is in doubt. *If the guest has been fenced or has run elsewhere since it was saved, this can
	corrupt its data.* An image that is known to be older than a fence is refused.

	Like *virsh start*, *boot* and *resume* ask no other host, and wait for no hook. They refuse while the gate is closed, and if the domain was last
	seen running on another host. They miss a start that this host has not heard of, so check the other hosts first.

*gate* cancel _DOMAIN_
	Drop the held start that *gate* lists under this name or UUID, or the warning about a dropped one. The domain's autostart setting stays.
	If libvirt is at work on that start, the command waits up to three seconds for the result. It fails if libvirt has launched QEMU or may
	still do so, and then names the command that stops or shows the guest. In either case the host makes no further attempt.

*gate* open [--force]
	Open the gate without the other hosts. *A host that treats this one as down then reports its running guests as off*, so
	follow "Overriding the gate" in _runbook.md_. Without *--force*, the command only explains that, and fails.

# IMPORT

*import* _FILE_ [--apply] [--only-host] [--root=_DIR_]
	Translate a legacy configuration. Prints the new files as a diff, and every line that has no equivalent or changes
	meaning, and where this host will answer otherwise than fence_virtd. _FILE_, or _-_ for standard input, is one of:

	- fence_virtd's _fence_virt.conf_
	- a host's _cluster.conf_ with a _<fence_xvmd>_ element
	- a guest cluster's _cluster.conf_. The nodes' domains become a group that every key holder may fence. The first
	  device determines the key, which must exist at the same path on the host, and the transport: multicast for fence_xvm;
	  for fence_virt, TCP with _ipaddr_, vsock with _vsock_, and otherwise serial.
	- a fence_xvmd command line, as from _ps -o args= -C fence_xvmd_. It is split as by a shell, without expansion.

	*--apply* writes the files, unless one exists with different contents, and prints the command with *--swap*.
	*--root* reads the old key and writes below _DIR_, which must be writable only by root, since links are
	followed.

	Like *add*, *--apply* asks or warns about domains that boot from shared storage, except with *--root*. To find them, it starts
	or reloads the executor, which does not disturb fence_virtd. If fence_virtd has another backend than libvirt, there is no
	question, and *--only-host* is refused.

*import* _FILE_ [--apply] --swap
	Replace fence_virtd. Without *--apply*, _FILE_ must have been imported, as *--compare* checks. The command restarts the executor, runs
	*--verify*, starts the new listener in place of fence_virtd, and sends a trial request through it, as *status* does. If this host cannot reach the listener, the
	command only starts it, and says so.

	If the listener does not start or the request does not come through, the command fails, restores the daemon that ran before, and names it. The imported files
	stay. If fence_virtd cannot be started again, the new socket stays too.

	The swap is refused in these cases:

	- _FILE_ has a URI that fence-virt cannot use, such as a remote one.
	- _FILE_ lets guests ask without a key.
	- A serial listener has no usable _path_, and _channels.conf_ has no _BindDirectory=_.
	- fence_virtd runs outside _fence_virtd.service_.

*import* _FILE_ --compare
	Check that _FILE_ and its key have been imported. _FILE_ counts as imported if it equals the copy that *--apply* keeps in
	_/var/lib/fence-virt-accepted/fence\_virt.conf_, or if each file that *--apply* would write exists with those contents. After the swap,
	a start of _fence_virtd.service_ runs this for _/etc/fence_virt.conf_, and then restarts the executor in its place.

*import* --verify
	Check that the running executor could fence, like *status*. A missing listener is expected, and absent members and
	shared disks are only warnings. It fails if the interface of a multicast listener does not exist.

Permissions are preserved, with two exceptions: TCP and multicast requests must be authenticated, even after _hash="none"_;
and members may always fence each other over a channel or vsock, without a key.

[[ *Old setting*
:< *New setting*
|  no _groups_
:  _Default=allow_
|  _groups_, _uuid_, _ip_
:  files in _groups.d_, _Members=_, _Sources=_
|  _key_file_
:  a copy in _keys_; _/etc/cluster/fence_xvm.key_ is used in place
|  _hash_, _auth_, _uri_, _uri1_... (up to 16, only local ones)
:  _[Authentication]_ and _URI=_ in _fence-virt.conf.d/imported.conf_
|  _listener_, _address_, _port_, _interface_
:  drop-ins for the listener's units
|  _path_ of the serial listener
:  _BindDirectory=_ in _channels.conf_. Without a usable _path_, set it before the swap.

# EXIT STATUS

0 on success, 1 on failure, 2 on a usage error.

*status* fails if the verdict is _Not ready_; *metrics* succeeds whatever the verdict. *doctor* and *test* fail if a check fails; warnings do not count.
*explain* fails if the request is denied, or its target is not found.

# FILES

_/var/lib/fence-virtctl/UUID_
	The proofs of *test --real* for this domain: the time and the requester, one per line.

_/var/lib/fence-virtctl/map-GROUP_
	The UUIDs and names in the last map of UUIDs that was printed for the group. The status warns if a member of that name has another UUID.

_/var/lib/fence-virtctl/removed-keys_
	The fingerprint and the name of each removed or revoked key. Delete a line to accept that key again.

# SEE ALSO

*fence-virt*(7), *fence-virtctl-json*(5), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-keys*(5), *fenced-gate*(8)
