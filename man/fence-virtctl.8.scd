fence-virtctl(8)

# NAME

fence-virtctl - show fencing status, check and import configuration, manage host states

# SYNOPSIS

*fence-virtctl* [status]++
*fence-virtctl* check++
*fence-virtctl* host [_NAME_ off|unknown|forget]++
*fence-virtctl* import _FILE_ [--apply] [--root=_DIR_]++
*fence-virtctl* --help++
*fence-virtctl* --version

# COMMANDS

*status*
	Show the executor's status, the active transports, and the members of all groups:

	```
	Ready. Keys: 1, groups: 1, hypervisors: 1. Backend: libvirt, because nothing else is set up.
	Accepting requests over serial.

	GROUP  DOMAIN  STATE     LAST ASKED   LAST FENCED
	web    web1    on        12 s ago     -
	web    web2    on        9 s ago      3 days ago
	web    web3    not here  -            -
	```

	_not here_ means that this host has no such domain. Times are taken from the journal; _-_ means no record. Hosts
	confirmed down, whose guests count as off, are appended to the first line, as in _Off: kvm3_. LAST ASKED requires a
	serial port, virtio channel or vsock, which identify the requesting domain.

*check*
	Validate all files in _/etc/fence-virt_, as _systemctl reload fence-virt-exec_ would. Errors are printed with file,
	line and reason.

*host*
	List the other hosts as _up_, _unresponsive_, _down_ or _maintenance_, and show this host's start gate; see
	*fenced-gate*(8).

	In the next three commands, _NAME_ is a node name, address or node ID. Run them on one host: the change propagates to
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
	Drop a host that is no longer configured, and permanently treat its guests as off. Needed only if it had domains and
	was not down when removed.

*import* _FILE_
	Translate a legacy configuration. Prints the new files as a diff, and every line of _FILE_ that has no equivalent or
	changes meaning. _FILE_, or _-_ for standard input, is one of:

	- fence_virtd's _fence_virt.conf_
	- a host's _cluster.conf_ with a _<fence_xvmd>_ element
	- a guest cluster's _cluster.conf_ with fence_xvm or fence_virt devices. The nodes' domains become a group that every
	  key holder may fence.
	- a fence_xvmd command line

	Nothing is written without _--apply_.

# IMPORT OPTIONS

*--apply*
	Write the new files. Existing files are never modified: if one has different contents, nothing is written.

*--root*=_DIR_
	Read the old key and write the new files below _DIR_ instead of _/_. Links are followed, so _DIR_ must be writable
	only by root.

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

# EXIT STATUS

0 on success, 1 on failure (including an invalid configuration or a blocked import), 2 on a usage error.

*status* fails if the executor or all transports are inactive, or the members cannot be listed. With several hosts, it also
fails unless the status is _Ready_. On a single host, it can succeed although no group or key is configured, so check the
first line.

# EXAMPLES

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

*fence-virt*(7), *fence-virt.conf*(5), *fence-virt-groups*(5), *fence-virt-keys*(5), *fenced-exec*(8)
