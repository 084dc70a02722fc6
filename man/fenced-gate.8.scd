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

A host has a gate while fence-virt-cluster.socket or fence-virt-amqp.socket is _enabled_. The other hosts rely on it if, in
addition, the hook is usable and every _URI=_ is the local QEMU driver. Otherwise their status shows a warning, fencing by
Pacemaker does not count, and manual confirmations expire after ten minutes.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Whether the gate is open or closed, its managed save image is renamed to
_/var/lib/libvirt/qemu/save/NAME.fenced_, replacing any earlier one; delete it when no longer needed. If the directory allows
no hard link, the image is removed. This applies to the images of all fenceable domains if the gate opens without an
acknowledgement from every host, if this host is new to one of them, or if more than 64 domains were reported off.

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

This needs no other fence-virt service. If the unit is inactive, start it first. Held domains start unless the stored
inventory shows them running on another host. Disabling the socket has the same effect while it lasts. *touch /run/fence-virt-gate/open* works
without any fence-virt program, but neither renames managed save images nor starts refused domains.

# ASSUMPTIONS

If one of these does not hold, a running guest can be reported off, or started twice:

- Manual confirmations are true, and power agents do what they report.
- A gate is not overridden, disabled or broken while another host treats its host as down. A crashing hook lets domains
  start.
- While a host is unreachable, it does not acquire a guest with local disks that it has not had within the last day, and no
  second instance of a running guest is started on it.
- A host that was removed, forgotten or declared voting-only runs no fenceable guest. Hosts are added and removed one at a
  time.
- A guest is not started on a returning host while a request starts it on another: the start lock binds only hosts that are
  up.
- libvirt begins a start within the ten seconds of its start lock, and no other host defines the name with a new UUID
  meanwhile.
- _/var/lib/fence-virt_ is persistent. The status shows a warning if the host states cannot be written.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-amqp*(8), *fenced-cluster*(8), *fenced-outage*(8)
