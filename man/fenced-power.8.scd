fenced-power(8)

# NAME

fenced-power - read and cut the power of a lost host

# SYNOPSIS

*fence-virtctl* host _NAME_ power [_OPTION_...] _AGENT_ _NAME=VALUE_...++
*fence-virtctl* host _NAME_ power-off|power-on++
fence-virt-power.socket++
_/etc/fence-virt/power.conf_

# DESCRIPTION

A host that does not answer may still run its guests, so they cannot be fenced until the host is known to be off. A _power
device_, which is that host's BMC or a switched PDU, lets the other hosts find this out without a person. With *--may-power-off*,
they also power the host off if it hangs or is cut off. They never power off a stalled host whose kernel still answers.

*A pulled power cord also silences the BMC, and a silent BMC proves nothing.* A PDU with *--may-power-off* resolves that loss as a
second device. Its outlet counts as evidence only once it is switched off.

The executor decides, and _fence-virt-power@.service_ talks to the devices. The executor cannot read their passwords.
For choosing, adding and testing devices, see _planning.md_ and _several-hosts.md_ in _/usr/share/doc/fence-virt-host/docs_.

# DEVICES

Each host needs the devices of the others. A device is named by its fence agent, and takes that agent's options. IPMI needs
*ipmitool*, Redfish needs no other program, and any other device needs its agent.

You can paste the part of a *pcs stonith create* command that begins with the agent, with the password replaced by _-_.
*fence-virtctl* names the words that it ignores, such as _pcmk_host_list_ and _delay_.

*fence-virtctl* saves a device only if the device reports "on" and belongs to that host, and if the host answers the _probe_. The
probe is a TCP connection to port 22 of the host's cluster addresses. An accepted and a refused connection both show that the kernel
is alive, so no firewall may drop or reject it.

## Identifying the host

A BMC belongs to a host if it reports the host's SMBIOS UUID, which is checked before each use. If the firmware has no usable
UUID, or the BMC reports one of its own, write the BMC's UUID to _/etc/fence-virt/system-uuid_ on that host, and reload
_fence-virt-exec.service_ there.

*With the UUID of another machine in that file, the other hosts power that machine off, and count this host's guests as fenced
while they run.* Only the real test, *--test-by-power-off*, shows that the UUID is right.

A backup or a disk can carry that file to another machine. So a host ignores the file once its firmware shows other hardware, and the journal says how to
accept the file again. The other hosts stop using the host's devices if the same UUID comes with another machine ID. On other hardware, write the new
BMC's UUID to the file, and set the devices up again. After a new installation on the same hardware, remove the devices first.

One Redfish service can list several systems, as in a blade enclosure. fence-virt uses the system that has the host's UUID. If the host is not found, the error
asks you to set _systems_uri=_ to the path of the host's system, such as _/redfish/v1/Systems/7_. The UUID of that system is still checked.

Some firmware reports no UUID for the host's system, and fence-virt must not pick a machine at random. So it takes a system without a UUID only if there is no choice:
the service has just that system, or fence-virt can read all the others and none of them can be switched. Otherwise set _systems_uri=_. Also set the option if the path of such a system has changed, and then repeat the real test.

## Checks

A host checks a device when the device's host connects, after a reload, and hourly. The status reports a check that fails, and an outlet in _plug=_ that is off.
A check can take a device out of use:

- If the device reports "off" for a connected host, it is disabled until you set it up again or change its options. A device
  without a UUID stays disabled until it passes the real test.
- If the host does not answer the probe in three checks in a row, the device is not used until it passes a check.

While a host is lost, change nothing but the passwords of its devices. If you change another option or the probe, the device is not
used until you undo that. If you remove the device, it is not used again until the host has returned.

Many BMCs lock an account after a few failed logins. So if a device refuses the login, this host does not ask that device again for ten minutes
times the number of other hosts: with three hosts, for twenty minutes. After you have corrected the password, a reload or *fence-virtctl host* _NAME_ *power* ends
that wait.

# THE REAL TEST

*--test-by-power-off* powers a host off and on, which shows that the account may switch the power, and how fast. Until a BMC has
passed that test, it is used, but the status calls it _untested_. The status does so again after the device has refused a power-off.

A device without a UUID, such as a PDU, is not used at all before the test. It needs a new test after any change but that of its
password. Name the outlets of all power supplies of the host, as in _plug=3,4_.

If the device is too slow for _TurnSec=_, it is only read from then on, and the test names the _TurnSec=_ that the device needs; see RISKS.

If the test fails or is interrupted, the device is disabled until it passes the test, unless the command was refused or never sent. Changing its options,
or removing and adding it, does not enable the device.

