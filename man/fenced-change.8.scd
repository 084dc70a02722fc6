fenced-change(8)

# NAME

fenced-change - privileged libvirt helper for fence workers

# SYNOPSIS

fence-virt-change.socket++
_/usr/lib/fence-virt/fenced-change_

# DESCRIPTION

Write access to libvirt allows writing any file on the host, and is equivalent to root. *fenced-exec*(8) and its workers
therefore have read-only access, like any local user, and leave changes to fenced-change. It runs as root, takes a domain
UUID, and performs one of these operations:

- destroy the domain
- start it, discarding its managed save image
- remove its managed save image
- abort its outgoing migration. Other libvirt jobs, such as backups, continue.
- tell its current job, from libvirt's status file
- save its live definition for a reboot

Definitions from sources other than libvirt are never accepted.

fence-virt-exec.service starts the socket _/run/fence-virt/change.sock_ automatically, and restarts it if stopped. Only the
user fence-virt and root may connect. Each worker that makes a change gets its own fenced-change process, which exits with
the worker. If the socket is masked, status and list work, but all power actions fail.

# STUCK JOBS

Most libvirt queries about a domain wait for its job, and so block during a stuck backup, snapshot or save. Before a destroy,
all of them together get half a second. fenced-change reads from _/run/libvirt/qemu/NAME.xml_ whether the domain is
migrating, unless it is paused and libvirt answers.

A paused domain can complete a migration without an event. If its migration cannot be aborted because QEMU hangs, or a remote
libvirt does not tell its job, it is destroyed after six seconds, but not reported as off unless the other hosts confirm that.

A fence does wait wherever *virsh destroy* waits: for a hook script that libvirt runs for this domain, and for a libvirtd that
hangs. A lookup that waits for such a hook also keeps libvirt from creating other domains. Requests avoid that lookup during a
slow start by fence-virt, but not during one by others. A fence also needs one of libvirtd's _max_workers_ threads to read labels and definitions and to look for a managed save image, and for a
paused domain the directory of those images.

# HUNG QEMU

To destroy a domain, libvirt sends SIGTERM to QEMU, and SIGKILL ten seconds later. If QEMU has not exited after half a second,
because it is stopped, deadlocked or waits for its storage, fenced-change sends SIGKILL itself and logs it. As in a power cut,
writes that the guest has not flushed may be lost. It does so only while libvirt's SIGTERM is pending or libvirt keeps the
domain locked, and only to the process in the domain's PID file, if that has the domain's UUID on its command line. The request
still waits for libvirt, which tells a destroyed domain from one that has migrated.

If _<emulator>_ is a wrapper that runs QEMU as its child, libvirt ends only the wrapper. fenced-change then kills those of its
descendants that have the UUID, up to 64.

The full ten seconds pass if libvirt runs in another PID namespace. A process in uninterruptible sleep survives SIGKILL until it
wakes up, and is not reported as off before.

This needs _CAP_KILL_, the only capability of the service. To withdraw it, run *systemctl edit fence-virt-change@.service* and
enter:

```
[Service]
CapabilityBoundingSet=
```

# REBOOT

_reboot_ restarts a domain from the definition that it was running with, as fence_virtd does. Hot-plugged devices stay, and
transient domains come back. The stored definition does not change, and edits to it take effect after _off_ and _on_.
fenced-change keeps the live definition in _/run/fence-virt-change_, and uses it for up to ten minutes.

A persistent domain boots from its stored definition instead, and a transient one stays off, if:

- libvirt refuses the live definition, for example because a hot-plugged disk no longer exists. fenced-change logs the cause.
- libvirt does not return the definition by the end of the destroy. Since libvirt 11.0, that happens if the domain's job is stuck.

A persistent domain also boots from its stored definition if that changes during the kill, as by an external snapshot. A
transient domain, or one on a remote host, loses such a snapshot.

