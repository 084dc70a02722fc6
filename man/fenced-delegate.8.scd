fenced-delegate(8)

# NAME

fenced-delegate - fence virtual machines through fence agents

# SYNOPSIS

fence-virt-delegate.socket++
_/usr/lib/fence-virt/fenced-delegate_

# DESCRIPTION

fenced-delegate lets guests fence each other on any platform that has a fence agent, such as _fence_pve_ (Proxmox VE),
_fence_openstack_ or _fence_vmware_rest_, from Debian's package fence-agents. Guests send requests to this host as usual; the
host authorizes them and runs the agent.

systemd starts one instance per connection from *fenced-exec*(8). Only fenced-delegate has the passwords and runs agents;
guests have access to neither.

# SETUP

Create a file readable only by root:

```
install -m 0600 /dev/null /etc/fence-virt/delegate.conf
```

Configure the agent, its options and the domains in it:

```
[Delegate]
Agent=fence_pve
Option=ip=pve.example.com
Option=username=fence@pve
Option=password=...
Option=pve_node_auto=1
Domain=web1=101
Domain=web2=102
```

Then reload the executor:

```
systemctl reload fence-virt-exec
```

The file is read whenever the executor connects. If it is incomplete or invalid, every request fails, and the journal says
what to correct.

# SETTINGS

_Agent=_
	The name of a fence agent in /usr/sbin. Subsequent lines apply to this agent. Repeat _Agent=_ for another platform or
	account.

	Agents are rejected if they call back into fence-virt (_fence_virt_, _fence_xvm_), only cut storage or network access
	(_fence_scsi_, _fence_ifmib_), or power nothing off (_fence_dummy_, _fence_kdump_). For oVirt, use
	*fenced-manager*(8).

_Option=NAME=VALUE_
	One agent option per line, as listed under "STDIN PARAMETERS" in the agent's man page. The agent strips enclosing
	quotes from the value, which must not end in a backslash. Do not set the action or the machine; fenced-delegate
	supplies them.

	Files that the agent needs, such as an SSH key, must be readable by the user _fence-virt-delegate_, and outside /home
	and /root.

_Domain=NAME=PLUG_
	Maps a domain name to the agent's identifier for the machine. Unlisted domains are treated as nonexistent. PLUG must
	not contain a comma, which agents treat as a separator.

	If guests or libvirt know the domain by a UUID, add it after the name: _Domain=web1 6f0d1c9e-...=101_. A PLUG that is
	a UUID also serves as the domain's UUID. Otherwise one is derived from the name, as by *uuidgen --sha1 --namespace
	@dns --name web1*, so that the domain's records can be found.

	When two guests fence each other, one survives only if both are identified (by channel, vsock or bridge port) and
	their UUIDs here match libvirt's.

_OnlyHost=_
	_yes_ declares that no other host can run this agent's domains. Required for _fence_virsh_ and _fence_vbox_, which
	query a single host and report a migrated machine as off.

_TrustOff=_
	_yes_ accepts this agent's "off" as proof although it may mean something else, see AGENTS. Set it only if the machines
	are never in such a state, or after verifying that an unknown agent powers machines off. Default: _no_.

# AGENTS

For the power agents that *fenced-outage*(8) lists, such as _fence_openstack_, _fence_xenapi_ and _fence_kubevirt_, "off"
means that the machine is powered off. They need no further setting.

These agents also report other states as off, and then succeed without stopping the machine:

```
fence_virsh            suspended to RAM, managed save, crashed, in shutdown
fence_vbox             saved
fence_pve              hibernated
fence_vmware           suspended
fence_vmware_rest      suspended
fence_vmware_soap      suspended
fence_vmware_vcloud    suspended
fence_ovm              suspended
fence_nutanix_ahv      paused
fence_aliyun           hibernated
fence_aws              hibernated
fence_azure_arm        hibernated
fence_amt              sleeping
fence_ibmz             any state except operating or active
fence_lpar             suspended, migrating, not available
fence_zvmip            not defined
```

Such a machine could resume work that has failed over. With these agents, fencing therefore succeeds only if the agent found
the machine running and powered it off. *Fencing a machine that they already report as off fails*, even if it is really off,
and so does _status_, unless fence-virt has powered the machine off itself. To get past that, start the machine, or confirm
the fence in the guests' cluster with *stonith_admin --confirm* after checking its state, or set _TrustOff=yes_. If the
platform takes longer to stop a machine than the agent waits, raise _Option=power_timeout=_.

_fence_virsh_ also reports success when libvirt fails to kill QEMU, for example on hung storage. libvirt gives up after 40
seconds, so a power-off that takes that long, including the login, fails. _TrustOff=yes_ accepts this risk too: a QEMU that
cannot be killed then counts as off.

Without _TrustOff=yes_, _off_ and _reboot_ always fail with unknown agents and the following ones, and _status_ does unless the
machine is on:

```
fence_ecloud           any state except online
fence_skalar           suspended, starting, or on a node that is offline
fence_raritan_px3      does not read the state again after switching
fence_apc_snmp         any state except on
fence_cisco_ucs        missing blade, or any state except on
fence_emerson          any state except on
fence_ibmblade         any state except on
fence_ilo3_ssh         any state except on
fence_ilo4_ssh         any state except on
fence_ilo5_ssh         any state except on
fence_ilo_mp           any state except on
fence_ilo_ssh          any state except on
fence_intelmodular     any state except on
fence_ipdu             any state except on
fence_tripplite_snmp   any state except on
fence_wti              a plug group with no plug that is on
```

_list_ shows a machine as off if the agent's _list-status_ does so for its PLUG, and otherwise as on. That is no proof.

# CONFIRMING POWER-OFF

The agent's success is not taken as proof. After each power-off, fenced-delegate queries the machine's status, and the
request succeeds only if it is off. A reboot consists of "off", this check, and "on".

If the machine was already off, fenced-delegate also queries a nonexistent machine, for which the agent must fail. Some
agents report every machine that they cannot find as off, as _fence_virsh_ does when virsh is missing on the remote host.

The proof therefore rests on the platform's report. If the platform reports a machine as off merely because its host is
unreachable, fence-virt cannot detect this. Check with the vendor before relying on it.

An agent that times out is killed with all its child processes, and the request fails. The platform may still execute what
was already submitted.

# INTERRUPTED OPERATIONS

If fenced-delegate is killed during an operation, the operation is finished and recorded as described in
*fenced-manager*(8). With an agent of the table above, a power-off that was not yet confirmed fails, and the machine is not
restarted.

# RESTARTED MACHINES

Agents do not report start times, so a machine that is started by other means after the request was made may be fenced. A
machine that fence-virt itself has rebooted is spared: earlier and repeated requests are told that it was fenced.

# SEE ALSO

*fenced-exec*(8), *fence-virt.conf*(5), *fence-virt-journal*(7), *systemd-creds*(1)