A PDU is also disabled if the host's BMC says "on" while the outlets are off, because the host then has another supply.

# POWER-OFF

*A power-off stops all guests of that host.* Without an operator, this host powers another off only if all of these hold:

- An authorized _off_ or _reboot_ waits for that host. If every possible requester runs on the lost host, no request arrives,
  and the host is not powered off.
- That host shows no sign of life. It is not connected, is no member of corosync, answers neither the probe nor ARP, and is heard by no
  third host.
- That host has been silent for _KdumpSec=_ (*fence-virt.conf*(5)), and for at least five seconds.
- The power-off is not paused on this host.
- This host's start gate is open, and this host is connected to corosync or the broker. Among three or more hosts, it is connected to a majority.
- Pacemaker on the hosts would not fence that host. An enabled fence device of Pacemaker takes precedence even if it fails.
- Neither host has powered the other off in the last ten minutes, and that host has connected since its last power-off.
- This host has no reason to think that the fault is its own, or has waited as described below.
- It is this host's turn. When two hosts lose contact, they take turns of _TurnSec=_ at being allowed to power each other off, so
  that only one acts in a split. By default, the power goes 13 to 43 seconds after a hang.

Hosts that are connected over AMQP cannot see Pacemaker. There, do not give *--may-power-off* to a host that Pacemaker fences.

This host repeats the command until the device reports "off", and then switches the other host on again. Any sign of life ends the repetition. A host that
was found off without a command stays off. *fence-virtctl host* shows a command that is being repeated, and *fence-virtctl
history* shows each step. *fence-virtctl host* _NAME_ *power --cancel* ends the attempts, and so does a manual confirmation that the
host is off.

## After a network failure

A host that has lost its own network may itself be the faulty one, so it waits longer before it powers another host off. The host with the better
connection therefore acts first. For example, if the cable of kvm2 is pulled, kvm1 powers kvm2 off while kvm2 is still waiting. And if the switch
between both hosts reboots, both wait, and neither loses its power if the switch is back within that time.

