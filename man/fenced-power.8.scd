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

For choosing, adding and testing devices, see _planning.md_ and _several-hosts.md_ in _/usr/share/doc/fence-virt-host/docs_.

# DEVICES

Each host needs the devices of the others. A device is named by its fence agent, and takes that agent's options. IPMI needs
*ipmitool*, Redfish needs no other program, and any other device needs its agent.

You can paste the part of a *pcs stonith create* command that begins with the agent, with the password replaced by _-_.
*fence-virtctl* names the words that it ignores, such as _pcmk_host_list_ and _delay_.

*fence-virtctl* saves a device only if the device reports "on" and belongs to that host, and if the host answers the _probe_. The
probe is a TCP connection to port 22 of the host's cluster addresses. An accepted and a refused connection both show that the kernel
is alive, so no firewall may drop or reject it.

A BMC belongs to a host if it reports the host's SMBIOS UUID, which is checked before each use. If the firmware has no usable
UUID, or the BMC reports one of its own, write the BMC's UUID to _/etc/fence-virt/system-uuid_ on that host, and reload
_fence-virt-exec.service_ there.

*With the UUID of another machine in that file, the other hosts power that machine off, and count this host's guests as fenced
while they run.* Only the real test, *--test-by-power-off*, shows that the UUID is right.

If a Redfish service lists several systems, the one with the host's UUID is used. Without a match, set _systems_uri=_ to the path
of the host's system, such as _/redfish/v1/Systems/7_; its UUID is still checked. A system without a UUID needs that option unless the list is
complete, and no other system has a reset action. It also needs it if its path changes. After you set the option, repeat the real test of such
a system.

OpenBMC can report a running system as "Off" after the BMC itself has rebooted. So if a Redfish system is "Off" with the state "Disabled", its chassis is read
too. If that has power and contains no other system, the host counts as on.

The file _system-uuid_ counts only on the machine that it was written for, since a backup or a disk can carry it to another:

- A host ignores it once its hardware has changed, as far as the firmware shows a UUID or a serial number. The journal says how to
  accept it again.
- The other hosts stop using the host's devices if it declares that UUID with another machine ID. On other hardware, write the new
  BMC's UUID to the file, and set the devices up again. After a new installation on the same hardware, remove them first.

A host checks a device when the device's host connects, after a reload, and hourly. Each check stores the addresses of all names, so
that no name server is needed when the host is lost. A check can take a device out of use:

- If the device reports "off" for a connected host, it is disabled until you set it up again or change its options. A device
  without a UUID stays disabled until it passes the real test.
- If the host does not answer the probe in three checks in a row, the device is not used until it passes a check.

A check also reports an outlet in _plug=_ that is off. Unless the login may have been refused, a failed check is repeated within a
minute, and at first after ten seconds if the host has answered the probe.

While a host is lost, change nothing but the passwords of its devices. If you change another option or the probe, the device is not
used until you undo that. If you remove the device, it is not used again until the host has returned.

Many BMCs lock an account after a few failed logins. So if a device refuses the login, this host does not ask that device again for ten minutes
times the number of other hosts: with three hosts, for twenty minutes. After you have corrected the password, a reload or *fence-virtctl host* _NAME_ *power* ends
that wait. A BMC that is only busy or silent is asked again without such a wait.

Two kinds of device do not say clearly that they have refused the login:

- An IPMI device without _lanplus=1_ ignores a wrong password. If such a BMC ignores the login twice, but answers otherwise, that counts as a refusal.
- Most other fence agents report a refused login like a silent device. After such a failure, this host asks the device once a minute while the device's host
  is lost, and every ten minutes otherwise.

# THE REAL TEST

*--test-by-power-off* powers a host off and on, which shows that the account may switch the power, and how fast. Until a BMC has
passed that test, it is used, but the status calls it _untested_. The status does so again after the device has refused a power-off.

The host must be up or in maintenance. The test ends when the host has booted and rejoined, so it also ends a maintenance.
A host in maintenance can run guests that are in no group, and does not report them, so its test needs *--force*.

A device without a UUID, such as a PDU, is not used at all before the test. It needs a new test after any change but that of its
password. Name the outlets of all power supplies of the host, as in _plug=3,4_.

If the power goes more than two fifths of a turn after the command, the device is only read from then on. The test then names the
_TurnSec=_ that the device needs.

If the test fails or is interrupted, the host's device with that agent is disabled until it passes the test. Changing its options,
or removing and adding it, does not enable it. The device stays enabled if the command was refused or never sent.

If the host also has a BMC, the "off" of an outlet counts only once that BMC is silent or agrees. If the BMC says "on", the
host has another supply, and the PDU is disabled.

# POWER-OFF

*A power-off stops all guests of that host.* Without an operator, this host powers another off only if all of these hold:

- An authorized _off_ or _reboot_ waits for that host: the domain last ran there, or that host is the only one whose answer is
  missing. The domain must be one that the host's start gate would keep off after a boot. If every possible requester runs on that host, no request arrives,
  and the host is not powered off.
