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

A device does not count if it sets _network_fencing_ or _missing_as_off_, or maps off or reboot to another action. Each fence
is evaluated once, against the configuration when it is first seen. Devices are also checked every minute, and
*fence-virtctl* warns if a fence would not count.

The known power agents are, with the prefix "fence\_":

```
alom amt amt_ws apc apc_snmp bladecenter cdu cisco_ucs cyberpower_ssh
drac drac5 eaton_snmp eaton_ssh emerson eps hds_cb hpblade ibmblade ibmz
idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_moonshot
ilo_mp ilo_ssh imm intelmodular ipdu ipmilan ipmilanplus ironic lindypdu
netio powerman raritan raritan_px3 redfish rsa rsb tripplite_snmp wti
sbd watchdog aliyun aws azure_arm gce ibm_powervs ibm_vpc kubevirt ldom
lpar openstack pve rhevm vbox virsh virt vmware vmware_rest vmware_soap
xenapi xvm zvmip
```

And from cluster-glue:

```
apcmaster apcmastersnmp baytech bladehpi cyclades drac3 ibmhmc ipmilan
wti_mpc wti_nps external/drac5 external/ibmrsa external/ipmi
external/rackpdu external/riloe external/sbd external/libvirt
external/vcenter
```

Add others with _PowerAgents=_ in *fence-virt.conf*(5). Never add an agent that only cuts a host off from storage or the
network.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fenced-cluster*(8), *fenced-gate*(8), *stonith_admin*(8)
