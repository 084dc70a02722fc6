fenced-gate(8)

# NAME

fenced-gate - make or hold the starts of fenceable guests, and set aside the saved memory of fenced ones

# SYNOPSIS

fence-virt-gate.path++
fence-virt-leave.service++
fence-virt-seen.service++
fence-virt-start.path

# DESCRIPTION

A cluster that has been told that a guest is off relies on that answer. fenced-gate keeps the host from contradicting the answer later.
It runs as root, and works with the libvirt hook, *fence-virt-hook*(8), which refuses the unsafe starts.

[[ *Unit*
:< *Purpose*
|  fence-virt-gate.service
:  opens the start gate, and sets aside the saved memory of fenced guests
|  fence-virt-start.service
:  restarts fenced guests, and makes the starts that had to wait
|  fence-virt-leave.service
:  enters maintenance when corosync or the host stops
|  fence-virt-seen.service
:  opens the start gate if you stop this unit; see OVERRIDE

*fence-virtctl gate* shows whether the gate is open, and what each start waits for.

# THE START GATE

While a host is down, the other hosts report its guests as off. After a boot or maintenance, the host must therefore not start
those guests until the others know that it is back. Until then its _start gate_ is closed, and the hook refuses, within
three seconds, to start, restore or receive a fenceable domain. A domain is _fenceable_ if the policy permits _off_ or _reboot_ for
it. The gate does not affect libvirt itself, running domains, or any other domain.

The gate opens when every other host has acknowledged this one or is down. It also opens when more than half of the hosts,
including this one, have acknowledged it, unless this host is new or reinstalled. The gate does not use corosync's quorum.
If the gate stays closed, see _/usr/share/doc/fence-virt-host/docs/runbook.md_.

A host has a gate while _fence-virt-cluster.socket_ or _fence-virt-amqp.socket_ is enabled, not merely started. The other
hosts rely on the gate if:

- libvirt calls the hook, see HOOK STATE in *fence-virt-hook*(8),
- every _URI=_ is the local QEMU driver, and
- all hosts have the same node list and _VotingOnly=_.

Otherwise their status shows a warning. A fence of this host by Pacemaker then does not count, and a manual
confirmation expires; see *host confirm-off* in *fence-virtctl*(8).

# DECLARATION

Each host tells the others which domains its gate holds. That list is the host's _declaration_. While the host is down, the others
count only the declared domains as off.

For example, if you add web3 to a group while kvm2 is down, kvm2 does not know that it must hold web3 when it boots. For web3, the other hosts therefore
treat kvm2 as unresponsive until it answers, or until you confirm again that it is off. That confirmation expires, and does not cover a member
that is saved on kvm2.

The gate recognizes a new member only by its name at first. So while the others count this host as down, rename a new member only once its UUID is in
_/var/lib/fence-virt/declaration_. Otherwise the member could start although they report it as off.

# MANAGED SAVE IMAGES

A fenced guest must not resume from older memory. Every host, even a single one, therefore stores when each domain was last
fenced. A managed save image from before that time is _set aside_: it is renamed to _NAME.fenced_, and the guest boots at its next start.

This rests on the time of the image file. Preserve the modification time when you copy an image, and let the host boot with a correct clock.

If a host that has an image of the guest neither answers nor is down, its image cannot be set aside. A fence then kills the guest, but the request fails.

## Images in doubt

An image is _in doubt_ while the host cannot tell whether the guest was fenced after it was saved. The host does not resume such a guest.
Nor does it boot the guest, since that would change the disks and make the image useless.

Normally, the doubt is brief. A host that returns asks the others for their _fence records_, which say which of its guests were reported off while it was away.
Until the records arrive, the refusal names the host that has yet to send them. An image is also in doubt if the clock has gone back behind
the image or the guest's last fence, until the clock has caught up.

In these cases the records can no longer arrive, and the doubt lasts:

- A host has lost its state, or was removed, before it sent its records.
- More than 64 domains were fenced.
- This host's _fence-virt-cluster.socket_ or _fence-virt-amqp.socket_ was disabled in the meantime.

To decide without the records, use *gate boot* or *gate resume* of *fence-virtctl*(8).

# VIRSH RESTORE

libvirt does not tell its hooks which file it restores. So the hook refuses *virsh restore* of a fenced domain until the domain has run again, on this host
or on a connected one.

A host that was away while the guest ran again does not know of that run, and still refuses. A host also refuses after its boot, while another host is absent that
may have fenced the guest. Restore the image on the host that has saved it, or type the command that the refusal prints.

# STARTS

_fence-virt-start.service_ makes the restart of a _reboot_, and the start of an _on_, for the domains of the local QEMU driver.

On a host with a gate, the service also starts the fenceable domains that have autostart or autostart-once, or that libvirt-guests resumes. The hook refuses libvirt's own
attempt even if the gate is open, and the service makes the start instead. These starts keep the distance that _auto\_start\_delay_ in _qemu.conf_ sets.
The settings _BYPASS_CACHE_, _START_DELAY_ and _SYNC_TIME_ of libvirt-guests do not apply.

If the hook refuses a start by an administrator or Pacemaker, the service makes that start later only if the domain has autostart.

## Held starts

If a start is impossible or unsafe at the moment, it is _held_: the host stores the start, and makes it as soon as it can, even after a boot.
For example, if web2 is fenced while libvirtd on kvm1 hangs, the request succeeds because web2 is off, and web2 starts when libvirtd answers
again. A start waits:

- while libvirt does not answer, is cleaning up after the domain, or runs a hook script for the domain;
- while the start gate is closed;
- while the domain has an image that is in doubt or cannot be set aside, or is saved on another host;
- while another host is starting the domain, or a host that may run the domain is unresponsive.

The start of an _on_ request is never held, because the requester expects a running guest. The request waits for at most 25 seconds,
and then fails with the cause.

A held start must not undo what has happened since. The host therefore forgets the start, without a warning, in these cases:

- An _off_ for the domain has succeeded on any host.
- A domain with the same UUID or name has been started since, here or on a connected host.
- The domain was undefined, or another domain has taken its name. If you undefine a guest during its restart or within a second of it, the host destroys the guest.
- The start is an autostart, and the domain no longer has autostart.

The host also forgets a restart if the guest was reported as off while the host was down. For example, kvm2 kills web2 for a _reboot_, and loses power before it
can restart web2. kvm1 then answers an _off_ or _status_ request for web2 with "off". The requester relies on that answer, so kvm2 does not make the restart when it
returns. If web2 has autostart, kvm2 still boots web2 for that reason.

## On a single host

A host without peers cannot see whether another host starts a guest. What it does after the kill therefore depends on the guest's disks;
see "Local and shared disks" in *fence-virt*(7).

A guest with local disks normally cannot run on another host. If its restart cannot be made at once, the host replies, and makes the restart later.
The same goes for every guest if _OnlyHost=yes_ is set.

Any other guest is restarted only *before* the reply, even if the fence device has _node\_names=1_. After the reply, another host might start the guest, and this host
would not know. For example, if web2 boots from NFS, kvm1 kills web2, waits until libvirt has launched the new QEMU, and then replies.

The host waits for that launch for ten seconds, or for up to 25 while libvirt is busy with starts or with a hook script for this guest. If the time runs out,
the host still reports success, because the guest is off. The restart is then dropped, as it is if the agent gives up first.

Pacemaker sends _off_ and then _on_ instead of _reboot_ if a fencing level has two devices. For a guest with shared disks, the host accepts that _on_ only within five seconds of its
reply to the _off_. A later _on_ fails, and the guest stays off. Pacemaker logs that failure, but counts the node as fenced.

## Dropped starts

The host gives a start up if making it later could do harm. The guest then stays off, and the status warns of that with the command that starts the
guest. For example, if libvirt refuses to restart web2 because its image is damaged, the host stops trying after a minute, since you may be restoring
that image by then. The warning lasts until the guest is started on this host, until an _off_ succeeds, or until *fence-virtctl gate cancel*.

A start is dropped in these cases:

- libvirt has refused a restart for a minute. An autostart has no such limit.
- The new QEMU was ended during its start, as by *virsh destroy*.
- The domain was reverted to a snapshot after its fence. An edit together with a change of its snapshots looks the same.
- The domain has migrated to a host that is not connected.
- The domain is transient, and its definition was lost when the host rebooted.
- The start needs the other hosts, but this host has since been made a single host.
- On a single host, the guest has shared disks, and was not started in time.
- On a single host, the start relied on _OnlyHost=yes_, which is no longer set, or on local disks that have become shared.

Two of your own actions can go unnoticed during a restart. libvirt before 11.3 can kill a new QEMU by mistake, so the host may take your *virsh destroy*
for that mistake, and start the guest again. And the host misses a revert to an external snapshot that was less than ten seconds old at the fence.
In both cases, check the state of the guest afterwards.

# START LOCK

Before fence-virt starts a domain that other hosts could start too, those hosts confirm that they do not run the domain, and grant the
starting host a _start lock_. Their hooks then refuse to start the domain until that start has ended. If the starting host is lost, the lock expires within ten seconds.

A hook script of yours that hangs on one of those hosts keeps the lock in force there, and so does a stopped executor. The refusal then prints the command that removes the lock.

The lock does not prevent every second start; see "Concurrent start" in *fence-virt*(7).

# MAINTENANCE

When corosync is stopped or the host shuts down, _fence-virt-leave.service_ waits for Pacemaker and libvirt-guests to stop. The service then
closes the gate and notifies the connected hosts, which treat this host as down once it has left. The maintenance ends when corosync starts again,
or the gate is opened by force. The program _/usr/lib/fence-virt/goodbye_ does the same as the service.

The host does not enter maintenance while a fenceable domain runs, while the hook is not active, or while libvirt has yet to take a shared image from a stopped guest.
The service then only logs the cause. It also warns if no majority of three or more hosts will be left, because the absent hosts then do not count as down.

# OVERRIDE

*fence-virtctl gate open --force* opens the gate without the other hosts. Follow "Overriding the gate" in _runbook.md_, because
they must first stop treating this host as down. Held autostart domains then start, unless they were last seen running on another host.
Held restarts and images in doubt still wait.

There are three other ways to open the gate:

- Disable _fence-virt-cluster.socket_ or _fence-virt-amqp.socket_. The gate is lifted for as long as the socket is disabled.
- Stop _fence-virt-seen.service_ while it is active, and stop only that unit. If the executor or the socket is stopped too, as by
  *systemctl stop 'fence-virt-\*'*, the gate stays closed.
- Run *touch /run/fence-virt-gate/open*. This needs no program of fence-virt, but held starts still wait for the other hosts.

# FILES

_/run/fence-virt-gate/open_
	Exists while the gate is open.

_/var/lib/fence-virt/declaration_
	The domains that the gate holds.

_/run/fence-virt-hook/held_, _/var/lib/fence-virt-hook/held_
	The held starts. If the first directory is missing or has the wrong mode, restarts and _off_ requests can fail. The status then prints the commands that repair it.

_/var/lib/fence-virt-hook/fenced_
	When each domain was last fenced.

_/var/lib/libvirt/qemu/save/NAME.fenced_
	An image that was set aside. It replaces any earlier one of that name. Delete it when it is no longer needed.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-hook*(8), *fenced-outage*(8), *fenced-power*(8)
