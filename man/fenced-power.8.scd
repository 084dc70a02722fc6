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
a second device with *--may-power-off*: its outlet counts only once it is switched off.

# DEVICES

Each host needs the devices of the others, the fence agents, and *ipmitool* for IPMI or *curl* for Redfish:

```
fence-virtctl host kvm2 power --may-power-off fence_ipmilan \\
        ip=bmc2 username=fence lanplus=1 cipher=3
```

Always give IPMI a _cipher_ that the BMC accepts, usually 17 or 3. Without one, ipmitool may take 15 seconds for each reading,
which is too slow for a power-off.

A device is saved only if it reports "on", belongs to that host, and the host answers the _probe_: a TCP connection to its
cluster addresses, port 22. Accepted or refused, that shows that the kernel is alive, so no firewall may drop or reject it.

A BMC belongs to a host if it reports the host's SMBIOS UUID; this is checked before each use. If the firmware has no usable
one, write the BMC's UUID to _/etc/fence-virt/system-uuid_ on that host, and reload _fence-virt-exec.service_ there.

A device without a UUID, such as a PDU, needs one real test, and another after any change but that of its password. Move the
guests off the host, let its firmware start it when the power returns, and name the outlets of all its power supplies:

```
fence-virtctl host kvm2 power --may-power-off --test-by-power-off \\
        fence_apc ip=pdu username=fence plug=3,4
```

Devices are checked when their host connects, after a reload, and hourly. One that reports "off" for a connected host is
disabled until it is set up again.

# POWER-OFF

*A power-off stops all guests of that host.* It needs all of these:

- An authorized _off_ or _reboot_ waits for a domain that last ran there, and that the host's start gate holds.
- The host shows no sign of life: no connection, no corosync membership, no answer to the probe, and no third host hears it.
- This host's gate is open, its relay is connected, and among three or more hosts it has a majority.
- Pacemaker does not fence that host. This is known only with corosync: over AMQP, give such a host no *--may-power-off*.
- That host was not powered off in the last ten minutes, nor since it was last connected.
- It is this host's turn. The two hosts take turns of _TurnSec=_ (*fence-virt.conf*(5)), so that only one acts in a split.
  By default, the power goes 13 to 43 seconds after a hang.

The host is switched on again within a minute, unless it was found off. *fence-virtctl history* shows each step.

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
	One of the power agents that *fenced-outage*(8) lists. The UUID is checked with _fence_redfish_, _fence_ipmilan_ and the
	latter's aliases, such as _fence_idrac_ and _fence_ilo5_.

*Option=*_NAME=VALUE_
	As in *fenced-delegate*(8), but _plug_ is allowed, and _delay_ and _method=cycle_ are not. Files must be readable by the
	user _fence-virt-power_.

	Besides _ip_, _ipport_, _username_, _password_ and timeouts, IPMI takes only _lanplus_, _cipher_, _privlvl_, _auth_ and
	_target_, and Redfish only _ssl_insecure_, _redfish_uri_ and _systems_uri_. The certificate of a Redfish BMC must be in
	the system's trust store, unless _ssl_insecure=1_ is set.

*MayPowerOff=*
	Whether the device may cut the power. Default: _no_.

*Probe=*
	_ADDRESS_, _ADDRESS:PORT_ or _:PORT_, instead of the default probe. The address must be the host's own: while anything
	answers there, the host counts as running.

*Tested=*
	Written by *--test-by-power-off*.

# RISKS

- In a split, both hosts can be powered off if a device cuts the power more than two fifths of a turn after it has received
  the command. Raise _TurnSec=_ on all hosts for such a device.
- A guest that can saturate the network between the hosts can cause the silence, and then have the other host powered off.
- If a host goes off by itself, or by hand, while an agent that is cutting its power runs out of time, it is switched on again.
- A hibernated host reads as off, but resumes its guests. Hosts must not hibernate.
- A PDU that is recabled after its test switches the wrong machine, and can report a running host as off. Test it again.
- Root on one host can power off every host in its _power.conf_.

# LIMITS

Each device must cut all power, so a host fed by two PDUs cannot use them. Give the BMCs a network of their own, which does
not fail with that of the hosts. An agent must read the status and send its command within three fifths of a turn; the
status says so if it cannot.

The agents have been run only against simulated IPMI, Redfish and NETIO devices. Prove yours with *--test-by-power-off*.

# SEE ALSO

*fence-virtctl*(8), *fence-virt.conf*(5), *fenced-gate*(8), *fenced-outage*(8), *fence-virt-journal*(7)
