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
confirmation expires; see *host confirm-off* in *fence-virtctl*(8).

# DECLARATION

Each host tells the others which domains its gate holds, and keeps that list in _/var/lib/fence-virt/declaration_. While the host
is down, the others count only these domains as off.

The host might start any other member when it boots, such as one that was added while it was down. For such a member, the others
treat the host as unresponsive until it answers, or until you confirm again that it is off. That confirmation expires,
and does not cover a member that is saved on the host.

The gate holds the declared domains, and whatever the current groups make fenceable. If a declared domain is renamed, loses its
label or leaves its group, the gate keeps holding it until all other hosts have acknowledged the change. A host without a valid
declaration holds the members of its valid group files, and holds nothing if its settings are invalid.

The gate recognizes a new domain only by its name until the executor has learned of it from libvirt. So while the others count
this host as down, rename a new member only once its UUID is in _/var/lib/fence-virt/declaration_. Otherwise it could start although they
report it as off.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Every host, even a single one, therefore stores when each domain was last
fenced, and the hook refuses to restore an image from before that time. _fence-virt-gate.service_ _sets aside_ such an image by
renaming it to _NAME.fenced_, so that the guest boots at its next start.

If another host fences a guest while this host is unreachable or its executor is stopped, this host dates the fence to the moment
when the two are connected again. So it also sets aside an image of that guest that was saved between the fence and that moment.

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

# VIRSH RESTORE

libvirt does not tell its hooks which file it restores. So the hook refuses *virsh restore* of a fenced domain until the domain has run again, on this host
or on a connected one. A guest that was never fenced, or was saved after it had run again, can be restored on any host.

A host that was away for all of that time has not seen the guest run, and refuses too. Restore the image on the host that has saved it, or type the
command that the refusal prints. That is also needed after a boot, while a host is absent that may have fenced the guest meanwhile.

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

Normally, a start is made at once. If that is impossible or unsafe, the start is _held_: the host stores it, and makes it as soon as it can.
For example, if web2 is fenced while libvirtd on kvm1 hangs, the request succeeds because web2 is off, and web2 starts when libvirtd answers
again. *fence-virtctl gate* and the status say what each held start waits for. A held start survives a reboot of the host.

A start waits:

- while libvirt does not answer, has yet to clean up after the last instance, or runs a hook script for the domain. That includes a _stopped_ or
  _release_ script that has outlived a restart of libvirt, but not a job that a script has put in the background;
- while the start gate is closed, the domain's managed save image may be older than a fence, or the domain is saved on another host;
- while another host is starting the domain, or an outdated image cannot be set aside;
- for an unresponsive host that may run the domain. That is a host that is known to have the domain, or that has not listed its domains since
  this host's boot or maintenance. *virsh start* does not wait for such a host.

If libvirt fails to start the domain, the service tries again, with pauses that grow to about a minute; see "Dropped starts" for the limit.
Before version 11.3, libvirt can handle the exit of the fenced QEMU so late that it kills the new QEMU instead. The hook recognizes that in
the domain's log, and the start is then held again.

The start of an _on_ request is never held, because the requester expects a running guest. The request waits for libvirt until shortly
before its deadline, and for at most 25 seconds. It then fails with the cause.

A held start must not undo what has happened since. The host therefore forgets the start, without a warning, in these cases:

- An _off_ for the domain has succeeded on any host.
- A domain with the same UUID or name has been started since, here or on a connected host, even if it has stopped again or a _started_ hook
  script has failed it.
- The domain was undefined, even if it is defined again, or another domain has taken its name. libvirt delays *virsh undefine* during a start, and then leaves the guest running.
  So the host destroys a guest that is undefined during its restart, or within a second of it.
- The start is an autostart, and the domain no longer has autostart.
- The start is a restart, this host went down before it could make it, and another host has told a requester meanwhile that the guest is off. The
  requester relies on that answer, whether it came from an _off_ or from a _status_ request.

An autostart is still made if the guest was fenced while the host was down; the guest then boots instead of resuming. A restart that was held before
the host's boot or maintenance waits until the other hosts have said which guests they have reported as off. Their reports cannot cancel a start or
an image that is from after this host's return.

Automatic starts keep the distance that _auto\_start\_delay_ in _qemu.conf_ sets. libvirt-guests' settings
_BYPASS_CACHE_, _START_DELAY_ and _SYNC_TIME_ do not apply to held starts. A drop-in keeps
_libvirt-guests.service_ active although its starts were refused, so that it still saves the guests at shutdown.

## On a single host

A guest with local disks normally cannot run on another host, so if its restart cannot be made at once, the host makes it later, without a time limit. The same goes for every guest if
_OnlyHost=yes_ is set. The reply to _reboot_ waits at most five seconds for such a restart, and not at all if it goes to a
Pacemaker device with _node\_names=1_ and without _start\_if\_off_; see *fence_virt*(8). For which disks are local, see "Local and shared disks" and "Copies on independent hosts" in
*fence-virt*(7).

Any other guest is restarted only *before* the reply, even with _node\_names=1_. After the reply, somebody might start the guest on another host, and a host
without peers would not know. For example, if web2 boots from NFS, kvm1 kills web2, waits until libvirt has started web2 again, and then replies.
kvm1 does not wait for the guest to boot.

