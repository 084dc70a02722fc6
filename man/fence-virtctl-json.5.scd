fence-virtctl-json(5)

# NAME

fence-virtctl-json - machine-readable output of fence-virtctl

# SYNOPSIS

*fence-virtctl* _COMMAND_ --json++
_/usr/share/fence-virt/schema/\*.json_

# DESCRIPTION

With *--json*, *fence-virtctl*(8) prints one JSON object on one line. Messages go to standard error. The exit
status is unchanged. A usage error prints no object. Each document has a JSON Schema (draft 2020-12)
named after its section, such as _status.json_.

Every object has *schema*, which is 1. While it is 1, fields keep their names, types and meanings. Fields and IDs may be added,
so ignore unknown ones. Wording may change.

Times are seconds since the epoch, or null without a record. In names, invalid UTF-8 becomes "?", and control characters may
too; identify a domain by its UUID. Names may contain quotes and markup, so escape them for HTML or a shell.

# DOCUMENTS

## error

Printed by a command that fails before it has a result. *error* has a *message*, and an *id*:
*permission-denied*, *executor-unavailable* or *failed*. To status and doctor, a dead executor is a problem.

## status

*ready*, *summary*, *problems*
	Whether no problem of any connected host is a failure; the text's first line; see PROBLEMS.

*fully_ready*
	It is *ready*, and no warning has a *limit*: stopped members could be fenced too, and rebooted ones would come back.

*host*, *backend*, *transports*
	This host's name, backend (null if unknown) and active transports.

*paused_until*
	The end of this host's pause of the power-off, or null.

*maintenance*
	Null unless this host is in maintenance. It has *since* and *user*, each null if unknown, and *acknowledged*: whether another host has
	confirmed that it was told.

*waiting*
	The fences that this host has been asked for, and that have waited for five seconds or more. Each has *requester*, *action*, *target*, and
	*since*: the arrival of the first attempt, if earlier ones have failed. *waits_for* is _answer_ (of a silent host or backend), _lookup_,
	_operation_ or _proof_ (that no other host runs the domain). *backend* names that host or backend, or is null.

*hosts*
	Each has *name*, *state* (_up_, _unresponsive_, _down_ or _maintenance_), *local* (true for this one), and *ready*:
	whether it finds no failure when it examines itself, or null if it was not checked. *counts_as_down* is true for a peer whose
	guests count as off; for one in maintenance, that needs a majority of the hosts.
	*if_lost* is _needs-person_, _read-power_, _power-off_ or _pacemaker_, as under THE STATUS in *fence-virtctl*(8); null
	without peers, or if unknown. *if_lost_reason* is the cause of the first two, or what a power-off waits for. *switching* is
	_off_ or _on_ while this host repeats that command, else null. *power_devices* are this host's devices for it, each with
	*agent*, *may_power_off*, *tested* (by a real power-off), *state* (_unchecked_, _working_, _failing_ or _disabled_), and
	the *reason* for the last two.

*newest_record_usec*
	The *time_usec* of the newest record in the history of the hosts that answer, or 0. Run _history --all-hosts_ again only when it changes,
	since each call logs in to the other hosts.

*screen*
	What the text shows, for a program that displays it. The wording and the columns may change. Each of its *lines* has a *label*, a *text*, a
	*command* or null, and a *kind*: _verdict_, _incident_, _needs-person_, _wait_, _blocked_ or _note_. *members* and *hosts* are the
	tables, as rows of cells with the heading first. A table that does not apply has no rows. *severity* (_fail_, _warn_ or _ok_) is
	that of the whole, and *time* is the present time as text, with the zone of all times in the texts.

	*problems* are those that follow from no other, in the order of the text. Each has a *severity*, a *title*, a *cause* or null, the titles of its
	*effects*, and a *cure*. That is a list of steps, each with a *text*, which may be empty, and the *command* that follows it, or null.

