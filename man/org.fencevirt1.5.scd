org.fencevirt1(5)

# NAME

org.fencevirt1 - D-Bus interface of the fence-virt executor

# SYNOPSIS

Service _org.fencevirt1_ on the system bus, object _/org/fencevirt1_, interface _org.fencevirt1.Manager_

# DESCRIPTION

This interface of *fenced-exec*(8) explains why a request is allowed or denied, and whether fencing would work. No method
changes or audits anything. The executor works without the system bus, and reconnects when it returns.

## Explain(s requester, s action, s target) → (b allowed, s group, s reason, s name, s uuid)

Evaluates a hypothetical request against the current policy.

_requester_ is a space-separated list in the syntax of _Sources=_ in *fence-virt-groups*(5): at most one _key:NAME_, one
address or _cid:N_, and one UUID, all taken as verified. An empty string denotes an unidentified requester.

_action_ is one of _off_, _on_, _reboot_, _status_, _list_, _monitor_, and _target_ a domain name or UUID. _list_ checks
whether the target would be listed or, without one, whether anything could be. _monitor_ takes no target.

_group_ is the deciding group, if any. _name_ and _uuid_ identify the resolved domain. They are empty if the requester may not
perform the action on any domain, or if no unique domain was found, so that the request would fail although allowed.

## ExplainDetails(s requester, s action, s target) → (b allowed, s group, s reason, s name, s uuid, b never, (sss) requester_domain, (sss) target_domain)

Like *Explain*. _never_ is true if _Never=_ denies the request. Each domain is the name, UUID and labels that were compared
with the policy; unknown ones are empty. Labels are separated by spaces, and are read only if the policy has any. If they may
be incomplete, an empty word and a keyword for the cause follow.

## ListMembers() → a(sssb) members

Lists the members of all groups: group, name, UUID, and whether the domain is running. The UUID is empty if this host has no
domain of that name.

## GetHealth(t timeout_usec) → (a{ss} executor, a(ss) peers, a(sbb) groups, a(sssssssssss) members, a(ssss) findings)

Makes a dry run of an _off_ request for every group member. _timeout_usec_, from 10 ms to 60 s, limits the wait for backends
and peers. One that has not answered is a finding, not an error.

On each backend, up to 64 members are looked up as by a request, stopped ones first. The others are judged by the list of
domains and by their disks. That misses a stopped domain that has migrated to a host that is not a peer, a QEMU process that
libvirt has lost, and a machine whose state the engine or fence agent cannot tell. What shows only during the operation is
not predicted: a QEMU process that does not exit, a missing permission on the engine, or a rate limit.

_executor_ has the keys _status_ (the unit's status line), _backend_, _host_ (its name), _loaded_ (when it last loaded its
configuration, in microseconds since the epoch), _starter_ (the unit that it needs for
starts) and _gate_ (_open_, _closed_, or
empty). With peers, it also has _hosts.N.if_lost_, _.reason_, _.needs_device_ (the remedy is a power device),
_.switching_, _.switch_error_ (of its last attempt), _.device_failed_ (since the loss, or at the last power-off),
and for each power device _hosts.N.devices.M.agent_, _.state_,
_.may_power_off_, _.tested_, _.needs_test_ and _.reason_. N is 0 for this host, and counts _peers_
from 1; M counts from 0. The values are those of *fence-virtctl-json*(5), with _yes_ and _no_ for booleans. _hosts.N.silence_ says
what is known about a peer if it does not answer: _wrong-key_, _incompatible_ (its peer protocol version), _own-transport_ (this host is not in the cluster), _connected_,
_no-executor_ (corosync connects it), _maintenance_ (but it does not count as down), _answers_ (the probe), _has-power_, _unlisted_ or _silent_.

During a pause of the power-off, _paused_until_ is its end, in microseconds since the epoch. While this host is in maintenance, there are
_maintenance.since_ (in that unit, or 0), _maintenance.user_ and _maintenance.acknowledged_. The 16 oldest _off_ and _reboot_ requests that
are open have _waiting.N.requester_, _.action_, _.target_, _.since_ (their arrival, in the same unit), _.for_ and _.backend_, with N from 0.
The last two are _waits_for_ and _backend_ of *fence-virtctl-json*(5).

_peers_ has the name and state of each. _groups_ has the name of each, whether _Sources=_ has a key or an address, and whether
it has a UUID or CID.

_members_ has an entry for each word of _Members=_, and for each domain that has a label named there. With _Default=allow_, it
has all domains that _Never=_ does not protect, in the group "". The fields are:

. group
. name of the domain, or the word if there is no such domain
. UUID
. host that runs it, was last known to, or defines it; empty with an engine or fence agents
. state: _on_, _off_, _unknown_ or _absent_
. whether it can be fenced now: _yes_, _no_ or _unknown_
. likewise, after it has stopped by itself
. likewise, without an operator, after its host has failed; _unknown_ without peers
. cause of the first answer that is not _yes_: _absent_, _ambiguous_, _denied_, _denied-by-peer_, _labels_, _group-differs_,
  _unreachable_, _read-only_, _state-unknown_, _off-untrusted_, _migrating_, _stray-process_, _pending-write_, _runs-elsewhere_, _shared-storage_, _ungated_,
  _may-have-migrated_, _transient_, _host-failure_ or _elsewhere_ (_AllowAbsent=_; the answers are then _unknown_)
. detail of the cause. That of _transient_ is empty unless _shared-storage_ applies too
. for an absent member, the most similar name

_findings_ has the other problems: ID, subject, detail and hint. The IDs are among those of
*fence-virtctl-json*(5). The hint of _backend-unreachable_ may be _engine-login_, _engine-certificate_ or
_engine-connection_. The finding _peer-down_ has the hint _expires_ while a confirmation with a time limit counts, so that
the host must stay off. Later releases may add keys, causes and IDs.

## GetVerdicts(t timeout_usec) → a(sss) peers

Has each peer examine itself, with this timeout for *GetHealth*, and waits up to three seconds longer. An entry has
the peer's name, a state and a text. The state is _received_, _timeout_ or _unreachable_.
The text is for *fence-virtctl*(8), and its format
may change; it is empty if the examination has failed.

# LOG LEVEL

The object _/org/freedesktop/LogControl1_ implements *org.freedesktop.LogControl1*(5), for *systemctl service-log-level*. Only
_LogLevel_ can be set. See LOGGING in *fence-virt-journal*(7).

# ACCESS CONTROL

root and the user fence-virt may call all methods, and set the log level. Other users need the polkit actions
_org.fencevirt1.explain_ and _org.fencevirt1.set-log-level_, which are granted to authenticated administrators.

dbus-daemon ignores the rules for a user that does not exist yet, so _restart-units_ (*fenced-exec*(8)) reloads it after an
installation. The executor retries at least every five minutes.

# ERRORS

_org.fencevirt1.Error.Unreached_ (a hypervisor is unresponsive), _org.freedesktop.DBus.Error.InvalidArgs_, _AccessDenied_
(also if 8 other calls are waiting for polkit), _Timeout_ (after two minutes), and _org.fencevirt1.Error.Busy_ (16 calls are
in progress; for GetHealth, also 4 dry runs or a quarter of _WorkersMax=_; for the log level, 64 calls).

# EXAMPLE

```
# busctl call org.fencevirt1 /org/fencevirt1 org.fencevirt1.Manager \\
        Explain sss "key:web 192.168.122.11" off web2
bssss true "web" "group web allows off" "web2" "4dea22b3-..."
```

# SEE ALSO

*fenced-exec*(8), *fence-virtctl*(8), *busctl*(1), *polkit*(8)
