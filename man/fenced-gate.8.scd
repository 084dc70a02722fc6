fenced-gate(8)

# NAME

fenced-gate - hold back fenceable guests while other hosts may treat this host as down

# SYNOPSIS

fence-virt-gate.path++
fence-virt-leave.service++
fence-virt-seen.service++
_/usr/lib/fence-virt/fenced-gate_

# DESCRIPTION

While a host is down, the other hosts report its guests as off. So after a boot or maintenance, it must not start them before the others have
noticed that it is back. Until then its _start gate_ is closed: libvirt's hook refuses to start, restore or receive a fenceable domain, within
three seconds, and names the missing host and the way out. A domain is fenceable if a group or _Default=allow_ permits off or reboot, and
_Never=_ does not protect it. libvirt itself, running domains and all other domains are not affected.

The gate opens when every other host has acknowledged this one or is down, or when more than half of the hosts, this one included, have
acknowledged it. corosync's quorum is not used. If a missing host is powered off, confirm that with *fence-virtctl host* _NAME_ *off*.

A host has a gate while fence-virt-cluster.socket or fence-virt-amqp.socket is _enabled_. The other hosts rely on it if, in addition, the hook
is installed and every _URI=_ is the local QEMU driver. If they cannot, their status warns, a fence by Pacemaker does not count, and a
confirmation expires after ten minutes.

# WHEN THE GATE OPENS

A guest that was reported off meanwhile must not resume. Its managed save image is renamed to _/var/lib/libvirt/qemu/save/NAME.fenced_,
replacing an earlier one; delete it when you no longer need it. This applies to the images of all fenceable domains if the gate opens
without an acknowledgement from every host, if this host is new to one of them, or if more than 64 domains were reported off.

Then the autostart domains that were refused are started, unless they were last seen running on another host. Starts that libvirt-guests or
Pacemaker attempted are not repeated.

# MAINTENANCE

When corosync is stopped or the host shuts down, fence-virt-leave.service waits for Pacemaker and libvirt-guests to stop. If no fenceable domain
is running then, it closes the gate and tells the connected hosts, which treat this one as down once it has left. Otherwise its journal
says why not.

# OVERRIDE

To open the gate of kvm2 without the other hosts, first run *fence-virtctl host kvm2 unknown* on each of them that is running. Then, on kvm2:

```
systemctl stop fence-virt-seen
```

This needs no other service of fence-virt. If that unit is not active, start it first. *touch /run/fence-virt-gate/open* works without any of our
programs, but neither sets images aside nor starts held domains.

# WHAT IS ASSUMED

If one of these does not hold, a running guest can be reported off, or started twice:

- A manual confirmation is true, and a power agent does what it reports.
- Nobody overrides, disables or breaks a gate while another host treats that host as down. A hook that crashes lets domains start.
- While a host is unreachable, no guest is copied to it, and no second instance of a running guest is started on it.
- A host that was removed, forgotten or declared voting-only runs no fenceable guest. Hosts are added and removed one at a time.
- A guest is not started on a returning host just while a request starts it on another: the start lock binds only hosts that are up.
- libvirt begins a start within the ten seconds of its start lock, and no other host defines the name with a new UUID meanwhile.
- _/var/lib/fence-virt_ keeps what is written to it. The status warns if the host states cannot be written.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-amqp*(8), *fenced-cluster*(8), *fenced-outage*(8)