The host waits for the launch of QEMU for ten seconds after the kill, or for up to 25 while libvirt is starting guests or runs a hook script for this
guest. The wait ends earlier if _OperationTimeoutSec=_ is about to expire, or if the agent closes its connection. Without a launch, the host still reports success,
because the guest is off. The restart is dropped, and *fence-virtctl* shows a warning with the command that starts the guest. If the agent has left, its next attempt
succeeds, but does not start the guest. A guest that asks for its own reboot over a serial port or virtio channel loses its agent in the kill. That does not
end the wait.

The hook refuses a launch after the end of that wait. It makes this last check in libvirt's operation _start_, after your own scripts; see *fence-virt-hook*(8).
For a start that relies on _OnlyHost=yes_, it checks that the setting is still in the configuration, even before a reload.

A QEMU that hangs after its launch, as on dead storage, holds up the reply for two seconds, or until five seconds after the kill if that is later. If that
start then fails, the guest stays off.

A second _reboot_ waits together with the first, and the guest is restarted once. An _off_ cancels the restart. If libvirt is running a hook script
for that start, the _off_ waits for the script to end. A request goes on waiting while the executor or a listener is restarted. After an upgrade or a restart of
_fence-virt.target_ during the start, the host does not repeat a start that has failed.

Pacemaker sends _off_ and then _on_ instead of _reboot_ if a fencing level has two devices. For a guest with shared disks, the host accepts that _on_ only within five seconds of its
reply to the _off_, and it waits for the launch in the same way. A later _on_ fails, and leaves the same warning. Pacemaker logs that failure, but counts
the node as fenced.

The hook's check before a launch needs a record in _/run/fence-virt-hook/held_. If that directory is missing or has the wrong mode, the status warns, and prints the commands
that repair it. Until then, requests end as follows:

- A guest with local disks, or any guest with _OnlyHost=yes_, is started without the check.
- For any other guest, _reboot_ succeeds but leaves the guest off, and _on_ fails. *fence-virtctl history* shows such reboots as "was not restarted".
- An _off_ fails if it cannot remove the guest's records, and the guest keeps running.

## Dropped starts

The host gives a start up if making it later could do harm. The guest then stays off, and the status warns of that with the command that starts the
guest. For example, if libvirt refuses to restart web2 because its image is damaged, the host stops trying after a minute, since you may be restoring
that image by then. The warning lasts until the guest is started on this host, until an _off_ succeeds, or until *fence-virtctl gate cancel*.

A start is dropped in these cases:

- libvirt has refused a restart for a minute. A refusal by the start gate or a start lock does not count, and an autostart has no such limit.
- The new QEMU has exited during its start without an error, as after *virsh destroy*. libvirt before 11.3 can also kill a new QEMU by mistake.
  With such a version, the host therefore starts the guest again if the QEMU was less than a second old, or if other domains were starting or stopping
  around the time of the fence. After a *virsh destroy*, check that the guest stays off.
- The domain was reverted to a snapshot after its fence. An edit together with a change of its snapshots looks the same. A revert to an external
  snapshot that was less than ten seconds old at the fence is not noticed.
- The domain has migrated to a host that is not connected.
- The domain is transient, and its definition was lost when the host rebooted.
- The start needs the other hosts, but this host has since been made a single host.

A single host also drops a start in these cases:

- The guest has shared disks, and the request cannot wait any longer; or an _on_ has come too late or has failed.
- The start relied on _OnlyHost=yes_, which is no longer set.
- The start relied on local disks, and an edit of the domain, an export or a mount has made them shared.

An _off_ request that succeeds cancels a held restart. If the _off_ fails on a single host, the restart stays held and is made later. But if
the _off_ has failed only because its time ran out, the host still completes it, and the restart is cancelled.

# START LOCK

Before fence-virt starts a domain that other hosts could start too, those hosts confirm that it is not running there, and grant the
starting host a _start lock_. Their hooks then refuse to start the domain. The starting host renews the lock until the start has ended, however slow
libvirt or another hook is, and then releases it.

A lock that is not renewed expires after ten seconds, or as soon as its host is down. The starting host's hook then refuses the start. But if the hook had
admitted the start before the hosts lost contact, another host can start the domain too; see "Concurrent start" in *fence-virt*(7).

A start that began under the lock is refused however long your own scripts delay it, also those for other domains. The lock therefore stays until
libvirt on that host runs no script or other program, except those that save or migrate a guest. If one hangs, or the executor is stopped, the refusal prints the command that removes the lock.

The host of a fenced guest also holds the lock while its libvirt is late in cleaning up, if that would take a shared image from the next
instance; see "Images on a shared file system" in *fence-virt*(7).

# MAINTENANCE

When corosync is stopped or the host shuts down, _fence-virt-leave.service_ waits for Pacemaker and libvirt-guests to stop. If
the hook is active and no fenceable domain is then running, the service closes the gate and notifies the connected hosts. These treat
the host as down once it has left. Otherwise, and while libvirt has yet to take a shared image from a stopped guest, the service only logs the cause. The maintenance ends when corosync starts again, or the gate is
opened by force.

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
	Its modification time is that of the domain's last start on this host, which permits *virsh restore* after a fence.
	_HASH.name_ is the same for its name.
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
