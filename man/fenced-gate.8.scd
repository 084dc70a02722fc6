fenced-gate(8)

# NAME

fenced-gate - block fenceable guests from starting while other hosts may treat this host as down

# SYNOPSIS

fence-virt-gate.path++
fence-virt-leave.service++
fence-virt-seen.service++
fence-virt-start.path++
_/usr/lib/fence-virt/fenced-gate_

# DESCRIPTION

While a host is down, the other hosts report its guests as off. After a boot or maintenance, it must therefore not start them
until the others know that it is back. Until then its _start gate_ is closed: within three seconds, the libvirt hook refuses
to start, restore or receive a fenceable domain, naming the missing host and the remedy. A domain is fenceable if a group or
_Default=allow_ permits off or reboot, and _Never=_ does not protect it. libvirt itself, running domains and all other
domains are unaffected.

The gate opens when every other host has acknowledged this one or is down, or when more than half of the hosts, including
this one, have acknowledged it. corosync's quorum is not used. If a missing host is powered off, confirm that with
*fence-virtctl host* _NAME_ *off*.

A host has a gate while fence-virt-cluster.socket or fence-virt-amqp.socket is _enabled_. A new or reinstalled host starts with
a closed gate, and no majority opens it. The other hosts rely on the gate if, in addition, libvirt calls the hook (see HOOK STATE in *fence-virt-hook*(8))
and every _URI=_ is the local QEMU driver. Otherwise their status shows a warning, fencing by Pacemaker does not count, and
manual confirmations expire after ten minutes. The same applies between hosts whose node lists or _VotingOnly=_ differ.

# DECLARATION

Each host tells the others the names and UUIDs of the domains that its gate holds, and keeps them in
_/var/lib/fence-virt/declaration_. While it is down, only these count as off. For any other member, such as one that was added
in the meantime, the status says so, and a request fails until the host answers or is confirmed off again. That confirmation
lasts ten minutes.

The gate holds the declared domains even if they are renamed, lose their label or leave their group, until all other hosts have
acknowledged that. It also holds whatever the current groups make fenceable.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Whether the gate is open or closed, its managed save image is renamed to
_/var/lib/libvirt/qemu/save/NAME.fenced_, replacing any earlier one; delete it when no longer needed. If the directory allows
no hard link, the image is removed. This applies to the images of all fenceable domains if the gate opens without an
acknowledgement from every host, or if one of them has lost its state, and if more than 64 domains were fenced while this host
was away.

While a host that has an image neither answers nor is down, the guest is killed, but not reported as fenced.

If libvirt cannot remove an image, or does not answer within two seconds, the domain is noted in
_/var/lib/fence-virt-hook/outdated_, and fence-virt-start.service tries again. Other domains are unaffected. The hook refuses to
restore that image, also after the override or a reboot, and with the socket disabled. *virsh managedsave-remove* ends that.

# HELD STARTS

The hook refuses every start of a fenceable domain by libvirt's autostart, autostart-once or libvirt-guests, even if the gate is
open. fence-virt-start.service makes up for it once the gate is open. It looks for the UUID and the name on the other hosts,
takes the start lock, and logs why a domain waits:

- A domain that runs on another host is not started.
- A host that neither answers nor is down delays the domains that it is known to have, or all if its domains are unknown.
  *virsh start* does not wait for that host.

Starts by autostart-once and libvirt-guests stay pending across a reboot. _BYPASS_CACHE_, _START_DELAY_ and _SYNC_TIME_ do not
apply to them. A drop-in keeps libvirt-guests.service active despite the refusal, so that it saves the guests at shutdown. Starts
by an administrator or Pacemaker are repeated only for autostart domains.

The hook also refuses a start by fence-virt that an earlier hook has delayed beyond the ten seconds of its start lock.

# MAINTENANCE

When corosync is stopped or the host shuts down, fence-virt-leave.service waits for Pacemaker and libvirt-guests to stop. If
no fenceable domain is then running, it closes the gate and notifies the connected hosts, which treat this one as down once
it has left. Otherwise it logs the reason. _/usr/lib/fence-virt/goodbye_ is another name for *fenced-gate leave*.

# OVERRIDE

To open the gate of kvm2 without the other hosts, first run *fence-virtctl host kvm2 unknown* on those that are running.
Then run on kvm2:

```
systemctl stop fence-virt-seen
```

This needs no other fence-virt service. If the unit is inactive, start it first. Stopping it within a second of
fence-virt-gate.path, as a pattern would, is no override. Held domains start unless the stored
inventory shows them running on another host. Disabling the socket has the same effect while it lasts.
*touch /run/fence-virt-gate/open* works without any fence-virt program, but neither renames managed save images nor starts refused domains.

# ASSUMPTIONS

If one of these does not hold, a running guest can be reported off, or started twice:

- Manual confirmations are true, and fence devices do what they report; *fenced-outage*(8) and *fenced-power*(8) have the limits.
- While a host counts as down, its gate is not overridden or disabled, and its hook does not crash. If it loses
  _/var/lib/fence-virt_, it gets its socket and its groups before its guests.
- A host that was removed, forgotten or declared voting-only runs no fenceable guest.
- An unreachable host is not given a second instance of a guest, a renamed copy of a new one, or one with local disks that it
  has not had within a day.
- Nobody starts a guest while fence-virt starts it elsewhere. The start lock prevents that only for known UUIDs, on hosts that
  are up, for ten seconds.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-amqp*(8), *fenced-cluster*(8), *fenced-outage*(8), *fenced-power*(8)
