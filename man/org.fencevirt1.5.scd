org.fencevirt1(5)

# NAME

org.fencevirt1 - D-Bus interface of the fence-virt executor

# SYNOPSIS

Service _org.fencevirt1_ on the system bus, object _/org/fencevirt1_, interface _org.fencevirt1.Manager_

# DESCRIPTION

This interface of *fenced-exec*(8) explains why a request is allowed or denied.

The executor works without the system bus, and reconnects when it returns. However, libvirtd authorizes non-root clients
through polkit, so the executor cannot open new libvirtd connections while the bus is down.

## Explain(s requester, s action, s target) → (b allowed, s group, s reason, s name, s uuid)

Evaluates a hypothetical request against the current policy, and returns the deciding rule. The target is resolved as for a
real request. Nothing is changed, and no audit record is written.

_requester_ is a space-separated list in the syntax of _Sources=_ in *fence-virt-groups*(5): at most one _key:NAME_, one
address or _cid:N_, and one UUID. The UUID is that of the requesting domain, and is taken as verified. Neither the key's
existence nor a route from the address is checked. An empty string denotes an unidentified requester.

_action_ is one of _off_, _on_, _reboot_, _status_, _list_, _monitor_. _list_ checks whether the target would be listed or,
without a target, whether anything could be. _monitor_ takes no target.

_target_ is a domain name or UUID, as a guest would send it.

_allowed_ and _reason_ correspond to FENCE_DECISION and FENCE_REASON, see *fence-virt-journal*(7), except that the record of
an executed operation has its outcome as the reason. _group_ is the deciding group, if any.

_name_ and _uuid_ identify the resolved domain. They are empty if the requester may not perform the action on any domain, so
that no lookup is made; or if no unique domain was found, so that the request would fail although allowed, as _reason_
explains.

## ListMembers() → a(sssb) members

Lists the members of all groups: group, name, UUID, and whether the domain is running. The UUID is empty if this host has no
domain of that name.

## Access control

root and the user fence-virt may call both methods. Other users need the polkit action _org.fencevirt1.explain_, which is
granted to authenticated administrators. Without polkit, they are denied.

Errors: _org.fencevirt1.Error.Unreached_ (a hypervisor is unresponsive), _org.freedesktop.DBus.Error.InvalidArgs_,
_AccessDenied_ (also if 8 other calls are waiting for polkit), _Timeout_ (after two minutes), and _org.fencevirt1.Error.Busy_
(16 calls are in progress).

If the user fence-virt was created after _org.fencevirt1.conf_ was installed, run *systemctl reload dbus.service* once, since
dbus-daemon ignores rules for unknown users. The executor retries after one second, backing off to five minutes.

# EXAMPLES

Check whether a holder of the key web at 192.168.122.11 may power off web2:

```
# busctl call org.fencevirt1 /org/fencevirt1 org.fencevirt1.Manager Explain sss "key:web 192.168.122.11" off web2
bssss true "web" "group web allows off" "web2" "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
```

Check the same for a domain on a channel:

```
# busctl call org.fencevirt1 /org/fencevirt1 org.fencevirt1.Manager Explain sss 11111111-2222-3333-4444-555555555555 off web2
bssss false "" "db1 is not a source of any group" "" ""
```

# SEE ALSO

*fenced-exec*(8), *fence-virt-groups*(5), *busctl*(1), *polkit*(8)