- That host shows no sign of life. It is not connected, is no member of corosync, does not answer the probe, and is heard by no
  third host. It does not answer ARP or neighbor discovery from the MAC address that it had, or ICMP echo if it is behind a router.
- The power-off is not paused on this host.
- This host's gate is open, and it is connected to corosync or the broker. Among three or more hosts, it is connected to a majority.
- Pacemaker on the hosts would not fence that host. That is so if Pacemaker is stopped there or on all other hosts, manages no resource, has
  fencing disabled, or has no enabled device or watchdog for that host. A device that is enabled counts even if it fails. This host checks Pacemaker
  once a minute, and leaves the fence to Pacemaker if Pacemaker could fence that host at the last check before the loss. This
  host can know all that only with corosync. Over AMQP, do not give *--may-power-off* to a host that Pacemaker fences.
- Neither host has powered the other off in the last ten minutes, and that host has connected since its last power-off. If this host
  boots within those minutes, they begin again, because its clock does not show how long it was off.
- That host has been silent for _KdumpSec=_ (*fence-virt.conf*(5)), and for at least five seconds.
- This host has no reason to think that the fault is its own, or has waited as described below.
- It is this host's turn. When two hosts lose contact, they take turns of _TurnSec=_ at being allowed to power each other off, so
  that only one acts in a split. By default, the power goes 13 to 43 seconds after a hang.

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

A host looks at the carrier of the physical ports below a bridge, bond or VLAN. Any change of the carrier since the last check of
the device counts, however long ago it was, and the minute begins when this host notices the change.

Two hosts on a direct cable lose their carrier together. If that cable fails, or the lost host's port goes down, fencing waits
for _IsolationDelaySec=_. Two hosts without _two_node_ or a quorum device always lack quorum when one is lost.

This host repeats the command in each of its turns until the device reports "off", even after the request has timed out. It stops
at any sign of life.

It then switches the other host on again, unless it has found it off without a command. It repeats that command until the device
reports "on", even across its own restart or reboot. *fence-virtctl host* shows a command that is being repeated, and *fence-virtctl
history* shows each step. *fence-virtctl host* _NAME_ *power --cancel* ends the attempts, and so does a manual confirmation that the
host is off.

## By an operator

*fence-virtctl host* _NAME_ *power-off* cuts the power of a host that is not in service: one that hangs, is stalled or cut off, or is in maintenance. It
needs neither a request nor _MayPowerOff=yes_, and ignores a pause, the delays above and any sign of life. A host whose fence-virt is merely stopped
needs *--force*; see *fence-virtctl*(8). The command uses only a device that has been verified
and is not disabled. If the first device fails, it tries the second.

The command waits for this host's turn, which takes up to half a minute, so that a split does not power both hosts off. It does not wait if the host is in
maintenance, or if the hosts no longer know each other's turns. A device that is too slow for a turn gets its command nevertheless.

The command confirms nothing. This host reads the device, and its "off" is the same evidence as after any other loss. If this host lacks a majority or cannot
rely on the other's start gate, that evidence does not count; the command then fails after the power-off, and names *confirm-off*. If the host still answers the
probe after the power-off, the device is switched on again, and is disabled until it passes the real test.

The host stays off until *fence-virtctl host* _NAME_ *power-on*, even if this host was already powering it off for a request. Only a third host that has
powered it off for a request of its own switches it on again.

## Pausing

Work on the network can separate hosts that are healthy. *fence-virtctl pause* keeps a host from powering the others off meanwhile. For
example, after _fence-virtctl pause 30min --all-hosts_ the switch between kvm1 and kvm2 is replaced. A fence of web2 on kvm2 then waits, and
both hosts keep their power.

Each host has its own pause, which survives its boots. The host still reads its devices, so a peer that is off still counts as down. It
stops repeating a power-off that it has begun, and still switches on a peer that it has powered off. The real test is not paused.

When the pause ends, the conditions above apply again without a command, and _IsolationDelaySec=_ begins only then. The turns rest on a
comparison of the hosts' clocks, which lasts for about two hours with the default _TurnSec=_. If the hosts have been apart for longer,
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
	also skips the check for _ssl_insecure=0_. No redirect is
	followed, except one that only adds or removes a final slash.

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

A host whose address is answered by proxy ARP is never powered off. The ports below an Open vSwitch bridge are not seen, so it
always has a carrier. An agent that verifies a certificate needs the name server.

A Redfish reply may have 1 MiB. The search for the host covers 1024 systems, on any number of pages of the same server. It
takes one request for each page and system, beginning with a system that has the UUID in its path, and must end within the 32 seconds of a
reading. A check stores the result, so later jobs read only that system. If the list is longer or incomplete, or the BMC too slow, set
_systems_uri=_.

The probe takes 16 addresses of a host. With more, the check fails; name one with _Probe=_.

Only simulated IPMI, Redfish and NETIO devices have been tested.

# FILES

_/var/lib/fence-virt-power_
	What the checks have learned: addresses, the cipher suite and the Redfish system. It is learned again if it is missing.

# SEE ALSO

*fence-virtctl*(8), *fence-virt.conf*(5), *fenced-gate*(8), *fenced-outage*(8), *fence-virt-journal*(7)
