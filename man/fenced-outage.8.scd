fenced-outage(8)

# NAME

fenced-outage - report which hosts Pacemaker has powered off

# SYNOPSIS

fence-virt-outage.socket++
fence-virt-pacemaker.socket

# DESCRIPTION

A failed host and a partitioned one are both unresponsive, but the latter's guests are still running. fenced-outage monitors
corosync membership and Pacemaker's fence history, and notifies the executor when a host was powered off after it was last a
member. That host's guests then count as off until it rejoins.

This requires quorum, and a start gate on the fenced host; see *fenced-gate*(8). *stonith_admin --confirm* counts as a fence
regardless of the configured devices.

# WHICH FENCES COUNT

Pacemaker does not record which device fenced a node. A fence therefore counts only if every method of fencing that node cuts
its power:

- If the node has fencing levels in the CIB, each level must include a power agent. Other devices in the same level, such as
  _fence_heuristics_ping_, are harmless.
- Otherwise every device, including disabled ones, must use a power agent, unless its _pcmk_host_list_ or _pcmk_host_map_
  excludes the node. Watchdog fencing without a device counts, see SBD.
- No device may be registered outside the CIB; each host sees only those registered on itself. Do not use *stonith_admin
  --register-level*, whose levels Pacemaker does not list.

A device does not count if it maps off or reboot to another action, or sets _network_fencing_ or _missing_as_off_, even to
_false_, which the agents treat as enabled. Except with sbd, _method_ must be _onoff_ or unset: with _cycle_, a reboot
succeeds before the power is gone. _fence_gce_ defaults to _cycle_, and needs _method=onoff_.

Each fence is evaluated against the configuration when it is first seen. Devices and sbd are also checked every minute, and
*fence-virtctl* warns if a fence would not count.

# POWER AGENTS

The known power agents are, with the prefix "fence\_":

```
alom amt_ws apc bladecenter cdu docker drac drac5
eaton_snmp eaton_ssh eps epsr2 gce hds_cb hetzner_cloud hpblade
ibm_powervs ibm_vpc idrac ilo ilo2 ilo3 ilo4 ilo5 ilo_moonshot imm
ipmilan ipmilanplus ironic kubevirt ldom lindypdu netio openstack
powerman raritan redfish rsa rsb sbd shelly_gen2 watchdog xenapi
```

And from cluster-glue:

```
external/riloe external/sbd external/vcenter
```

Add others with _PowerAgents=_ in *fence-virt.conf*(5). Agents that cut only storage or network access, such as _fence_scsi_,
never count. The following agents can succeed while the host runs or can resume, so list them only if you accept that:

- Those in the tables of *fenced-delegate*(8).
- _fence_virt_, _fence_xvm_ and _external/libvirt_, which report a saved or migrated machine as off.
- _fence_rhevm_, which reports an unknown power state as off.
- _external/drac5_, _external/ibmrsa_, _external/ipmi_ and _external/rackpdu_, which do not read the power state back.

If one level of a node cuts no power, no fence of that node counts, even if a later level has made the fence. Normally, add a power agent to that level.
In these two cases, list the level's agent in _PowerAgents=_ instead:

- _fence_kdump_ succeeds when the host reports that its kernel has crashed, which has also stopped its guests. That UDP message is not
  authenticated. Whoever can send it from the host's address during a fence makes running guests count as off.
- The device always fails, as one that only delays the next level or sends a notification. Should any device with that agent ever
  succeed, running guests count as off.

_fence_redfish_ reads only the system's _PowerState_, which OpenBMC can report as "Off" for a running host after the BMC has rebooted. Give Pacemaker
_fence_ipmilan_ for such a BMC.

# SBD

Pacemaker reports a fence by sbd as successful after a timeout, even if sbd does not run on the target. sbd stops with
corosync, for example on *pcs cluster stop*, while the guests keep running.

fenced-outage therefore checks more if sbd may have made the fence. That is so if one of the node's devices or levels relies on sbd alone. It is also so if
_stonith-watchdog-timeout_ is not 0, unless a _fence_watchdog_ device with the ID _watchdog_ excludes the node. Such a fence counts only if both hold:

- sbd was connected to corosync on that node when it was last a member. This requires _SBD_PACEMAKER=yes_, sbd's default.
- Pacemaker reported the node as lost without a shutdown, or the fence completed within four seconds of its leaving.

So start-up fencing, and a fence after the cluster was stopped on the node, do not count. Start the cluster there, or check
that the host is off and run *fence-virtctl host* _NAME_ *confirm-off*. The confirmation is also needed after a very quick fence: fenced-outage must have
queried Pacemaker between the loss and the end of the fence, and a query may take five seconds.

fenced-outage cannot see what happens on a node that is cut off. Do not stop the cluster there while its fence is pending.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fenced-gate*(8), *sbd*(8), *stonith_admin*(8)
