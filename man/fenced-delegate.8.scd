fenced-delegate(8)

# NAME

fenced-delegate - fence virtual machines through fence agents

# SYNOPSIS

fence-virt-delegate.socket++
_/etc/fence-virt/delegate.conf_

# DESCRIPTION

With _Backend=delegate_, guests can fence each other on any platform that has a fence agent, such as Proxmox VE, OpenStack or
VMware. They ask this host, which authorizes the request and runs the agent. Only fenced-delegate has the passwords.

Create _delegate.conf_ with mode 0600, then reload _fence-virt-exec.service_:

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

# SETTINGS

*Agent=*
	The name of a fence agent in _/usr/sbin_. Subsequent lines apply to this agent. Repeat it for another platform or
	account.

	Agents are rejected if they call back into fence-virt (_fence_virt_, _fence_xvm_), only cut storage or network access
	(_fence_scsi_, _fence_ifmib_), or power nothing off (_fence_dummy_, _fence_kdump_). For oVirt, use
	*fenced-manager*(8).

*Option=*_NAME=VALUE_
	One of the "STDIN PARAMETERS" in the agent's man page, except the action and the machine. The agent strips enclosing
	quotes from the value. Files, such as an SSH key, must be readable by the user _fence-virt-delegate_.

*Domain=*_NAME=PLUG_
	Maps a domain name to the agent's identifier for the machine. Unlisted domains do not exist. _PLUG_ must not contain a
	comma, which agents treat as a separator, and must be quoted if a comment follows.

	If guests or libvirt know the domain by a UUID, add it after the name: _Domain=web1 6f0d1c9e-...=101_. One of two
	guests that fence each other survives only if these UUIDs match libvirt's. The default is _PLUG_ if that is a UUID,
	and otherwise the output of *uuidgen --sha1 --namespace @dns --name* _NAME_.

*OnlyHost=*
	_yes_ declares that no other host can run this agent's domains. Required for _fence_virsh_ and _fence_vbox_, which
	report a migrated machine as off.

*TrustOff=*
	_yes_ accepts this agent's "off" as proof although it may mean something else, see AGENTS. Set it only if the machines
	are never in such a state, or after verifying that an unknown agent powers machines off. Default: _no_.

# AGENTS

The power agents that *fenced-outage*(8) lists, such as _fence_openstack_, need no further setting. These agents also report
other states as off, and then succeed without stopping the machine:

```
fence_vmware fence_vmware_rest fence_vmware_soap
fence_vmware_vcloud fence_ovm
                   suspended
fence_aliyun fence_aws fence_azure_arm fence_pve
                   hibernated
fence_virsh        suspended to RAM, managed save, crashed, in shutdown
fence_vbox         saved
fence_nutanix_ahv  paused
fence_amt          sleeping
fence_ibmz         any state except operating or active
fence_lpar         suspended, migrating, not available
fence_zvmip        not defined
```

Such a machine could resume work that has failed over. *Fencing a machine that one of these agents already reports as off therefore fails.*
Start the machine, or check its state and run *stonith_admin --confirm* in the guests' cluster, or set _TrustOff=yes_.

The host does trust its own power-off. A fence succeeds for two minutes after this host has powered the machine off, and while the host is still trying to restart the machine.
_status_ likewise fails for a machine that is off, unless this host has powered it off at some time.

_fence_virsh_ also reports success when libvirt fails to kill QEMU, which it gives up after 40 seconds. A power-off that
takes that long therefore fails, unless _TrustOff=yes_ accepts this risk too.

Unknown agents and the following ones need _TrustOff=yes_. Without it, _off_ and _reboot_ always fail, and _status_ succeeds only for a
machine that is on:

```
fence_apc_snmp fence_cisco_ucs fence_emerson
fence_ibmblade fence_ilo_mp fence_ilo_ssh fence_ilo3_ssh
fence_ilo4_ssh fence_ilo5_ssh fence_intelmodular fence_ipdu
fence_tripplite_snmp
                   any state except on, or a missing blade
fence_cyberpower_ssh
                   outlet 1, if one of the outlets 10 to 19 is off
fence_ecloud       any state except online
fence_skalar       suspended, starting, or on a node that is offline
fence_raritan_px3  does not read the state again after switching
fence_wti          a plug group with no plug that is on
```

An agent can keep temporary files in _$TMPDIR_, where _fence\_ibm\_vpc_ is told to keep its token. _/tmp_ is read-only, so that a fence works while the storage of that directory hangs. For
an agent that needs _/tmp_, set _PrivateTmp=yes_ in a drop-in of _fence-virt-delegate@.service_, or of _fence-virt-power@.service_ for a power device.

# CONFIRMING POWER-OFF

A fence succeeds only if the agent has read the state "off" from the platform after its action. _list_ shows the
agent's _list-status_, which is no proof. _monitor_ fails if the status of no machine is known.

If the platform reports a machine as off merely because its host is unreachable, fence-virt cannot detect this. Check with
the vendor before relying on it.

Agents do not report start times, so a machine that was started after the request may be fenced, unless fence-virt itself
rebooted it.

# TIMEOUTS

A fence runs the agent twice, and each run logs in: _status_, and then _off_. The default of _OperationTimeoutSec=_ is therefore 148
seconds with this backend. The fence device that *fence-virtctl add* prints has timeouts to match:

```
timeout=150 pcmk_reboot_timeout=180 pcmk_off_timeout=180
pcmk_on_timeout=180 pcmk_monitor_timeout=180
```

As under Pacemaker, agents ignore their own _login\_timeout_, _shell\_timeout_ and _power\_timeout_, unless you set
_Option=disable\_timeout=0_. An agent that runs out of time is killed with its child processes.

# RESTARTS

A _reboot_ succeeds once the machine is off. A start that fails is repeated for a minute, after which the machine stays off. Another _reboot_
succeeds meanwhile. An _off_ or _on_ through this host ends the repetition as soon as the running agent has exited. For other hosts, see
"Restart through another host" in *fence-virt*(7).

If the agent's _on_ times out or is killed, the platform may still start the machine. For five minutes, an _off_ therefore waits until the machine
runs and then stops it, or fails at its timeout. This also follows a start that Proxmox VE has refused, because _fence\_pve_ waits for that in the same way.
Repeat the _off_ within two minutes, as Pacemaker does; for a machine that has been off for longer, see AGENTS.

If the platform is still stopping the machine when the _reboot_ fails, the host watches the machine for ten minutes, and starts it once it is off.
The host also does so if you have stopped the machine by hand meanwhile, unless you send an _off_ through this host.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fence-virt.conf*(5)
