fenced-manager(8)

# NAME

fenced-manager - fence virtual machines through an oVirt engine

# SYNOPSIS

fence-virt-manager.socket++
_/etc/fence-virt/manager.conf_

# DESCRIPTION

With _Backend=ovirt_ or _rhevm_, group members are the machines of an oVirt, RHV or RHEV _engine_ (version 3 or 4), on any
host. fenced-manager, which alone has the password, has the engine look up, stop and start them. The local libvirt still
identifies requesters. *This was tested only against a simulated engine and recorded replies.*

In the engine, create a user with the role _UserRole_ on exactly those machines that may be fenced. Create _manager.conf_
with mode 0600, then reload _fence-virt-exec.service_:

```
[Manager]
Url=https://engine.example.com
User=fence@internal
Password=...
```

For connection errors, see _journalctl -u 'fence-virt-manager@\*'_.

# SETTINGS

*Url=*
	The engine's HTTPS address. The name must match its certificate. May be omitted on hosted-engine hosts and on RHEV-H,
	which have it in _/etc/ovirt-hosted-engine/hosted-engine.conf_ or _/etc/vdsm-reg/vdsm-reg.conf_.

*User=*, *Password=*
	The user name with its profile, and the password. If the engine uses Keycloak, the default since oVirt 4.5.1, append
	_@internalsso_ to the name that the web portal takes: _admin@ovirt@internalsso_.

*Group=*_GROUP USER PASSWORD_
	Execute the requests that this group allows as this user. Give the user a role on only the group's machines, and the
	engine rejects what a wrong group file would allow. May be repeated.

	The _User=_ account still looks up machines, and so must see all of them. It also acts for groups without such a line.
	If every group has one, give it a role of type "user" that can neither stop nor start machines.

	A second line for one group is an error. So is a line for a group that does not exist; a group with a similar name and
	no line of its own then cannot fence, rather than use the default login.

*CaFile=*
	A world-readable file with the CA that signed the engine's web certificate. Defaults to the first that exists of: the
	credential _manager-ca.pem_, _/etc/pki/vdsm/certs/cacert.pem_, and the system trust store.

*Filter=*
	If _yes_, the default, the engine shows only machines on which the user has a role of type "user". It cannot page such
	a list reliably, so this is limited to one response of 64 MiB, about 3000 machines. If _no_, it shows all machines, but
	only to administrators.

# ROLES

If the engine shows no machine, _monitor_ fails. The user then has no role on any machine, or one of the wrong type:

- _UserRole_ and _UserVmManager_ may also be assigned on a cluster or data center.
- _UserVmRunTimeManager_ and _UserInstanceManager_ must be assigned on the machine itself.
- _PowerUserRole_ cannot stop machines.
- Administrator roles, such as _SuperUser_, apply only with _Filter=no_.

# CONFIRMING POWER-OFF

Fencing succeeds only once the engine reports the machine as _down_. For a suspended machine, the engine also discards the
saved state.

At the end of a live migration, engines up to 4.5.7 can report a running machine as down for 15 seconds. So the fence of a machine that has
just gone down, or that was migrating, can take 20 seconds longer. _list_ shows a machine as on for 20 seconds after it has gone down, unless this host has stopped it.

If a machine's host is unresponsive, fencing fails until the engine has fenced the host, or you select "Confirm 'Host has
been Rebooted'" there. Do so only if the host is powered off or has rebooted.

The engine refuses to stop a machine that is being saved or has locked disks; fenced-manager retries until the request times
out or its requester leaves. During a backup, the stop is forced, which may make the backup fail. Engines from 4.3 to 4.4.4 refuse that too.

A machine that was started after the request was made is spared, and the request fails. The engine reports start times in
whole seconds, so an instance started within two seconds may still be fenced.

# TIMEOUTS

A fence makes at least four calls to the engine, and may have to log in first. Each call may take 58 seconds. The default of
_OperationTimeoutSec=_ is 148 seconds, and the fence device that *fence-virtctl add* prints has timeouts to match. No stop is sent once the
requester has left.

# RESTARTS

A _reboot_ succeeds once the machine is down. If the engine refuses the start, as during a backup or while no host has enough memory,
fenced-manager repeats it for a minute, after which the machine stays down. Another _reboot_ succeeds meanwhile. An _off_ or _on_ through
this host ends the repetition. For other hosts, see "Restart through another host" in *fence-virt*(7).

If the engine is still stopping the machine when the _reboot_ fails, the host watches the machine for ten minutes, and starts it once it is down.
An _off_ through this host ends that. A machine that was stopped with another reason stays down.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fence-virt.conf*(5)
