fenced-exec(8)

# NAME

fenced-exec, fenced-worker - authenticate, authorize and execute fence requests

# SYNOPSIS

fence-virt-exec.service++
fence-virt-exec.socket++
_/usr/lib/fence-virt/fenced-exec_ [--check [_DIRECTORY_]|--show-settings]

# DESCRIPTION

*fenced-exec*, the executor, holds the keys and the policy. It receives requests from *fenced-listen*(8), authenticates and
authorizes them, executes one operation per domain at a time, writes the audit record, and replies. It runs as the user
fence-virt, without capabilities or network.

*fenced-worker* makes the libvirt calls, which can block. The executor spawns workers on demand, and replaces one that misses
its deadline. A worker exits after an idle minute. One worker for _qemu:///system_ stays, so that a fence need not wait for its start.

# OPERATIONS

For a local QEMU domain, _off_ succeeds only when the kernel reports the exit of the domain's processes, whatever libvirt says. For other drivers,
the proof is the domain state, queried again. See WHAT FENCED MEANS in *fence-virt*(7).

_reboot_ is a confirmed _off_ followed by a start; a domain that was off stays off. Since the node is fenced, the request
succeeds even if the start fails or is slow. For what becomes of that start, see STARTS in *fenced-gate*(8).

_on_ resumes a saved domain. If the domain was fenced after it was saved, _on_ boots it instead. The request fails while the image is in doubt.

# CONCURRENT REQUESTS

A request applies to the instance of the domain that was running when it was made, never to a later one. Two concurrent
reboot requests thus cause one reboot. An _off_ also ends every start that fence-virt had accepted before it, so if _reboot_
and _off_ coincide, the domain stays off.

If an agent repeats a request, the repetition joins the original. Once the original has fenced, repetitions succeed for two minutes without fencing again, also
after a restart of the executor.

# RESTARTS

You can restart the executor during a fence. A worker completes and records an operation that has started, and systemd logs that worker as a "left-over
process". The guest loses its connection, and the agent repeats the request.

# UPGRADES

The programs of one host work only with those of the same release. The package therefore stops the services while it replaces their files, even if
_policy-rc.d_ forbids that. The sockets stay open, so requests wait. The transient unit _upgrade-fence-virt.service_ keeps the services stopped until the files are in
place, for at most two minutes.

To upgrade from source, run _units/hold-units_ of the source tree just before *meson install*, and
_/usr/lib/fence-virt/restart-units_ after it, both as root. _restart-units_ reloads systemd, the system bus and libvirt, and restarts the services that
still run the old programs. It also restarts a socket whose [Socket] section has changed, not counting drop-ins.

A log message about a _local protocol version_ means that programs from two releases are running on this host. Run
_restart-units_, or repeat an installation that was interrupted.

A message about an _incompatible peer protocol version_ means that the releases of two hosts are too far apart,
and the status names the other host. Hosts upgrade one by one from 0.9.0. If the other host is older, follow the steps for an older site in
_NEWS_. Otherwise upgrade this host.

# REPLAY PROTECTION

The executor rejects duplicates of the last 65536 authenticated packets. It keeps their hashes in
_/run/fence-virt-exec/replay_, and on a clean stop copies them to _/var/lib/fence-virt/replay_, waiting up to ten seconds for
the disk. After a power failure, v1 packets received since the last clean stop can be replayed once. A corrupt file is
logged and renamed to _replay.bad_.

# LISTENERS

Only root and the group fence-virt-listen may connect to _/run/fence-virt/exec.sock_. Each listener is limited to 2
connections and 512 pending requests. It is disconnected if it sends anything but method calls of at most 4 KiB with at most
one file descriptor, or leaves 2048 replies or 64 MiB unread.

# CONFIGURATION

A reload (*systemctl reload*, or SIGHUP) rereads settings, groups and keys, see *fence-virt.conf*(5). The last valid
configuration is kept in _/var/lib/fence-virt/accepted_; credentials and removed keys are not restored from it.
*systemctl status* shows problems, such as files that were changed but not reloaded. While it shows an error of libvirt,
the executor checks libvirt again, at intervals that grow to 16 seconds. An error of an oVirt engine or a fence agent stays until
the next request, because repeated logins can lock an account.

A reload also validates _channels.conf_ and the files with passwords (_manager.conf_, _delegate.conf_, _power.conf_,
_amqp.conf_), including access to _CaFile=_ and each _Agent=_. SIGHUP skips that step, which needs root. An error in those files fails the reload, but does not prevent a
start: a program whose file is invalid uses the last valid copy, in _/var/lib/fence-virt-accepted_.

# OPTIONS

*--check* [_DIRECTORY_]
	Only validate the configuration.

*--show-settings*
	Print the backend and the URIs that the files select. The format is not stable.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-change*(8), *fence-virt-journal*(7), *org.fencevirt1*(5)
