fence-virtctl(8)

# NAME

fence-virtctl - see whether fencing is ready, check its configuration, take over an old one

# SYNOPSIS

*fence-virtctl* [status]++
*fence-virtctl* check++
*fence-virtctl* host [_NAME_ off|unknown|forget]++
*fence-virtctl* import _FILE_ [--apply] [--root=_DIR_]++
*fence-virtctl* --help++
*fence-virtctl* --version

# VERBS

*status*
	Show whether the host can fence, by which ways guests can ask, and the members of all groups:

	```
	Ready. Keys: 1, groups: 1, hypervisors: 1. Backend: libvirt, because nothing else is set up.
	Guests can ask by serial.

	GROUP  DOMAIN  STATE     LAST ASKED   LAST FENCED
	web    web1    on        12 s ago     -
	web    web2    on        9 s ago      3 days ago
	web    web3    not here  -            -
	```

	_not here_: this host has no domain of that name. The times are from the journal; _-_ means that it has no record.
	If the first line ends with _Off: kvm3_, that host is certainly off, and so are the guests that it had.
	LAST ASKED needs a guest that asks by serial port, virtio channel or vsock: only then does the host know which
	domain asks.

*check*
	Read all files in _/etc/fence-virt_, as _systemctl reload fence-virt-exec_ will do. A mistake is printed with file,
	line and reason.

*host*
	List the other hosts as _up_, _unresponsive_, _down_ or _maintenance_, and show this host's start gate; see *fenced-gate*(8).

	In the next three commands, _NAME_ is a node name, an address or a node ID. Type them on one host: the connected hosts learn the
	change, and the output names those that did not.

*host* _NAME_ off
	Confirm that a host has no power. Its guests count as off until it rejoins. *If the host is in fact running, its guests can be started a
	second time, and their data is destroyed.* A host that reboots learns the confirmation again from its peers, or needs it repeated.

	The confirmation expires after ten minutes, and says so, if that host has no start gate, or if there are three or more hosts and this
	one is not connected to a majority of them. Keep the host powered off for that time.

*host* _NAME_ unknown
	Withdraw "down", whether it came from a confirmation, from Pacemaker or from maintenance.

*host* _NAME_ forget
	Drop a host that is no longer configured, and treat its guests as off for good. This is needed only if it had domains and was not down
	when it was removed.

*import* _FILE_
	Translate the configuration of an old host. Print the new files as a diff, and every line of _FILE_ that has no
	counterpart or means something else now. _FILE_ may be _-_ for standard input. It is one of:

	- _fence_virt.conf_, the configuration of fence_virtd
	- _cluster.conf_ of a host, with a tag _<fence_xvmd>_
	- _cluster.conf_ of guests whose fence devices have the agent fence_xvm or fence_virt. The domains of the nodes
	  become a group, and everybody who has the key may fence them.
	- a command line of fence_xvmd

	Nothing is written without _--apply_.

# OPTIONS OF IMPORT

*--apply*
	Write the new files. _import_ never changes a file that exists: if one has other contents, nothing is written.

*--root*=_DIR_
	Take _DIR_ for _/_: read the old key there, and write the new files there. Nobody but root may be able to write
	in _DIR_, because links there are followed.

# WHAT IMPORT WRITES

Everybody keeps the rights from before, and gets no others. Two exceptions:

- Guests that ask by tcp or multicast must prove that they have the key, even if the old host had _hash="none"_.
- Guests that ask by serial port, virtio channel or vsock need no key: the host knows which domain asks. The members of a
  group may always fence each other this way.

[[ *Old setting*
:[ *New setting*
|  no _groups_
:  _[Policy] Default=allow_: everybody who has the key may do everything
|  _groups_
:  a file for each group in _/etc/fence-virt/groups.d_, see *fence-virt-groups*(5)
|  _uuid_
:  _Members=_
|  _ip_
:  _Sources=_
|  _key_file_
:  a copy in _/etc/fence-virt/keys_, but _/etc/cluster/fence_xvm.key_ is used without a copy
|  _hash_, _auth_
:  _[Authentication]_ in _/etc/fence-virt/fence-virt.conf.d/imported.conf_
|  _uri_, _uri1_ and so on
:  _[Libvirt] URI=_ in the same file
|  _listener_, _address_, _port_
:  a drop-in of the socket unit, _fence-virt-listen@tcp.socket_ for example
|  _interface_
:  a drop-in of _fence-virt-listen@multicast.service_
|  _path_ of the serial listener
:  _BindDirectory=_ in _/etc/fence-virt/channels.conf_

# EXIT STATUS

0 if all is well. 1 if the host cannot fence now (with several hosts: unless the status is _Ready_), if there is a mistake in the configuration, or if something stands in
the way of the import. 2 if the command line is wrong.

# EXAMPLES

Change from fence_virtd to fence-virt:

```
fence-virtctl import /etc/fence_virt.conf
fence-virtctl import /etc/fence_virt.conf --apply
```

The second command prints what to type next. That swaps the daemons within 0.1 seconds: a drop-in that _import_ wrote lets
systemd stop fence_virtd when the new socket starts. If anything fails, fence_virtd is started again.

Take over a fence_xvmd that is running:

```
ps -o args= -C fence_xvmd | fence-virtctl import -
```

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-keys*(5), *fenced-exec*(8)
