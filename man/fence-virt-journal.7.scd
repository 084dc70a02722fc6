fence-virt-journal(7)

# NAME

fence-virt-journal - audit records and traces of fence-virt

# SYNOPSIS

*journalctl -t fence-virt* [_FIELD_=_VALUE_...]

# DESCRIPTION

Every decision about a request, except the _null_ probe, is logged as a structured record. *journalctl -x* explains each,
and *fence-virtctl history* summarizes them.

Records of requests refused, or abandoned before authentication, are limited to 10 per reason in 10 seconds. If the journal
blocks, a record is dropped after 100 ms, so that fencing continues.

Any local user can imitate these records. To select the genuine ones:

```
journalctl -t fence-virt \\
        $(id -u fence-virt{,-manager,-delegate,-power} | sed s/^/_UID=/)
```

# FIELDS

Empty fields are omitted.

*MESSAGE_ID*
	The kind of record: done, failed, denied, refused, cancelled, host power, host event, or storm, which is logged once a minute at
	priority "critical" while a fence rate limit is exceeded. *journalctl --list-catalog* lists the IDs.

*FENCE_REQUEST_ID*
	A random 128-bit ID, in hexadecimal. It is the same on all hosts, and in the lines of the request's trace.

*FENCE_LISTENER*
	The transport: _tcp_, _multicast_, _serial_ or _vsock_.

*FENCE_SOURCE*
	The requester's address; on channels, its domain name.

*FENCE_SOURCE_UUID*, *FENCE_SOURCE_PORT*
	The requesting domain, if identified; and over TCP and multicast, its bridge port. Over those two, neither gives
	the requester any right, and a neighbour may have spoofed its address.

*FENCE_KEY*, *FENCE_KEY_FILE*, *FENCE_PROTOCOL*
	The signing key's name (_web_) and file (_web_ or _web.next_), and the protocol: _fx2_ or _v1_.

*FENCE_ACTION*
	_off_, _on_, _reboot_, _status_, _list_ or _monitor_.

*FENCE_TARGET*, *FENCE_TARGET_UUID*
	The target's name and UUID.

*FENCE_DECISION*
	_allow_, _deny_ (policy or fence rate limit) or _refuse_ (unauthenticated, malformed, replayed or over a request
	limit).

*FENCE_RESULT*, *FENCE_REASON*
	The outcome, absent from refusals and storm records, and an explanation. A message from a backend or peer loses its
	middle if it exceeds 255 bytes; the log of its source has the full text.

*FENCE_SUMMARY*
	The reason without the advice that the executor has appended, such as the remedy for an unresponsive host.

*FENCE_INTERIM*
	For a _reboot_ with the result _off-proven_: _yes_ if it was answered before its start, which a second record reports, otherwise _no_.
	*fence-virtctl history* takes such a record without this field for _yes_.

*FENCE_CAUSE*
	Why the request has not succeeded. Later releases may add values. A malformed request has none, and a forwarded one has it on the
	host that was asked.

	In the handshake: _unknown-key_ (no key verifies the packet), _different-key_ (wrong or no response to the challenge), _weak-hash_
	(_MinimumHash=_), _not-local_ (_LocalGuestsOnly=_) or _no-challenge_ (the guest sent none, or the callback failed).

	Denied: _no-group_ (requester and target share none), _no-action_ (_Actions=_), _protected_ (_Never=_), _unknown-node_, _unknown-domain_,
	_node-conflict_ (several members have that node) or _rate-limit_.

	Failed: _unidentified_ (the requester's domain), _not-found_, _ambiguous_, _disputed_ (the hosts or members differ about a node, or a witness
	objects), _wrong-node_ (the fence device has named the domain of another node),
	_unreachable_, _unproven_ (the domain may run elsewhere), _operation_ (the backend has failed), _busy_, _timeout_ or _requester-fenced_.

*FENCE_PROOF*
	How the domain was confirmed off. _pidfd_: the kernel reported the exit of QEMU. _signal_: the same, and QEMU was ended
	without libvirt. _no-process_: the domain was off, and
	no process has its UUID. _absence_: at one point in time, every host had no such process or was down. _state_,
	_engine_, _agent_: reported by libvirt, the oVirt engine or the fence agent.

*FENCE_BACKEND*
	_libvirt_, _ovirt_, _rhevm_, _delegate_, or _host_ for a request forwarded to a peer, which logs its own record with
	the same request ID.

*FENCE_DURATION_USEC*
	Microseconds from the request to this record. That is the time of the reply, except in the second record of a _reboot_ that was answered before its start.

*FENCE_SUPPRESSED*, *FENCE_LOST*
	The number of preceding records that were rate-limited for the same reason, or could not be written.

# RESULTS