*groups*
	Each has *name* (empty for _Default=allow_) and *members*.

A member has:

*name*, *uuid*, *node*, *host*
	The domain, its cluster node and its host; all but *name* null if unknown.

*state*
	_on_, _off_, _unknown_, or _absent_ (no such domain).

*fenceable*
	An off request would succeed now.

*elsewhere*
	It is absent, as _AllowAbsent=_ permits.

*fenceable_if_crashed*, *fenceable_if_host_dies*
	Also after the domain stops by itself; and, without an operator, after its host fails. Null if
	unknown or not applicable.

*reason*
	Why the first of these three fails.

*last_asked*, *last_fenced*, *last_proven*
	Its last request, fence and _test --real_, as recorded on this host.

## host, host-change

The list has *hosts* as in status, and *gate*: _open_, _closed_, or null without a start gate. A change of state prints
*message*.

## dismiss, maintenance, pause

*changed*, *changes* and *warnings* as for add. pause also has *paused_until*. With _--all-hosts_, there is *hosts*.

## host-power

Setting up or removing a device prints *changed*, *changes* and *warnings*, like add, and with _--all-hosts_ also *hosts*.
A check prints *changed* (false)
and *message*, a line per device; or an error if one fails. *--cancel*, *power-off* and *power-on* print *changed* and *message*.

## gate, gate-change

The list has *gate* as for host, and *held_starts*. Each has the domain's *uuid* and *name* (null if its record has none),
its *kind* (_autostart_ or _restart_), and the *reason* why it waits. boot, resume, cancel and open print *message*.

## doctor, test

*ok* is true if no *checks* fail; see PROBLEMS. doctor adds *fully_ready*, which is true if *ok* and that field of status are.
It also adds *screen*, with *time* and *problems* as in status, and the last line of the text as *total*. test adds *group*.

## explain

*allowed*, *group*, *reason*
	The decision, its group (or null) and reason.

*target*, *target_uuid*
	The domain; null if not looked up, or not found, in which case an allowed request would fail.

*rules*
	The relevant lines, each with *subject* (the part of the request), *file*, *line* and *text*.

*files_in_force*
	False if the files differ from the deciding configuration.

## history

*records* has the records of requests, newest first; unlike the text, it folds none. Only the record of an early reply to a _reboot_ is
left out, once the result of the start is known. *truncated*: the limit cut off older ones. A record has its end *time*
and these fields of *fence-virt-journal*(7):

- *id*, *transport*, *action*, *decision*, *result*, *reason*, *requester*, *target*: empty if missing
- *requester_uuid*, *key*, *target_uuid*, *proof*, *duration_usec*: null if missing
- *key_file*, *cause*, *summary*, *interim*, *backend*: left out if missing

*host_power* has the hosts' power steps, each with *time*, *host*, *agent*, *action*, *result* and *reason*. Its
*id*, *requester* and *target* are those of the causing request, or null for an operator's test or command. The *requester_uuid*, *key* and
*target_uuid* of that request are left out if missing.

*host_events* has the other records about hosts, each with *time*, *host*, *action*, *result*, *reason* and *user*, which is null unless an
operator has caused it.

The entries of all three also have *time_usec*, by which they can be merged, and *recorded_on*: the host whose journal has the record, or
null without _--all-hosts_. *unanswered* has the *host* and the *reason* for each host whose records are missing.

*screen* has what the text shows with the same options, unless the limit is 0, or 10000 or more. *rows* is a table as in status, and *failed* says for each
row below the heading whether it tells of a failure or a loss. *notes* are the lines below it, each with a *label*, which is empty except for a
warning, and a *text*.

## check

*valid*, and *messages* with the errors and warnings.

## add, remove, key-change

*changed* is true if something changed, or with _--dry-run_ would. *changes* and *warnings* are sentences.

