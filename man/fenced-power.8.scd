fenced-power(8)

# NAME

fenced-power - read and cut the power of a lost host

# SYNOPSIS

*fence-virtctl* host _NAME_ power [_OPTION_...] _AGENT_ _NAME=VALUE_...++
fence-virt-power.socket++
_/etc/fence-virt/power.conf_

# DESCRIPTION

A host that does not answer may still run its guests, so they cannot be fenced until it is known to be off. With a _power
device_, that host's BMC or a switched PDU, the other hosts find this out without a person. With *--may-power-off*, they
also power it off if it hangs or is cut off. A stalled host whose kernel still answers needs a person.

*A pulled power cord also silences the BMC, and a silent BMC proves nothing.* That needs a manual confirmation, or a PDU as
a second device with *--may-power-off*: its outlet counts only once it is switched off. Pacemaker with sbd on the
hosts resolves it too; see _/usr/share/doc/fence-virt-host/docs/several-hosts.md_.

# DEVICES

Each host needs the devices of the others. A device is named by its fence agent, and takes that agent's options. IPMI needs
*ipmitool*, Redfish nothing, and any other device its agent:

```
fence-virtctl host kvm2 power --may-power-off fence_ipmilan \\
        ip=bmc2 username=fence lanplus=1
```

You can paste a line of *pcs stonith create* from the agent on, with the password replaced by _-_. The command names the
words that it ignores, such as _pcmk_host_list_ and _delay_.

A device is saved only if it reports "on", belongs to that host, and the host answers the _probe_: a TCP connection to its
cluster addresses, port 22. Accepted or refused, that shows that the kernel is alive, so no firewall may drop or reject it.

A BMC belongs to a host if it reports the host's SMBIOS UUID; this is checked before each use. If the firmware has no usable
one, or the BMC reports a UUID of its own, write the BMC's UUID to _/etc/fence-virt/system-uuid_ on that host, and reload
_fence-virt-exec.service_ there.

Devices are checked when their host connects, after a reload, and hourly. Each check stores the addresses of all names, so
that the loss of a host needs no name server. A device that reports "off" for a connected host is disabled until it is set up
again or gets other options, and one without a UUID until it passes the real test. One whose probe is not answered in three
checks in a row is not used until it passes a check.

While a host is lost, change only the passwords of its devices. A device with other options or another probe is not used
until you undo that, and one that was removed is not used again until the host has returned.

A device that has refused the login is left alone for ten minutes for each other host, so that the account is not locked. A
reload or *fence-virtctl host* _NAME_ *power* ends that pause. Most agents do not tell a refused login from a device that does
not answer; their devices are asked once a minute while the host is lost, and every ten minutes otherwise.

# THE REAL TEST

Only a real power-off shows that the account may switch the power, and how fast that is. Until then a device is used, but the
status calls it _untested_. It does so again after the device has refused a power-off. Move the guests off the host, and run:

```
fence-virtctl host kvm2 power --test-by-power-off
```

If the power goes more than two fifths of a turn after the command, the device only reads from then on. The command names the
_TurnSec=_ that it needs.

If the test fails or is interrupted, the host's device with that agent is disabled until it passes the test, whatever its
options, and even if it is removed and added again. The exception is a command that was refused or never sent.

A device without a UUID, such as a PDU, is not used at all before the test, nor after any change but that of its password.
Let the host's firmware start it when the power returns, and name the outlets of all its power supplies:

```
fence-virtctl host kvm2 power --may-power-off --test-by-power-off \\
        fence_apc_snmp ip=pdu community=- plug=3,4
```

If the host also has a BMC, the "off" of an outlet counts only once that BMC is silent or agrees. If the BMC says "on", the
host has another supply, and the PDU is disabled.

# POWER-OFF

*A power-off stops all guests of that host.* It needs all of these:

- An authorized _off_ or _reboot_ waits for that host: the domain last ran there, or no other host keeps the request waiting.
  The host's start gate must hold the domain. So a host is not powered off if all who could ask are on it.
- The host shows no sign of life: no connection, no corosync membership, no answer to the probe, and no third host hears it.
  It also answers neither ARP or neighbor discovery, from the MAC address that it had, nor ICMP echo if it is behind a router.
- This host's gate is open, its relay is connected, and among three or more hosts it has a majority.
- Pacemaker does not fence that host. This is known only with corosync: over AMQP, give such a host no *--may-power-off*.
- Neither host has powered the other off in the last ten minutes, and that host has connected since its last power-off.
- The host has been silent for _KdumpSec=_ (*fence-virt.conf*(5)), and for at least five seconds.
- This host has no reason to think that the fault is its own, or has waited as in the table below.
- It is this host's turn. The two hosts take turns of _TurnSec=_, so that only one acts in a split. By default, the power
  goes 13 to 43 seconds after a hang.

