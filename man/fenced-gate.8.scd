fenced-gate(8)

# NAME

fenced-gate - hold the starts of fenceable guests, and set aside the saved memory of fenced ones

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
is down, only these count as off. For any other member, such as one added in the meantime, it counts as unresponsive until it
answers or is confirmed off again. That confirmation lasts ten minutes, and does not cover a member that is saved on the host.

The gate holds the declared domains even if they are renamed, lose their label or leave their group, until all other hosts have
acknowledged that. It also holds whatever the current groups make fenceable. Without a valid declaration, it can go only by
the group files that are valid, and holds nothing if the settings are invalid.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Each host, also a single one, therefore stores when a domain was last fenced,
and the hook refuses to restore an older image, whenever that appears. It goes by the earlier of the file's creation and modification
times, so preserve the latter when you copy an image. If the clock has gone back behind a member's image or its last
fence, so that their order is unknown, the image is in doubt. That lasts only until the clock has caught up, so a host must
boot with a correct clock if its images are mounted late or its peers are absent. _fence-virt-gate.service_ _sets aside_ an outdated image: it renames it to _NAME.fenced_, and the guest
boots at its next start.

A fence of a saved guest waits up to 15 seconds for that service. While a host that has an image neither answers nor is down,
the guest is killed, but not reported as fenced.

## Images in doubt

A returning host learns from the others' _fence records_ which of its guests were reported off meanwhile. Until every host that
it has heard from or knows to be down has sent them, the images that fenceable domains had by then are _in doubt_. Such a guest
neither resumes nor boots, since a boot would change the disks and make the image useless. The refusal names the missing host.

The doubt lasts if the records cannot arrive any more: a host has lost its state or is removed before it has sent them, more
than 64 domains were fenced, or this host's socket is disabled meanwhile. To decide without the records, use *gate boot* or *gate
resume* of *fence-virtctl*(8).

# HELD STARTS

_fence-virt-start.service_ makes these starts, which are _held_ until then:

- Every start of a fenceable domain by autostart, autostart-once or libvirt-guests. The hook refuses these even if the gate is
  open. Refused starts by an administrator or Pacemaker are held only for autostart domains.
- The restart of a _reboot_ that has failed, or has to wait for another host. Only a host with peers holds it, and only for
  local QEMU domains: a single host cannot tell whether the domain has been started elsewhere since.
- The restart of a _reboot_ while libvirt does not answer or has yet to clean up. A single host holds this one too, but not across
  a boot, and only for a minute if another host could run the domain.

A held start waits for the gate, for an image in doubt, and while the domain is saved on another host. It also waits for an
unresponsive host that is known to have the domain, or has not listed its domains since this host's boot or maintenance; *virsh
start* does not wait for that host. A start that libvirt fails is repeated, with pauses that grow to about a minute.
*fence-virtctl gate* and the status say what each start waits for.

A held start stays pending across a reboot of the host. It is dropped if the domain runs, here or on another host, or has
migrated to an unknown one. A restart is also dropped if this host is disconnected from the others.
A successful _off_ on any host cancels it. A host that was down loses the held restarts of the guests
that were reported off meanwhile, even to a _status_ request. Such a request fails for a guest that is known to be saved there and
has not been fenced. The host's autostart counts from the opening of its gate: a fence from
before then lets the guest boot. Records that arrive late apply only to what was saved or held before the boot or maintenance, and
a restart of that time waits for them.

_BYPASS_CACHE_, _START_DELAY_ and _SYNC_TIME_ do not apply to held starts. A drop-in keeps _libvirt-guests.service_ active, so
that it saves the guests at shutdown.

# START LOCK

Before fence-virt starts a domain that other hosts could start too, they confirm that it is not running and take its _start lock_.
Their hooks then refuse to start it. The starting host renews the lock until the start has ended, however slow libvirt or
another hook is, and then releases it. A lock that is not renewed expires after ten seconds, and the starting host's hook then
refuses the start if it has not admitted it yet.

# MAINTENANCE

When corosync is stopped or the host shuts down, _fence-virt-leave.service_ waits for Pacemaker and libvirt-guests to stop. If
no fenceable domain is then running, it closes the gate and notifies the connected hosts, which treat this one as down once
it has left. Otherwise it logs the reason. It warns if no majority of three or more hosts will be left, because the absent ones
then do not count as down. _/usr/lib/fence-virt/goodbye_ does the same.

# OVERRIDE

To open the gate of kvm2 without the other hosts, first run *fence-virtctl host kvm2 unknown* on those that are running.
Then run on kvm2:

```
fence-virtctl gate open --force
```

Held autostart domains start unless they were last seen running on another host. Held restarts and images in doubt still
wait. Disabling the socket lifts the gate too, while it lasts.

*systemctl stop fence-virt-seen* is also an override, if that unit is active. It is none while the executor or the socket is stopped
or being stopped, as by a pattern. *touch /run/fence-virt-gate/open* works without any fence-virt program, but does not release
held starts.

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
  that stay up and connected.

# FILES

_/run/fence-virt-gate/open_
	Exists while the gate is open.

_/run/fence-virt-gate/doubt_
	Exists while fence records are awaited, and names the hosts.

_/run/fence-virt-hook/held/UUID_, _/var/lib/fence-virt-hook/held/UUID_
	A held start. The second is for those that libvirt would not repeat after a boot.

_/var/lib/fence-virt-hook/fenced/HASH_
	Its modification time is that of the last fence of the domain whose UUID has this hash. Images older than the file _all_ are
	in doubt. If the directory cannot be written, _/run/fence-virt-hook/fenced_ is used.

_/var/lib/fence-virt-hook/outdated/NAME.save_
	libvirt did not answer or failed when this image was to be set aside. _fence-virt-start.service_ tries again.

_/var/lib/libvirt/qemu/save/NAME.fenced_
	An image that was set aside. It replaces any earlier one of that name. Delete it when it is no longer needed.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-outage*(8), *fenced-power*(8)
