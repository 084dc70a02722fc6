fence-virt-groups(5)

# NAME

fence-virt-groups - access policy for fence requests

# SYNOPSIS

_/etc/fence-virt/groups.d/NAME.conf_

# DESCRIPTION

Each file defines one group, usually a guest cluster: the domains that may be fenced (_Members=_), the permitted requesters
(_Sources=_) and the permitted actions (_Actions=_). Everything else is denied. _Default=allow_ in *fence-virt.conf*(5)
applies only while no group exists.

After a change, run *systemctl reload fence-virt-exec*. If any file is invalid, the reload fails, reporting file and line,
and the previous configuration stays in effect. A group without _Members=_ is an error.

All settings are lists, with the syntax of LISTS in *fence-virt.conf*(5). Quote a name that has a space, comma, _#_ or _;_.

# [Group]

*Members=*
	Domains. Required; may be repeated. Each entry is one of:

	A UUID, case-insensitive: this domain, even after a rename. An entry in UUID format is never treated as a name.
	32 hexadecimal digits without dashes match both the UUID and the name.

	A name, matched exactly: the domain that has this name at the time of the request. After a rename, the next domain to
	take the name becomes the member. *Use UUIDs if untrusted users can name domains.*

	_metadata:LABEL_: every domain with this label in its libvirt metadata, see *METADATA*. Domain names never match as
	labels.

	Requests may use the name or the UUID, regardless of the form used here.

*Sources=*
	Requesters that may fence the members. May be repeated. One matching entry suffices:

	_key:NAME_: the request is signed with _/etc/fence-virt/keys/NAME.key_ or _NAME.next.key_.

	_192.168.122.11_, _192.168.122.0/24_, _2001:db8::/64_: the requester's address, as reported by the kernel. A valid
	key is still required. Addresses can be spoofed on the local network, so prefer _key:NAME_. A prefix with host bits
	set, such as _192.168.122.5/24_, is an error.

	_cid:N_: the requester's vsock context identifier.

	A UUID: the requesting domain, if it is reliably identified. This is the case on serial ports, virtio channels and
	vsock, and on a Linux bridge whose ports all have libvirt's _clean-traffic_ filter, see _LocalGuestsOnly=_ in
	*fence-virt.conf*(5).

	Reliably identified members may fence each other without an entry, so a cluster that uses channels needs no
	_Sources=_.

*Actions=*
	Any of _off on reboot status list_. Default: all. _monitor_ needs no entry: it succeeds if the requester may power
	off or reboot at least one domain that exists, so that the cluster immediately detects a useless fence device. A peer host
	that does not answer is assumed to have one.

*Nodes=*
	_DOMAIN=NODE_ pairs, such as _web1=node1 "my vm=node2"_: the members' node names in the guest cluster, where they differ
	from the domain names. May be repeated. Grants nothing; only *fence-virtctl*(8) uses it.

For the number of groups and members, see SIZE LIMITS in *fence-virt.conf*(5).

# EVALUATION

_Never=_ in *fence-virt.conf*(5) overrides all groups for _off_ and _reboot_.

The policy is checked when a request arrives, and again once the requester is authenticated and the target resolved. If it is
reloaded in between, both the old and the new policy must allow the request.

Requests with an ambiguous target are rejected, for example if one domain's name is another's UUID, several hypervisors have
a domain of that name, or the domain is running in two places.

The action applies to the resolved UUID. A domain renamed in the meantime remains the target; a new domain with the old name
does not become it.

An unauthorized requester receives "denied" (exit status 3 of the agent), also if the target does not exist, is ambiguous or
cannot be looked up. Only authorized requesters see failures (exit status 1). Denials are delayed to the next multiple of 50
ms, so their timing can reveal whether a domain exists only if the lookup is slower than that. Lists contain only domains
that the requester may list.

While a hypervisor is down, a request by name may be denied although _Members=_ has the domain's UUID or label, if the
executor has not resolved that name since it started.

# METADATA

Labels are part of a domain's definition and migrate with it. *Any user who can modify a domain in libvirt can label it, and
so make it a member.* To set labels, run:

```
virsh metadata web1 https://fence-virt.org/xmlns/libvirt/1 --key fence --live --config --set '<labels>web db</labels>'
```

Or add them to the domain XML:

```
<metadata>
  <fence:labels xmlns:fence="https://fence-virt.org/xmlns/libvirt/1">web db</fence:labels>
</metadata>
```

The live labels (_--live_) apply to a running domain, otherwise the persistent ones (_--config_). They are written as in
*LISTS* of *fence-virt.conf*(5), separated by whitespace or commas. A label has 1 to 63 printable bytes and no space. All
labels together, with one byte between each two, have at most 127 bytes. The element contains only text.

A domain whose labels break these rules or cannot be read is a member by no label. With a stray quote, _#_ or _;_, or with an
attribute, the words still count as labels, but others may have been meant. In all these cases, any _metadata:_ entry of
_Never=_ *protects the domain*, and *fence-virtctl status* gives the reason. Without such an entry, a member by name or UUID
can be fenced whatever its labels are.

A host with a release before 0.3.0 still ignores such labels of its domains.

Using _metadata:_ in any group or in _Never=_ costs one additional libvirt call per action, and *one per domain for a list*.

# EXAMPLE

_/etc/fence-virt/groups.d/web.conf_:

```
[Group]
Members=web1 web2 4dea22b3-1d52-d8f3-2516-782e98ab3fa0
Sources=key:web
```

Then run:

```
systemctl reload fence-virt-exec
```

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fence-virt-keys*(5), *org.fencevirt1*(5)