[[ *This host*
:< *Waits*
|  has had a change of its carrier, or has regained quorum
:  a minute, until the switch forwards again
|  has no carrier
:  _IsolationDelaySec=_, five minutes by default
|  has no corosync quorum
:  that and four turns; eight without a carrier

So a switch can reboot without a power-off, and the host with the dead cable is the one that loses its power. The carrier is
that of the physical ports below a bridge, bond or VLAN. A change since the last check counts, however long ago it was.

Two hosts on a direct cable lose their carrier together. If that cable fails, or the lost host's port goes down, fencing waits
for _IsolationDelaySec=_. Two hosts without _two_node_ or a quorum device always lack quorum when one is lost.

The command is repeated in each turn of this host until the device reports "off", even after the request has timed out. Any
sign of life ends that.

The host is then switched on again, unless it was found off. That command is repeated until the device reports "on", also
after a restart or reboot of this host. *fence-virtctl host* shows a command that is being repeated, and *fence-virtctl
history* each step. *fence-virtctl host* _NAME_ *power --cancel* ends the attempts, as does a manual confirmation that the
host is off.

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
	One of the power agents that *fenced-outage*(8) lists, _fence_apc_snmp_ or _fence_cyberpower_ssh_. _fence_redfish_ stands
	for Redfish. _fence_ipmilan_ and its aliases, such as _fence_idrac_ and _fence_ilo5_, stand for IPMI.

	_fence_apc_ uses telnet, which current PDUs disable. With _ssh=1_, it also needs an _ssh_options_ that replaces its
	default, which OpenSSH rejects.

*Option=*_NAME=VALUE_
	As in *fenced-delegate*(8), but _plug_ is allowed, and _delay_ and _method=cycle_ are not. Files must be readable by the
	user _fence-virt-power_.

	IPMI and Redfish take _ip_, _ipport_, _username_ and _password_. They ignore the agents' timeouts.

	IPMI also takes _lanplus_, _cipher_, _privlvl_, _auth_, _target_, _ipmitool_timeout_ and _hexadecimal_kg_. Without
	_cipher_, the suites 17 and 3 are tried. The BMC key may have the byte 00 only at its end.

	Redfish also takes _ssl_insecure_, _redfish_uri_, _systems_uri_, and _auth=session_ for a BMC without basic
	authentication. The certificate must be in the system's trust store, unless _ssl_insecure=1_ is set. No redirect is
	followed, except one that only adds or removes a final slash.

*MayPowerOff=*
	Whether the device may cut the power. Default: _no_.

*Probe=*
	_ADDRESS_, _ADDRESS:PORT_ or _:PORT_, instead of the default probe. The address must be the host's own: while anything
	answers there, the host counts as running.

*Tested=*, *TestedDelaySec=*
	Written by *--test-by-power-off*. The second is the time from the command until the power went, if that was 2 s or more.

# RISKS

- In a split, both hosts can be powered off if a device cuts the power more than two fifths of a turn after it has received
  the command. The real test measures that once.
- A network that fails while both hosts keep their carrier and quorum looks like a hang, and one host is powered off. The same
  holds for a host of release 0.3.0, which does not wait.
- A guest that can saturate the network between the hosts can cause the silence, and then have the other host powered off.
- If a host goes off by itself, or by hand, after an unconfirmed command and before its device has reported "on" two minutes
  later, it is switched on again.
- While the BMC is silent, a PDU is believed. A host with a second supply that is not in _plug_ can then count as off
  although it runs. While the BMC cannot be read, a PDU can start a host that was shut down.
- Only the host that has cut the power switches it on again. After the real test, it tries for two minutes, and not after its own
  reboot.
- A hibernated host reads as off, but resumes its guests. Hosts must not hibernate.
- A PDU that is recabled after its test switches the wrong machine, and can report a running host as off. Test it again.
- _fence_apc_snmp_ reports any state but "on" as off. _fence_cyberpower_ssh_ cannot read outlet 1 of a PDU with ten or more.
- Root on one host can power off every host in its _power.conf_.

# LIMITS

Each device must cut all power, so a host fed by two PDUs cannot use them. Give the BMCs a network of their own, which does
not fail with that of the hosts. A device must be read and get its command within three fifths of a turn; the status says so
if it cannot. With the default turn, that allows four seconds for each Redfish request.

A host whose address is answered by proxy ARP is never powered off. The ports below an Open vSwitch bridge are not seen, so it
always has a carrier. An agent that verifies a certificate needs the name server.

A Redfish reply may have 1 MiB, and only the first 16 systems of a BMC are considered.

Only simulated IPMI, Redfish and NETIO devices have been tested.

# FILES

_/var/lib/fence-virt-power_
	What the checks have learned: addresses, the cipher suite and the Redfish system. It is learned again if it is missing.

# SEE ALSO

*fence-virtctl*(8), *fence-virt.conf*(5), *fenced-gate*(8), *fenced-outage*(8), *fence-virt-journal*(7)