_off-proven_, _on_, _rebooted_, _off-start-failed_
	Success; with the last, the domain is off but was not restarted. A _reboot_ that is answered before its start has
	_off-proven_, and a second record with the same ID when the start has ended. That is the normal case for Pacemaker's device with
	_node\_names=1_, and otherwise follows a slow start. The guest's own host writes the second record, and so does a host that has forwarded the request,
	unless they have lost each other. A held restart, see *fenced-gate*(8), has no record of its own.

_already-off_, _already-on_
	Success: the domain was already in that state.

_already-fenced_
	Success: the domain was destroyed for a concurrent request, or one whose reply was lost.

_repeated_
	A retransmitted request received the cached reply.

_status-on_, _status-off_, _status-unknown_
	The result of _status_; the last is a failure.

_listed_, _ok_
	_list_ or _monitor_ succeeded.

_not-found_, _ambiguous_, _unreachable_, _failed_
	Failure: no such domain, several matching domains, an unresponsive backend or host, or any other error.

_unfinished_
	The request timed out, but the operation continues. A second record has the outcome.

_denied_, _cancelled_
	The request was denied, or cancelled before the operation started.

# POWER OF HOSTS

*fenced-power*(8) records each step of a power-off. *FENCE_HOST* names the host, and *FENCE_AGENT* its device. The request
ID, source, key and target are those of the request that caused it, if any.

The action _host-off_ has the result _begun_, then _off_, _already-off_ or _failed_ (the power may be off nevertheless).
A repeated power-off has these for each attempt, and _off_ may follow _failed_. _host-on_ has _failed_ for its first attempt at
most, and then _on_.

# EVENTS OF HOSTS

On connected hosts, the executor also records what happens to a host. *FENCE_HOST* names that host, and *FENCE_ACTION* is one of these:

_host-state_
	This host has seen a peer change. The result is _lost_ (it does not answer; the status and the history say _unresponsive_), _down_, _maintenance_, or _up_ (it has rejoined). A
	host whose start gate is closed or whose transport is down records no loss, since it hears no peer anyway. A peer that has left in order,
	as for a restart of its corosync, is _lost_ only if it stays away for a minute, or is to be powered off.

_maintenance_
	The maintenance of this host has _begun_ or _ended_. Its connected peers record the beginning too. With a broker, the boot ends it without a record.

_power-off_
	The power-off of a lost peer is _delayed_, for the reason given. Or a peer has _reported_ that it has powered this host off, or tried to.
	Or an operator has _ordered_ it with *fence-virtctl host* _NAME_ *power-off*.

_confirm-off_, _unknown_, _forget_
	An operator has given that command of *fence-virtctl host*, with the result _done_.

_pause_
	The pause of the power-off on this host, or on a connected peer, has _begun_, was _ended_, or has _expired_. A host that is cut off
	misses the events of its peers; *fence-virtctl history --all-hosts* has them.

*FENCE_USER* is the operator: the user who has called sudo or logged in, or else root. Root can forge it.

# LOGGING

Every program reads its log level from *SYSTEMD_LOG_LEVEL*: _emerg_, _alert_, _crit_, _err_, _warning_, _notice_, _info_ (the
default) or _debug_, or 0 to 7. *systemctl service-log-level fence-virt-exec* shows or sets that of the running executor. The
level does not affect the audit records.

At level _debug_, the executor traces each request: it logs each step, and what the request waits for. The workers,
fenced-change, fenced-manager, fenced-delegate, fenced-power and the other hosts then trace their part of that request too,
whatever their own level is. These lines have *FENCE_REQUEST_ID*, the identifier of their program, and the priority "debug"
("notice" for fenced-change and fenced-power, whose units drop lower ones). Their text is not a stable interface. A trace has no keys or passwords, and these limits:

- It begins once the request has passed the signature check and the rate limits. A refused request has only its audit record.
- A job that a worker or another host already has when the level is raised is not traced there.
- The listeners, fenced-callback, the relays and the hook do not know the ID.
- Of several requests that wait for the power-off of one host, one has those lines.
- A line that repeats the process's previous one is omitted.
- A process drops its lines, and has no helper trace, once journald is 250 ms or 40 to 90 lines behind it. Its next line has
  their number. That leaves room in journald's queue for libvirtd and the audit records. A helper whose own level is _debug_
  still adds a few lines at each start, so keep that setting only as long as you need it.

# EXAMPLES

Show who fenced web2:

```
journalctl -t fence-virt FENCE_TARGET=web2 FENCE_RESULT={off-proven,rebooted}
```

Show the trace and the records of one request:

```
journalctl FENCE_REQUEST_ID=5d0c8a1f3b6e4792a4c1e07b9f28d356
```

Show today's denied and refused requests:

```
journalctl -t fence-virt -S today FENCE_DECISION={deny,refuse}
```

# SEE ALSO

*fence-virt*(7), *journalctl*(1), *systemd.journal-fields*(7)