Unless it is given _--only-host_ without a domain, add also has *pending*,
the domains whose channel is not yet active; *absent*, the named domains that this host lacks, or null if
it cannot tell; *keys*, those that the group names; and *next*, the commands creating the fence device:
*pcs* and *crm*. With several hosts or more than two members, *pcs_property* and *crm_property* there set the cluster's properties.
key new and key rotate have *path*, the new key's file, except with _--finish_.

There, *pcs_update* and *crm_update* update an existing device. *device* has *id*, *agent*, and the string maps *parameters*
and *meta*. All of these describe a device with _pcmk\_host\_map_. *without_map* has the same five members for one with
_node\_names=1_; it is absent if the group's node names conflict with those of another group. *transports* has them for the
recommended device of each transport: *channel*, *tcp*, *multicast* and *vsock*.

*access* lists who is affected, also for each of *hosts*; null if an invalid group prevents that. Each entry
has *requesters*, their *change* (_gains_, _loses_ or _keeps_), *actions* and *targets*. A requester has a *domain*,
or a *key* with its *generation* (_old_ or _new_) during a rotation, and *from* if Sources= names its address or CID. A null domain
or target means all unnamed ones.

## connect

*changed* is as above, and *corosync_conf* is the written file, or null.

Each of *hosts* has *name*, *changed*, *changes*, *warnings*, the *commands* that were run, and *result*: _done_, _failed_ or
_unfinished_. With _--all-hosts_, add, remove and key-change have such *hosts* too, with *pending* in place of *commands*; *changed*
then covers all hosts, the other fields this one. Errors have *hosts* and *changed* once the hosts are known.

## key-list

Each of *keys* has *name*, *type* (_fx2_, _raw_, _credential_ or _invalid_), *path* (null for a credential), *rotating*, and the
*groups* that name it.

*fingerprint* and *next_fingerprint* identify the current and the new key; null for a credential or a possibly guessable key.

*removed* has the *name* and *fingerprint* of each key that was removed or revoked on this host.

## metrics

*metrics* each have *name*, *labels* and *value*; see *fence-virt-metrics*(8).

# PROBLEMS

*id*, *subject*
	The kind of problem; and the domain, group, host, unit or file concerned, or empty.

*severity*
	_fail_, _warn_, or _ok_ for a passed check. It may vary within one kind.

*summary*, *cause*, *cure*
	Text. The last two may be empty.

*commands*
	Lines for *bash*(1) that repair it, run on this host in order. Empty if the cure needs a decision,
	stops a guest, or belongs elsewhere. Read *cure* first.

