fenced-gate(8)

# NAME

fenced-gate - make or hold the starts of fenceable guests, and set aside the saved memory of fenced ones

# SYNOPSIS

fence-virt-gate.path++
fence-virt-leave.service++
fence-virt-seen.service++
fence-virt-start.path

# DESCRIPTION

While a host is down, the other hosts report its guests as off. After a boot or maintenance, the host must therefore not start
those guests until the others know that it is back. Until then its _start gate_ is closed, and the libvirt hook refuses, within
three seconds, to start, restore or receive a fenceable domain. A domain is _fenceable_ if the policy permits _off_ or _reboot_ for
it. The gate does not affect libvirt itself, running domains, or any other domain.

For what to do when the gate stays closed, see _/usr/share/doc/fence-virt-host/docs/runbook.md_. For what the gate cannot prevent,
see REMAINING RISKS in *fence-virt*(7).

The gate opens when every other host has acknowledged this one or is down. It also opens when more than half of the hosts,
including this one, have acknowledged it, unless this host is new or reinstalled. The gate does not use corosync's quorum.

A host has a gate while _fence-virt-cluster.socket_ or _fence-virt-amqp.socket_ is enabled, not merely started. The other
hosts rely on it if:

- libvirt calls the hook, see HOOK STATE in *fence-virt-hook*(8),
- every _URI=_ is the local QEMU driver, and
- they have the same node list and _VotingOnly=_.

If they cannot rely on it, their status shows a warning. A fence of this host by Pacemaker then does not count, and a manual
confirmation lasts only ten minutes.

# DECLARATION

Each host tells the others which domains its gate holds, and keeps that list in _/var/lib/fence-virt/declaration_. While the host
is down, the others count only these domains as off.

The host might start any other member when it boots, such as one that was added while it was down. For such a member, the others
treat the host as unresponsive until it answers, or until you confirm again that it is off. That confirmation lasts ten minutes,
and does not cover a member that is saved on the host.

The gate holds the declared domains, and whatever the current groups make fenceable. If a declared domain is renamed, loses its
label or leaves its group, the gate keeps holding it until all other hosts have acknowledged the change. A host without a valid
declaration holds the members of its valid group files, and holds nothing if its settings are invalid.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Every host, even a single one, therefore stores when each domain was last
fenced, and the hook refuses to restore an image from before that time. _fence-virt-gate.service_ _sets aside_ such an image by
renaming it to _NAME.fenced_, so that the guest boots at its next start.

The time of an image is the earlier of the file's creation and modification times. Preserve the modification time when you copy an
image.

If the clock has gone back behind a member's image or its last fence, the host cannot tell which came first, and the image is in
doubt. The doubt ends when the clock has caught up. A host must therefore boot with a correct clock if its images are mounted late
or its peers are absent.

A fence of a saved guest waits up to 15 seconds for the image to be set aside. If a host that has an image of the guest neither
answers nor is down, the guest is killed, but the request fails.

## Images in doubt

A returning host learns from the others' _fence records_ which of its guests were reported off while it was away. It waits for
the records of every host that it has heard from or knows to be down. Until it has them all, the images that its fenceable domains
had on its return are _in doubt_. The host does not resume such a guest. Nor does it boot the guest, since that would change the
disks and make the image useless. The refusal names the host whose records are missing.

In these cases the records can no longer arrive, and the doubt lasts:

- A host has lost its state, or was removed, before it sent its records.
- More than 64 domains were fenced.
- This host's socket was disabled in the meantime.

To decide without the records, use *gate boot* or *gate resume* of *fence-virtctl*(8).

# STARTS

_fence-virt-start.service_ makes every start of a local QEMU domain that fence-virt has accepted:

- the restart of a _reboot_, and the start of an _on_;
- on a host with a gate, every start of a fenceable domain by autostart, autostart-once or libvirt-guests. The hook refuses these even if
  the gate is open, except after an override. If the hook refuses a start by an administrator or Pacemaker, that start is made
  later only if the domain has autostart.