[[ *This host*
:< *Waits for*
:< *By default*
|  has just had a change of its carrier, or has regained quorum
:  the switch to forward again
:  one minute
|  has no carrier
:  _IsolationDelaySec=_
:  five minutes
|  has no corosync quorum
:  _IsolationDelaySec=_ plus four times _TurnSec=_
:  six minutes
|  has neither
:  _IsolationDelaySec=_ plus eight times _TurnSec=_
:  seven minutes

Two hosts on a direct cable lose their carrier together. If that cable fails, or the lost host's port goes down, fencing waits
for _IsolationDelaySec=_. Two hosts without _two_node_ or a quorum device always lack quorum when one is lost.

## By an operator

*fence-virtctl host* _NAME_ *power-off* cuts the power of a host that is not in service: one that hangs, is stalled or cut off, or is in maintenance. The command
needs neither a request nor _MayPowerOff=yes_, and ignores a pause, the delays above and any sign of life. It uses only a device that has been verified
and is not disabled. The command waits for this host's turn, which takes up to half a minute, so that a split does not power both hosts off.

The host's guests count as off once the device says "off", as after any other loss. That evidence does not count if this host lacks a majority, or cannot
rely on the other host's start gate. The command then fails after the power-off, and names *confirm-off*.

If the host still answers the probe after the power-off, the device is switched on again, and is disabled until it passes the real test.
Otherwise the host stays off until *fence-virtctl host* _NAME_ *power-on*.

## Pausing

Work on the network can separate hosts that are healthy. *fence-virtctl pause* keeps a host from powering the others off meanwhile. For
example, after _fence-virtctl pause 30min --all-hosts_ the switch between kvm1 and kvm2 is replaced. A fence of web2 on kvm2 then waits, and
both hosts keep their power.

Each host has its own pause, which survives its boots. The host still reads its devices, so a peer that is off still counts as down.
The pause ends by itself, and _IsolationDelaySec=_ begins only then.

The turns rest on a comparison of the hosts' clocks, which lasts for about two hours with the default _TurnSec=_. If the hosts have been apart for longer,
a host may no longer power the other off; then follow "Host loss" in _runbook.md_.

# POWER.CONF

The file must be readable only by root. After editing it, reload _fence-virt-exec.service_.

```
[Power]
Host=kvm2
Agent=fence_redfish
Option=ip=bmc2
Option=username=fence
Option=password=...
MayPowerOff=yes
```

*Host=*
	Begins a device of this host, named as *fence-virtctl host* lists it. A host may have two, with different agents.

*Agent=*
	One of the power agents that *fenced-outage*(8) lists, except _fence_sbd_, _fence_watchdog_ and those of cluster-glue; or
	_fence_apc_snmp_ or _fence_cyberpower_ssh_. _fence_redfish_ stands for Redfish.
	_fence_ipmilan_ and its aliases, such as _fence_idrac_ and _fence_ilo5_, stand for IPMI.

	_fence_apc_ uses telnet, which current PDUs disable. With _ssh=1_, it also needs an _ssh_options_ that replaces its
	default, which OpenSSH rejects.

*Option=*_NAME=VALUE_
	As in *fenced-delegate*(8), but _plug_ is allowed, and _delay_ and _method=cycle_ are not. Files must be readable by the
	user _fence-virt-power_.

	IPMI and Redfish take _ip_, _ipport_, _username_ and _password_. They ignore the agents' timeouts. Other agents get
	_disable_timeout=1_, as under Pacemaker, unless you set that option. A reading may take 32 seconds in all.

	IPMI also takes _lanplus_, _cipher_, _privlvl_, _auth_, _target_, _ipmitool_timeout_ and _hexadecimal_kg_. _lanplus=1_
	is the default for _fence_ipmilanplus_ and the iLO agents. With it and without _cipher_, the suites 17 and 3 are tried.
	The BMC key may have the byte 00 only at its end.

	Redfish also takes _ssl_insecure_, _redfish_uri_, _systems_uri_, and _auth=session_ for a BMC without basic
	authentication. The certificate must be in the system's trust store, unless _ssl_insecure=1_ is set; fence_redfish
	also skips the check for _ssl_insecure=0_. Redirects to another resource are not followed.

*MayPowerOff=*
	Whether the device may cut the power without an operator. Default: _no_.

*Probe=*
	_ADDRESS_, _ADDRESS:PORT_ or _:PORT_, instead of the default probe. The address must be the host's own: while anything
	answers there, the host counts as running.

*Tested=*, *TestedDelaySec=*
	Written by *--test-by-power-off*. The second is the time from the command until the power went, if that was 2 s or more.

# RISKS

For the cases in which a device reports a running host as off, see REMAINING RISKS in *fence-virt*(7).

- With the default _TurnSec=15_, a device must cut the power within six seconds of the command. Otherwise both hosts can lose power
  in a split. For a slower device, set _TurnSec=_ on every host to at least 2.5 times its delay. The real test measures the delay
  only once.
- If the network fails while both hosts keep their carrier and quorum, each sees the other as hung, and one is powered off.
- A guest that can saturate the network between the hosts can cause the silence, and then have the other host powered off.
- After a power-off command that the device has not confirmed, this host keeps watching until the device reports "on" at least two
  minutes later. If the other host goes off in that time, even by itself or by hand, this host switches it on again.
- While the BMC cannot be read, a PDU can start a host that was shut down.
- Only the host that has cut the power switches it on again. After the real test, it tries that for 100 seconds or until the
  login is refused, and not after its own reboot.
- A PDU that is recabled after its test switches the wrong machine.
- _fence_apc_snmp_ reports any state but "on" as off. _fence_cyberpower_ssh_ cannot read outlet 1 of a PDU with ten or more.
- Root on one host can power off every host in its _power.conf_.

# LIMITS

Each device must cut all power, so a host fed by two PDUs cannot use them. Give the BMCs a network of their own, which does
not fail with that of the hosts. A device must be read and get its command within three fifths of a turn; the status says so
if it cannot. With the default turn, that allows four seconds for each Redfish request, or 2.8 with _auth=session_.

Each check stores the addresses of all names, so no name server is needed when a host is lost. Only a fence agent that verifies a certificate still needs the name server.

A host whose address is answered by proxy ARP is never powered off. The ports below an Open vSwitch bridge are not seen, so such a bridge
always has a carrier.

The search of a Redfish service covers 1024 systems, and must end within the 32 seconds of a reading. If the list is longer, or the BMC too slow, set
_systems_uri=_.

The probe takes 16 addresses of a host. With more, the check fails; name one with _Probe=_.

Only simulated IPMI, Redfish and NETIO devices have been tested.

# FILES

_/etc/fence-virt/power.conf_
	The devices of the other hosts, with their passwords.

_/etc/fence-virt/system-uuid_
	The UUID that this host's BMC reports, if the firmware does not show it.

_/var/lib/fence-virt-power_
	What the checks have learned: addresses, the cipher suite and the Redfish system. It is learned again if it is missing.

# SEE ALSO

*fence-virtctl*(8), *fence-virt.conf*(5), *fenced-gate*(8), *fenced-outage*(8), *fence-virt-journal*(7)