*limit*
	What fails because of a warning: _request_ (a cluster's usual request for a running member), _stopped-guest_ (the fence of a
	member that has stopped) or _restart_ (a member's start after its reboot). Null for any other problem.

*host*, *host_id*, *host_commands*
	For a problem of another host, whose *id* is _on-other-host_: that host, the ID that the problem has there, and the lines
	to run there. Null and empty for a problem of this host.

*follows_from*
	The index, in the same array, of the problem that causes this one; null for such a root. Cure the roots first. The text output
	shows the others only as effects.

## Reported by status, doctor and test

Where an entry has several IDs, semicolons separate their meanings, in the same order.

*executor-not-running*, *executor-not-answering*
	the executor or the system bus is stopped or hangs

*no-listener*
	no socket for guests is active; only a warning if that for peers is

*configuration-rejected*, *configuration-outdated*
	the last reload has failed; the files have changed since the last reload

*no-groups*, *no-domains*, *no-keys*
	no group is configured; the policy covers no domain; this host has no key

*key-missing*, *key-duplicate*, *never-unmatched*
	a key in Sources= does not exist, or is identical to another key; a Never= entry matches nothing

*channel-disconnected*
	the channel of a member is not connected to a listener

*no-requester*
	a group's requesters reach no listener. To send a request, a running member needs a channel, vsock, or _Sources=_ in its group

*source-missing*
	a guest of the group asks over TCP or multicast, but _Sources=_ has neither its key nor its address

*wrong-node*, *node-ambiguous*
	the running cluster has shown that a node is another domain than configured; guests name nodes, and a name cannot be translated.

	The cure of _wrong-node_ is one *add* with the pairs that were seen. It has *--replace* if a member loses its node and gets no other. These names come from the
	guests, so read the command before you run it.

*node-not-added*, *fencing-disabled*
	a group's cluster has a node that it cannot fence, or _stonith-enabled=false_; see "Nodes that are no members" in *fence-virt*(7)

*node-names-multicast*
	node names arrive by multicast from other than a local guest

*member-alone*, *group-without-reboot*
	no other guest may fence a member; a group allows off, but not reboot

*multicast-interface*
	the listener serves no interface, or not that of the guests

*tcp-loopback*
	the TCP listener has only a loopback address, which the guests cannot reach

*multicast-macvtap*, *tcp-macvtap*
	a member uses macvtap, and its host has no macvlan device on that interface

*backend-unreachable*, *backend-timeout*
	libvirt, the engine or the agent fails, or is slow

*backend-read-only*
	the backend can list domains, but cannot stop them

*member-absent*, *member-ambiguous*
	no domain has the member's name; several domains have it

*member-denied*, *member-denied-by-peer*
	the policy of this host, or that of the member's host, denies _off_ for a member

*member-labels*, *labels-invalid*
	a member's or another domain's labels are invalid or unknown

*member-state-unknown*, *member-unreachable*
	the state of a member is unknown, as after a migration that has failed or has gone to an unknown host; the backend or host of a member does not answer

*member-migrating*
	a member is migrating, and may run on the other host of that migration

*member-runs-elsewhere*
	a stopped member is an old copy: the guest has been seen running since the domain stopped

*member-runs-twice*
	two hosts run a member, and neither instance is paused

*member-ungated*
	a host that is down has not declared that its start gate holds a member

*member-transient*
	a member is transient, so a host without peers cannot confirm the member as off after a crash

*shared-storage*
	once stopped, a member cannot be confirmed off, because it has shared disks or may have migrated

*only-host-contradicted*
	_OnlyHost=yes_ is set, although _AllowAbsent=_ says that another host may have a guest of this one

*peer-unreachable*, *peer-down*
	a host is silent; a host counts as down or is in maintenance.

	To tell a closed port from a stopped corosync, root's status listens to the corosync of a silent host for about a second. That needs a single link over UDP, with numeric addresses.

*fence-waiting*
	a guest has been waiting for a fence

*peer-warning*
	the other hosts cannot rely on the start gate or the fencing of a host, so its failure may need a manual confirmation

*loss-needs-person*
	the loss of a host would need a manual confirmation

*power-device-failing*
	a power device fails its check

*power-device-disabled*
	a power device has reported "off" for a running host, or has not passed its last real test; a failure in doctor

*power-device-untested*
	a device that may cut the power has passed no real test, or has refused a power-off since

*power-switch-failing*
	a power-off or power-on has failed, and is being repeated

*power-off-paused*
	a host powers no other off, until its pause ends

*group-on-one-host*
	all running members of a group are on one host, so none is left to ask for a fence if that host hangs

*groups-differ*
	the groups of another host differ from those of this host

*keys-differ*
	a host's key differs or is missing

*settings-differ*
	a host has another value of a common setting, other _Nodes=_, or another corosync.conf or authkey

*on-other-host*
	another host has a problem; see _host_id_

*host-not-checked*
	a host has not reported on itself, or runs an incompatible release

*host-isolated*, *host-removed*
	this host is cut off from all others; _connect --remove_ has removed it

*corosync-stopped*, *corosync-not-enabled*, *socket-not-enabled*
	corosync is stopped, as in maintenance, fails to start, or hangs; corosync will not start at boot; the socket of a transport will not start at boot

*own-address-missing*
	this host lacks its address in corosync.conf

*corosync-not-loaded*
	_corosync.conf_ or _authkey_ has changed since corosync read it. The first host that restarts corosync would use the new file, and could lose the others.
	After an edit of _corosync.conf_, *corosync-cfgtool -R* ends the warning.

	The status learns of a reload from corosync's messages in the journal. So there is no warning if the journal does not
	reach back to the change; *connect* reloads corosync in that case, unless only a _keyfile:_ has changed. Nor is there a warning for a setting that
	corosync accepts but applies only at its next start, such as a port. A false warning remains after the reload if you have turned corosync's
	logging down, or have removed a setting that corosync reads only at its start. Restarting corosync on that host ends that warning.

*corosync-unsupported*
	corosync has no quorum provider, or two of its nodes have the same name

*unit-failed*
	a unit of fence-virt has failed

*hook-inactive*
	libvirt does not run the hook

*hook-not-last*
	libvirt runs a script of yours after the hook; see *fence-virt-hook*(8)

*gate-closed*, *states-not-saved*
	the start gate is closed; host states cannot be stored

*start-held*
	an autostart, or the restart of a reboot, is waiting on this host

*start-dropped*
	this host has given up an autostart or a restart, and the guest stays off; see *fenced-gate*(8)

*stayed-off*
	a member has not run since it was fenced, and no host has a start for it. The cure is for the host that defines it and started it
	last; there is no warning while that is the only one, and is down, or while a peer defines more than about 250 stopped members

*starter-inactive*
	_fence-virt-start.path_ is not active or its service cannot run, so fence-virt starts no guest

*gate-inactive*
	_fence-virt-gate.path_ is not active or its service cannot run, so a saved guest cannot be fenced

*directory-unusable*
	a directory in _/run_ that starts need is missing, read-only or full; the workers cannot enter one of the hook; or
	_/run/fence-virt-key_ or _/var/lib/fence-virt-accepted_ is missing

*resource-inactive*
	a member needs a libvirt network or storage pool that is inactive or undefined

*file-missing*
	a disk, medium, backing file, boot file or shared directory that the start of a member needs does not exist.
	Files on a file server or a cluster file system are not checked, since that could hang

*bridge-missing*
	the bridge that an interface of a member needs does not exist

*needs-libvirt*
	a member cannot be fenced while libvirt or its storage hangs; see *fenced-change*(8)

*unit-unavailable*
	a unit is masked, failed or stopped, or has not passed its trial

*socket-stopped*
	an enabled transport is off

*fence-virtd-running*
	the old daemon still runs. The status looks for it only if the socket of a listener has failed

*import-outdated*
	a drop-in of the configuration that was imported from fence_virtd is missing or outdated

*key-deleted*, *key-lost*
	fence_virtd's key has been deleted, and works until the executor's next start; it is gone, and the guests have no other

*key-weak*
	fence_virtd's key is shorter than 16 bytes

*tpm-not-persistent*
	a fence would delete a transient member's TPM state

*channel-missing*, *channel-invalid*
	a member's channel is missing, or faulty

*channel-not-live*, *channel-not-persistent*
	only the stored definition of a member has a channel; only the running instance has one

*firewall-blocks*
	firewalld, nftables, iptables or ip6tables blocks the port of a listener, or may; or this host drops corosync's packets.

	For a member without a channel, the status follows the path from each interface to the TCP and multicast listeners: over a bridge, a VLAN on a bridge, Open vSwitch, or macvtap
	and a macvlan device, and through the zones and policies of firewalld and the input chains of nftables and iptables. The result depends on all of the member's paths:

	- If every path is certainly closed, that is a failure, unless _LocalGuestsOnly=no_ lets a connected host serve the member.
	- If the status cannot tell, as when a rule admits only some addresses, the verdict is _Ready, but_. A request that the host serves over that path, such as the
	  monitor of the fence device, ends the warning for two hours.
	- If one path is open and another is blocked, the status warns, but the verdict stays _Ready_.

*multicast-no-address*
	a guests' bridge has no address

*multicast-snooping*
	the guests' bridge snoops IGMP without being a querier

*peers-not-connected*
	the socket for the other hosts is not enabled, or is stopped

*power-host-unknown*
	a device in power.conf names no other host

*restart-needed*
	the broker's settings changed after being read

*peers-ignored*
	the socket for peers is enabled, but the executor has none, as with _OnlyHost=yes_

*requests-not-served*
	the latest requests of a member on this host were refused by _LocalGuestsOnly=_, were denied although the target is in its group, or could not be called back.

	This failure ends when a request is served or the executor is reloaded. If the request was only a query, it also ends after ten minutes. Only a signed request from the
	member's port or MAC address counts, and not one with the key of another group.

*last-fence-failed*
	the last fence that the subject has asked for has failed. The status tracks this for each requester that has a channel, a vsock address or one of this host's keys.
	The severity depends on the cause:

	- A wrong name for a member is a failure, because every further attempt will fail too. Examples are a misspelled domain, an unknown UUID, a node in place of its domain,
	  the domain of another node, and the full name of a member that has no pair in _Nodes=_. The failure ends when that requester fences a guest through this host, as in
	  *test --real*, or when _groups.d_ or a file in it changes.
	- If the next attempt may succeed, as after a timeout, the problem is a warning, and the verdict is _Ready, but_. A key that is in no group counts as such a cause, and so does an unknown
	  domain on a host without groups. The warning ends when the target or the requester is fenced, or when the executor is reloaded or restarted.

	The status leaves out a failed query, a packet without a valid signature, and a denial that the groups intend, as for a physical node or any other unknown name.
	*doctor* shows those. The status also leaves out a request that the agent has given up before the host had an answer; over multicast, an answer can take ten seconds.

*device-map-outdated*
	a member has another UUID than in the map that *add* has printed

*password-exposed*
	other users may read a file with passwords

*configuration-invalid*
	a reload would fail. The status reports that only for _channels.conf_, and otherwise _configuration-outdated_ or _configuration-rejected_

## Reported by doctor and test

These need more time to find. Each is a failure only if the status has one, too.

*configuration-warning*
	a reload of the configuration would log a warning

*file-unreadable*, *key-unreadable*
	the executor may not read a file

*key-exposed*
	other users may read a key

*group-file-ignored*
	the name of a file in _groups.d_ does not end in _.conf_

*image-ownership*
	a late clean-up by libvirt could take a shared image from the member's next instance; see *fence-virt*(7)

*image-unresponsive*
	the file system of a member's image does not answer

*corosync-address*
	a name in corosync.conf does not resolve to an address of its node

*power-not-checked*
	the check of a host's devices did not end

*request-denied*, *request-refused*
	a request was denied, or refused, within the last hour, and its requester has had no success since

*never-heard*, *never-proven*
	a member has never sent a request; no member of a group has ever been fenced

Passed checks have the IDs *configuration*, *libvirt*, *socket*, *peers*, *power-device*, *host-loss*, *channels*,
*fenceable* and *proven*.

## Reported by test

*not-fenceable*
	a member cannot be fenced

*no-target*, *not-confirmed*
	the real test did not start

*not-asked*, *wrong-target*
	the cluster asked too late, never, or for another domain

*fence-failed*, *fence-not-observed*
	the fence has failed; the fence has succeeded, but the test has not seen the guest stop

*fence-proven*
	the cluster has fenced the member

*not-returned*, *proof-not-saved*
	the fenced member has not come back; the result of the test could not be stored

# EXAMPLE

List the unfenceable members:

```
fence-virtctl --json | jq -r '.groups[].members[] | select(.fenceable or .elsewhere | not) | .name'
```

# SEE ALSO

*fence-virtctl*(8), *fence-virt-journal*(7), *org.fencevirt1*(5)
