fenced-manager(8)

# NAME

fenced-manager - fence virtual machines through an oVirt engine

# SYNOPSIS

fence-virt-manager.socket++
_/usr/lib/fence-virt/fenced-manager_

# DESCRIPTION

In oVirt, RHEV and Red Hat Virtualization, a central _engine_ manages all virtual machines. fenced-manager has the engine
look up, stop and start them, so that a guest can be fenced on any host. Engine versions 4 (oVirt, RHV) and 3 (oVirt, RHEV)
are detected automatically.

*oVirt and RHEV-M support was tested only against a simulated engine and recorded replies*, not against a live engine.

systemd starts one instance per connection from *fenced-exec*(8). Only fenced-manager has the password and connects to the
engine.

# SETUP

In the engine, create a user for fencing. Give it the role _UserRole_, which permits stopping and starting, on exactly those
virtual machines that may be fenced.

On the host, create a file readable only by root:

```
install -m 0600 /dev/null /etc/fence-virt/manager.conf
```

Add the connection settings:

```
[Manager]
Url=https://engine.example.com
User=fence@internal
Password=...
```

_Url=_ may be omitted on hosted-engine hosts and on RHEV-H, which know the engine's address.

Hosts managed by an engine, including oVirt Node, RHVH and RHEV-H, need nothing more. Elsewhere, the file's presence selects
this backend, see _Backend=_ in *fence-virt.conf*(5). To apply a new file and check that the engine responds, run:

```
systemctl reload fence-virt-exec
fence-virtctl
```

The file is read whenever the executor connects. If it is incomplete or invalid, every request fails, and the journal says
what to correct. For connection errors, see _journalctl -u 'fence-virt-manager@\*'_.

# SETTINGS

_Url=_
	The engine's HTTPS address. The name must match its certificate. Default: _fqdn=_ in
	_/etc/ovirt-hosted-engine/hosted-engine.conf_, or _vdc_host_name=_ and _vdc_host_port=_ in
	_/etc/vdsm-reg/vdsm-reg.conf_.

_User=_
	The user name with its profile, as in _fence@internal_. If the engine uses Keycloak, the default of new installations
	since oVirt 4.5.1, append _@internalsso_ to the name that the web portal takes: _admin@ovirt_ becomes
	_admin@ovirt@internalsso_.

_Password=_
	The rest of the line, without surrounding whitespace. Must not end in a backslash.

_Group=_
	A group, a user and that user's password, separated by spaces. Requests allowed by the group are executed as this
	user, see PER-GROUP USERS. May be repeated.

_CaFile=_
	A world-readable file with the CA that signed the engine's certificate. Defaults to the first that exists of: the
	credential _manager-ca.pem_, _/etc/pki/vdsm/certs/cacert.pem_ (present on managed hosts), and the system trust store.
	Set this if the engine's web certificate was replaced.

_Filter=_
	If _yes_, the default, the engine shows only machines on which the user has a role of type "user". If _no_, it shows
	all machines, but only to administrators.

	The engine cannot page a filtered list reliably, so with _yes_ the user's machines are fetched in one response of at
	most 64 MiB, which is about 3000 machines.

# PER-GROUP USERS

The engine can additionally isolate guest clusters from each other. Create one user per cluster, with _UserRole_ on only its
machines, and add a line for each:

```
[Manager]
Url=https://engine.example.com
User=look@internal
Password=...
Group=web fence-web@internal PASSWORD
Group=db fence-db@internal PASSWORD
```

Requests allowed by _groups.d/web.conf_ are then executed as fence-web@internal, so the engine rejects what a wrong group
file would allow.

The _User=_ account looks up and lists machines, and so must see all of them. It also acts for groups without a line. If
every group has one, give this account a role of type "user" that can neither stop nor start machines.

# ROLES

If the engine refuses the login or shows no machine, _monitor_ fails and *fence-virtctl* reports the reason. In the latter
case the user has no role on any machine, or a role of the wrong type:

- _UserRole_ and _UserVmManager_ may also be assigned on a cluster or data center.
- _UserVmRunTimeManager_ and _UserInstanceManager_ must be assigned on the machine itself.
- _PowerUserRole_ cannot stop machines.
- Administrator roles, such as _SuperUser_, apply only with _Filter=no_.

# CONFIRMING POWER-OFF

Fencing succeeds only once the engine reports the machine as _down_; its reply to the stop request is not taken as proof. For
a suspended machine, the engine also discards the saved state, so that the guest cannot resume.

If a machine's host is unresponsive, the engine reports _unknown_. The machine may still be running, so fencing fails until
the engine has fenced the host (Power Management), or you select "Confirm 'Host has been Rebooted'" in the engine. Do so only
if the host is powered off or has rebooted.

The engine refuses to stop a machine that is being saved or has locked disks. fenced-manager retries until the request times
out.

A backup does not prevent fencing: the stop is forced, which may make the backup fail. Engines from 4.3 to 4.4.4 ignore that,
and refuse until the backup has ended. The engine may also refuse to start the machine until then, in which case a reboot
succeeds and leaves it off.

# INTERRUPTED OPERATIONS

If fenced-manager is killed during an operation, such as between the stop and the start of a reboot, the executor's next
worker finishes and records it. If the executor has exited too, that happens with the next request, such as _monitor_. An
operation that is not resumed within five minutes of its deadline is only recorded, as failed.

# RESTARTED MACHINES

A machine that was started after the request was made is spared, and the request fails. The engine reports start times in
whole seconds, so an instance started within two seconds after the request may still be fenced.

An engine that hangs on receiving a request may execute it later, although the requester was told that fencing failed.

# SEE ALSO

*fenced-exec*(8), *fence-virt.conf*(5), *fence-virt-journal*(7), *systemd-creds*(1)
