fenced-gate(8)

# NAME

fenced-gate - block fenceable guests from starting while other hosts may treat this host as down

# SYNOPSIS

fence-virt-gate.path++
fence-virt-leave.service++
fence-virt-seen.service++
fence-virt-start.path

# DESCRIPTION

While a host is down, the other hosts report its guests as off. After a boot or maintenance, it must therefore not start them
until the others know that it is back. Until then its _start gate_ is closed: within three seconds, the libvirt hook refuses
to start, restore or receive a fenceable domain. A domain is _fenceable_ if the policy permits _off_ or _reboot_ for it.
libvirt itself, running domains and all other domains are unaffected.

The gate opens when every other host has acknowledged this one or is down. Except on a new or reinstalled host, it also opens
when more than half of the hosts, including this one, have acknowledged it. corosync's quorum is not used.

A host has a gate while _fence-virt-cluster.socket_ or _fence-virt-amqp.socket_ is enabled, not merely started. The other
hosts rely on it if:

- libvirt calls the hook, see HOOK STATE in *fence-virt-hook*(8),
- every _URI=_ is the local QEMU driver, and
- they have the same node list and _VotingOnly=_.

Otherwise their status shows a warning, fencing by Pacemaker does not count, and manual confirmations last only ten minutes.

# DECLARATION

Each host tells the others which domains its gate holds, and keeps that list in _/var/lib/fence-virt/declaration_. While it
is down, only these count as off. A request for any other member, such as one added in the meantime, fails until the host
answers or is confirmed off again. That confirmation lasts ten minutes.

The gate holds the declared domains even if they are renamed, lose their label or leave their group, until all other hosts have
acknowledged that. It also holds whatever the current groups make fenceable. Without a valid declaration, it can go only by
the group files that are valid, and holds nothing if the settings are invalid.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Its managed save image on any host is therefore renamed to
_/var/lib/libvirt/qemu/save/NAME.fenced_, replacing any earlier one; delete it when no longer needed. If the directory allows
no hard link, the image is removed. While a host that has an image
neither answers nor is down, the guest is killed, but not reported as fenced.

A returning host does this for all fenceable domains if it cannot tell which were fenced: if its gate opens without an
acknowledgement from every host, if one of them has lost its state, or if more than 64 were fenced.

If libvirt does not remove an image within two seconds, the domain is noted in _/var/lib/fence-virt-hook/outdated_, and
_fence-virt-start.service_ tries again. The hook refuses to restore that image, even without a gate, until *virsh
managedsave-remove*.

# HELD STARTS

The hook refuses every start of a fenceable domain by autostart, autostart-once or libvirt-guests, even if the gate is open.
_fence-virt-start.service_ starts the domain instead, once the gate is open and no other host runs it. It waits for an
unresponsive host that is known to have the domain, or has not listed its domains since this host's boot or maintenance, and
logs why. *virsh start* does not wait for that host.

Held starts stay pending across a reboot. _BYPASS_CACHE_, _START_DELAY_ and _SYNC_TIME_ do not apply to them. A drop-in keeps
_libvirt-guests.service_ active, so that it saves the guests at shutdown. Refused starts by an administrator or Pacemaker
are repeated only for autostart domains.

The hook also refuses a start by fence-virt that an earlier hook has delayed beyond the ten seconds of its start lock.

# MAINTENANCE

When corosync is stopped or the host shuts down, _fence-virt-leave.service_ waits for Pacemaker and libvirt-guests to stop. If
no fenceable domain is then running, it closes the gate and notifies the connected hosts, which treat this one as down once
it has left. Otherwise it logs the reason. _/usr/lib/fence-virt/goodbye_ does the same.

# OVERRIDE

To open the gate of kvm2 without the other hosts, first run *fence-virtctl host kvm2 unknown* on those that are running.
Then run on kvm2:

```
systemctl stop fence-virt-seen
```

If the unit is inactive, start it first. Stopping it within a second of _fence-virt-gate.path_, as a pattern would, is no
override. Held domains start unless they were last seen running on another host. Disabling the socket has the same effect
while it lasts.

*touch /run/fence-virt-gate/open* works without any fence-virt program, but neither renames managed save images nor starts
held domains.

# ASSUMPTIONS

A running guest can be reported off, or started twice, if one of these rules is broken:

- Confirm a host as off only if it is, and use only fence devices that do what they report; see *fenced-outage*(8) and
  *fenced-power*(8).
- While a host counts as down, do not override or disable its gate. Its hook must not crash.
- If a host has lost _/var/lib/fence-virt_, enable its socket, restore its groups and pass *fence-virtctl check* before
  you restore its guests.
- Run no fenceable guest on a host that was removed, forgotten or declared voting-only.
- The other hosts know only the domains that a host has reported. While it is unreachable, do not give it a second instance
  of a guest, a renamed copy of a new guest, or a guest with local disks that it has not had within a day.
- Do not start a guest while fence-virt starts it elsewhere. The start lock prevents that only for known UUIDs, on hosts
  that are up, for ten seconds.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-outage*(8), *fenced-power*(8)