A _<transient/>_ disk gets a new overlay.

When a transient domain stops, for _off_ as for _reboot_, libvirt deletes the metadata of its snapshots and checkpoints, and
*the state of its emulated TPM*, which a power cut would keep. Set _persistent_state='yes'_ on the TPM's backend, or make the
domain persistent. *fence-virtctl doctor* warns of such a TPM.

# SUPPORTED HYPERVISORS

fenced-change handles local daemons that run as root, such as _qemu:///system_. A socket given in _URI=_ (_?socket=_, see
*fence-virt.conf*(5)) must be in _/run/libvirt_. For all other URIs, workers make changes themselves, with the privileges
that the URI provides (locally, those of the user fence-virt).

# RESTRICTED SOCKETS

Some hosts restrict libvirt's sockets to root and the group libvirt (_SocketMode=0660_). This needs no configuration. If a
worker may not connect to the read-only socket, fenced-change connects and passes it the connection, which libvirt keeps
read-only. libvirt sees root as the client, so polkit rules for the user fence-virt do not apply to it.

*Do not add the user fence-virt to the group libvirt.* That would make the process that holds the keys equivalent to root.

On such a host, status and list also need fence-virt-change.socket, and:

- The read-only socket (libvirtd-ro.socket or virtqemud-ro.socket) must not be masked. To keep other users out, give it
  _SocketMode=0600_.
- The sockets must belong to the user root, and have their usual names in _/run/libvirt_.
- The user fence-virt must be able to search _/run/libvirt_ and read the PID files in _/run/libvirt/qemu_.

# CONNECTION SLOTS

Any local user may connect to libvirt's sockets. libvirt accepts no new connection, even from root, while it has 20
unauthenticated connections or 5000 in total. A single user can thus lock out all others, and restarting libvirtd does not
help.

If an executor job blocks for half of _ConnectTimeoutSec=_, fenced-change checks through libvirt's root-only admin socket
whether a limit has been reached. If so:

. It raises the limits until the job is done.
. It then closes connections that never sent anything. libvirtd logs "No identity information available for client" for each.
. If that is not enough, it closes the connections of the non-root user who has the most.

A warning with the number of connections is logged.

If fenced-change crashes, is killed or gives up on a hung libvirt while the limit is raised, systemd starts
_fence-virt-restore-limit.service_. Its program, fenced-restore-limit, restores the limit as soon as libvirt responds, unless
it was changed meanwhile.

# LIBVIRT AUTHENTICATION

On hosts managed by an oVirt engine, vdsm locks libvirt (_auth_unix_rw="sasl"_ in libvirtd.conf): read-only access remains
open, but even root needs a password for changes. Keep this, and fence through the engine (*fenced-manager*(8)), which would
restart highly available guests stopped by other means.

To use _Backend=libvirt_ regardless, put the password in _/etc/libvirt/auth.conf_, readable only by root:

```
[credentials-vdsm]
authname=vdsm@ovirt
password=...

[auth-libvirt-localhost]
credentials=vdsm
```

vdsm stores the password in _/etc/pki/vdsm/keys/libvirt_password_.

# POLKIT

libvirt asks polkit about every client but root. If polkit refuses a worker or fails, as with _hidepid=2_ on _/proc_, the worker
uses root's read-only connection as under RESTRICTED SOCKETS. So it does if polkit has not answered after half a second; it then
logs a warning, and for a minute no worker asks polkit. polkit rules therefore cannot protect a domain from fencing: use
_Never=_, see *fence-virt.conf*(5).

If libvirt's access control is enabled (_access_drivers = [ "polkit" ]_ in libvirtd.conf), workers need permission to read
domains. The installed _/usr/share/polkit-1/rules.d/50-fence-virt.rules_ grants it. libvirt then needs polkit even for root.

# SEE ALSO

*fenced-exec*(8), *fence-virt-security*(7), *fence-virt.conf*(5)
