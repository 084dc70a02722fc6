fence-virt-groups(5)

# NAME

fence-virt-groups - access policy for fence requests

# SYNOPSIS

_/etc/fence-virt/groups.d/NAME.conf_

# DESCRIPTION

Each file defines one group, usually a guest cluster. Whatever no group allows is denied. *fence-virtctl add* writes these
files; for editing them, see SYNTAX and LISTS in *fence-virt.conf*(5).

```
[Group]
Members=web1 web2 4dea22b3-1d52-d8f3-2516-782e98ab3fa0
Sources=key:web
```

# [Group]

*Members=*
	The domains that may be fenced. Required. Requests may use the name or the UUID, whichever of these forms is used:

	- A UUID: this domain, even after a rename. 32 hexadecimal digits without dashes also match as a name.
	- A name, case-sensitive: the domain that has it at the time of the request. *Use UUIDs if untrusted users can name
	  domains.*
	- _metadata:LABEL_: every domain with this label, see METADATA.

	Members may fence each other on a channel or over vsock, where the host can prove which domain asks. Over TCP and multicast,
	a member needs its key or address in _Sources=_.

*Sources=*
	Further requesters that may fence the members. One matching entry suffices:

	- _key:NAME_: the request is signed with this key, see *fence-virt-keys*(5).
	- _192.168.122.11_, _192.168.122.0/24_, _2001:db8::/64_: the requester has this address, and any valid key. A prefix
	  must have no host bits set. Addresses can be spoofed, so prefer _key:NAME_.
	- _cid:N_: the requester's vsock context identifier. With _<cid auto='yes'/>_, another domain can get it at its next start, so use the UUID.
	- A UUID: the requesting domain, on a channel or over vsock.

*Actions=*
	Any of _off on reboot status list_. Default: all. _monitor_ needs no entry: it succeeds if the requester may power
	off or reboot at least one existing domain, so that the cluster notices a useless fence device. An unresponsive peer
	is assumed to have one. For a device with _node\_names=1_, it also fails if all hosts have answered and none has one of the members,
	as after a domain was renamed, unless _AllowAbsent=_ covers that member.

*Nodes=*
	The names that the members have as nodes of their cluster, as _DOMAIN=NODE_ pairs, such as _web1=node1 "my vm=node2"_. A member
	without a pair has the name of its domain. The pairs grant nothing.

	Pacemaker asks for a node, but libvirt knows only domains. For a fence device with _node\_names=1_, the host therefore translates
	the name: with _web2=node2_, a request for node2 fences web2, and a request for web2 is denied. For a device with _pcmk\_host\_map_,
	Pacemaker translates, and the request fails if a group of the domain gives that node to another member. The host compares the pairs
	with what the cluster shows; see "Which domain is the node" in *fence-virt*(7).

	The host uses the pairs of all groups that the requester may fence. The host denies the request if two members of those groups have the
	requested node name, or if the domain has two node names. The device's _monitor_ then fails too, and so does *fence-virtctl status*. That failure of the
	status ends when the pairs are corrected, or when the same guest sends a _monitor_ without node names.

	All connected hosts must have the same pairs, and the status fails while they differ. For example, if kvm1 maps node2 to web2, and kvm2 maps
	node2 to web3, a request for node2 fails, and so does the _monitor_. There is one exception: if kvm1 receives the request and both web2 and web3 are running
	on kvm1, then kvm1 uses its own pairs.

	kvm1 remembers a conflict while kvm2 is unreachable. If the pair on kvm1 is wrong, correct it. If the pair on kvm2 is wrong, delete
	_/run/fence-virt-exec/disputes_ on kvm1, as a boot does, and correct kvm2 when it returns.

	The case of node names is ignored, except for a member that has no pair and is listed by UUID or label.

*AllowAbsent=*
	Members, written as in _Members=_, that may not exist yet, or may be on another host that is not connected to this one. It is then no problem
	for the status that this host lacks them. While such a member is defined here but stopped, it may be an old copy; see "Copies on
	independent hosts" in *fence-virt*(7). Grants nothing, and applies only
	to _Backend=libvirt_, since the other backends see every domain.

# EVALUATION

_Never=_ in *fence-virt.conf*(5) overrides all groups. If the policy is reloaded during a request, both the old and the new
one must allow it.

The target is resolved to a UUID once, so a rename in the meantime does not change it. An ambiguous target is rejected, for
example if one domain's name is another's UUID, or several hypervisors have that name. While a hypervisor is down, a name
that the executor has not resolved before may be denied although _Members=_ has its UUID or label.

An unauthorized requester is told "denied" whether or not the target exists, and lists omit what it may not list. Denials
are delayed to a multiple of 50 ms, so only a slower lookup can show in their timing.

# METADATA

Labels are part of a domain's definition and migrate with it. *Any user who can modify a domain can label it, and so make it
a member.* To set the labels _web_ and _db_:

```
virsh metadata web1 https://fence-virt.org/xmlns/libvirt/1 \\
        --key fence --live --config --set '<labels>web db</labels>'
```

In the domain XML, that is:

```
<metadata>
  <fence:labels xmlns:fence="https://fence-virt.org/xmlns/libvirt/1">web db</fence:labels>
</metadata>
```

The live labels apply to a running domain, otherwise the persistent ones. The element contains only a list, see LISTS and
SIZE LIMITS in *fence-virt.conf*(5). A label is printable and has no space.

A domain whose labels break these rules or cannot be read is a member by no label. With a stray quote, _#_ or _;_, or an
attribute, the words still count, but others may have been meant. In all these cases, any _metadata:_ entry of _Never=_
*protects the domain*, and *fence-virtctl status* says why.

Using _metadata:_ anywhere costs one more libvirt call per action, and one per domain for a list.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt.conf*(5), *fence-virt-keys*(5)