Each domain has a process of its own, so a start that waits delays no other. Only autostarts are paced: four begin within two
seconds, unless they end sooner, and at most 256 wait at a time. For other drivers and remote URIs, the worker makes the start under the same
rules, and gives it up where the service would hold it.

## Held starts

A start that cannot be made at once is _held_. It waits:

- while libvirt does not answer, has yet to clean up after the last instance, or runs a hook for the domain;
- while a _stopped_ or _release_ hook for the domain still runs after a restart of libvirt;
- while the gate is closed, the image is in doubt, or the domain is saved on another host;
- while another host holds its start lock, or an outdated image cannot be set aside;
- for an unresponsive host that is known to have the domain, or that has not listed its domains since this host's boot or
  maintenance. *virsh start* does not wait for such a host.

A job that a hook has put in the background holds nothing up.

If libvirt fails to start the domain, the service tries again, with pauses that grow to about a minute. It gives a restart up
after a minute; see "Dropped starts". *fence-virtctl gate* and
the status say what each start waits for. A held start stays pending when the host reboots. An _on_ is not held. It waits for
libvirt, a clean-up or a hook until shortly before its deadline and for at most 25 seconds, and then fails with the cause.

Before version 11.3, libvirt can handle the exit of a fenced QEMU so late that it kills the new one instead, as behind a slow hook
of another domain. The hook recognizes that in the domain's log, and the start is then held again, as after the reply to its request.

These events make a held start obsolete:

- An _off_ for the domain has succeeded on any host.
- A domain with its UUID or name runs on a connected host, or has been started since, there or here. That counts even if it has
  stopped again, or a _started_ hook of the site has failed it. A host of release 0.4.0 or earlier tells that only while
  it is connected.
- The domain was undefined, or another domain has taken its name.
- The start is an autostart, and the domain no longer has autostart.
- The start is a restart, and the others have reported the guest as off while this host was down, even in reply to a _status_
  request. Such a request fails for a guest that is known to be saved here and has not been fenced.

A fence from before the opening of the gate does not cancel an autostart, so the guest boots. If fence records arrive late, they
apply only to what was saved or held before the boot or maintenance. A restart that was held at that time waits for them.

Automatic starts keep the distance that _auto\_start\_delay_ in _qemu.conf_ sets. libvirt-guests' settings
_BYPASS_CACHE_, _START_DELAY_ and _SYNC_TIME_ do not apply to held starts. A drop-in keeps
_libvirt-guests.service_ active although its starts were refused, so that it still saves the guests at shutdown.

## On a single host

A guest with local disks comes back whenever libvirt can be asked again, and so does any guest with _OnlyHost=yes_. The reply to
_reboot_ waits at most five seconds for that.

Any other guest could be started on another host by whoever learns of its fence, and a host without peers would not know; see
*fence-virt*(7). So it starts such a guest only *while the request is open*:

- The reply to _reboot_ waits for the launch, for ten seconds after the kill. While libvirt is at work on starts or runs a hook for the guest,
  and has not refused it, the reply waits longer: until shortly before the request's deadline, and for at most 25 seconds. The reply is then a
  success, and the restart is dropped.
- The restart is also dropped as soon as the agent gives up and closes its connection. The agent's next attempt succeeds. A guest that
  reboots itself over a channel is still started.
- Other _reboot_ requests for the guest wait too. An _off_ ends the wait. After five seconds, so does
  a QEMU that was launched two seconds ago and is still starting; if that start fails, it is not repeated.
- An _on_ must arrive within five seconds of the reply to the _off_, as it does if a fencing level of Pacemaker has two devices. It then
  waits in the same way, and its start is dropped if the requester gives up.

The hook checks the time, or _OnlyHost=_, again just before libvirt launches QEMU. The setting counts as withdrawn once it is gone from
the files, even before a reload.

## Dropped starts

The service gives a start up, and the status warns of it with the command that starts the guest, if:

- libvirt has first refused the restart a minute ago, since a person may be repairing the image by then. A refusal for the gate or a start
  lock does not count, and an autostart has no such limit;
- the new QEMU has exited during its start without an error, as after *virsh destroy*. libvirt before 11.3 can cause the same by mistake. There,
  the start is repeated if that QEMU was less than a second old, or if another domain has started or stopped since a minute before the fence;
- on a single host, the request cannot wait any longer, or an _on_ has come too late or has failed;
- a single host has relied on _OnlyHost=yes_, which is no longer set;
- a single host has relied on local disks, and an edit of the domain, an export or a mount has made them shared;
- the start needs the other hosts, and this host has since been made a single host;
- the domain has migrated to an unknown host;
- the domain is transient, and its definition was lost with a boot.

The warning lasts until the guest is started here or switched off, or until *fence-virtctl gate cancel*. A request that fails leaves the
warning as it is. On a single host, an _off_ that fails also leaves a held restart, unless it has only missed its deadline: such an
operation is still finished.

# START LOCK

Before fence-virt starts a domain that other hosts could start too, those hosts confirm that it is not running there, and take its
_start lock_. Their hooks then refuse to start the domain. The starting host renews the lock until the start has ended, however slow
libvirt or another hook is, and then releases it.

A lock that is not renewed expires after ten seconds. The starting host's hook then refuses the start, unless it has already
admitted it.

# MAINTENANCE

When corosync is stopped or the host shuts down, _fence-virt-leave.service_ waits for Pacemaker and libvirt-guests to stop. If
the hook is active and no fenceable domain is then running, the service closes the gate and notifies the connected hosts. These treat
the host as down once it has left. Otherwise the service only logs the cause.

The service warns if no majority of three or more hosts will be left, because the absent hosts then do not count as down. The
program _/usr/lib/fence-virt/goodbye_ does the same as the service.

# OVERRIDE

*fence-virtctl gate open --force* opens the gate without the other hosts. Follow "Overriding the gate" in _runbook.md_, because
they must first stop treating this host as down.

Held autostart domains then start, unless they were last seen running on another host; the command waits up to 30 seconds for that. Held restarts and images in doubt still
wait. There are three other ways to open the gate:

- Disable the socket. The gate is lifted for as long as the socket is disabled.
- Stop _fence-virt-seen.service_ while it is active, and stop only that unit. If the executor or the socket is stopped too, as by
  *systemctl stop 'fence-virt-\*'*, the gate stays closed.
- Run *touch /run/fence-virt-gate/open*. This needs no program of fence-virt, but held starts still wait for the other hosts.

# FILES

_/run/fence-virt-gate/open_
	Exists while the gate is open.

_/run/fence-virt-gate/doubt_
	Exists while fence records are awaited, and names the hosts.

_/run/fence-virt-hook/held/UUID_, _/var/lib/fence-virt-hook/held/UUID_
	The record of a start. The second is for those that libvirt would not repeat after a boot.

_/var/lib/fence-virt-hook/dropped/UUID_
	A start that was given up.

_/var/lib/fence-virt-hook/started/UUID_
	Its modification time is that of the domain's last start on this host. _HASH.name_ is the same for its name.
	_/run/fence-virt-hook/started_ has those of this boot, as _CLOCK_BOOTTIME_.

_/var/lib/fence-virt-hook/fenced/HASH_
	Its modification time is that of the last fence of the domain whose UUID has this hash. Images older than the file _all_ are
	in doubt. If the directory cannot be written, _/run/fence-virt-hook/fenced_ is used.

_/var/lib/fence-virt-hook/outdated/NAME.save_
	libvirt did not answer or failed when this image was to be set aside. _fence-virt-start.service_ tries again.

_/var/lib/libvirt/qemu/save/NAME.fenced_
	An image that was set aside. It replaces any earlier one of that name. Delete it when it is no longer needed.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-outage*(8), *fenced-power*(8)
