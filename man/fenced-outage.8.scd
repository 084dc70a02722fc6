fenced-outage(8)

# NAME

fenced-outage - report which hosts Pacemaker has powered off

# SYNOPSIS

fence-virt-outage.socket++
_/usr/lib/fence-virt/fenced-outage_

# DESCRIPTION

A failed host and a partitioned one are both unresponsive, but the latter's guests are still running. fenced-outage monitors
corosync membership and Pacemaker's fence history, and notifies the executor when a host was powered off after it was last a
member. That host's guests then count as off until it rejoins. Requests that arrive earlier wait for Pacemaker.
fence-virt-cluster.socket starts the service.

This requires quorum, and a start gate on the fenced host; see *fenced-gate*(8). Otherwise, and without Pacemaker, confirm a
lost host with *fence-virtctl host* _NAME_ *off*. *stonith_admin --confirm* counts as a fence regardless of the configured
devices.

# WHICH FENCES COUNT

Pacemaker does not record which device fenced a node. A fence therefore counts only if every method of fencing that node cuts
its power:

- If the node has fencing levels in the CIB, each level must include a power agent. Other devices in the same level, such as
  *fence_heuristics_ping*, are harmless.
- Otherwise every device, including disabled ones, must use a power agent, unless its _pcmk_host_list_ or _pcmk_host_map_
  excludes the node. No device may be registered outside the CIB. Watchdog fencing without a device counts.

A device does not count if it maps off or reboot to another action, or sets _network_fencing_ or _missing_as_off_. Remove
these two instead of setting them to _false_, which the agents also treat as enabled. Each fence is evaluated once, against
the configuration when it is first seen. Devices are also checked every minute, and *fence-virtctl* warns if a fence would
not count.

The known power agents are, with the prefix "fence\_":

```
alom amt_ws apc apc_snmp bladecenter cdu cisco_ucs cyberpower_ssh drac
drac5 eaton_snmp eaton_ssh emerson eps epsr2 hds_cb hpblade ibmblade
idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_moonshot
ilo_mp ilo_ssh imm intelmodular ipdu ipmilan ipmilanplus ironic lindypdu
netio powerman raritan raritan_px3 redfish rsa rsb shelly_gen2
tripplite_snmp wti sbd watchdog docker gce hetzner_cloud ibm_powervs
ibm_vpc kubevirt ldom openstack rhevm virt xenapi xvm zvmip
```

And from cluster-glue:

```
apcmaster apcmastersnmp baytech bladehpi cyclades drac3 ibmhmc ipmilan
wti_mpc wti_nps external/drac5 external/ibmrsa external/ipmi
external/rackpdu external/riloe external/sbd external/vcenter
```

Add others with _PowerAgents=_ in *fence-virt.conf*(5).

Some agents report a suspended or saved machine as off, and succeed without stopping it. Such a host could resume with its
guests running. These are _external/libvirt_ and those in the table of *fenced-delegate*(8), such as _fence_virsh_,
_fence_pve_ and _fence_vmware_rest_. List one in _PowerAgents=_ only if the hosts are never in such a state.

Agents that are known to cut only storage or network access, such as _fence_scsi_, do not count even if they are listed.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fenced-cluster*(8), *fenced-gate*(8), *stonith_admin*(8)
