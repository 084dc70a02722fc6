fence-virt-journal(7)

# NAME

fence-virt-journal - audit records of fence-virt

# SYNOPSIS

*journalctl -t fence-virt*++
*journalctl -t fence-virt -o verbose FENCE_TARGET=web2*

# DESCRIPTION

Every decision about a request, including refusals, is logged as a structured record. _null_ requests, which probe a serial
line, are not. *journalctl -x* explains each record.

Records of requests refused, or abandoned before authentication, are limited to 10 per reason in 10 seconds. If the journal
blocks, a record is dropped after 100 ms, so that fencing continues.

Any local user can imitate these records. To select those of *fenced-exec*(8), *fenced-manager*(8), *fenced-delegate*(8)
and *fenced-power*(8), run:

```
journalctl -t fence-virt $(id -u fence-virt{,-manager,-delegate,-power} | sed s/^/_UID=/)
```

# FIELDS

Empty fields are omitted.

*FENCE_REQUEST_ID*
	A random 128-bit request ID, in hexadecimal.

*FENCE_LISTENER*
	_tcp_, _multicast_, _serial_ or _vsock_.

*FENCE_SOURCE*
	The requester's address, as reported by the kernel; on channels, its domain name.

*FENCE_SOURCE_UUID*
	The requesting domain, if identified by channel or bridge port.

*FENCE_SOURCE_PORT*
	The requester's bridge port, with _LocalGuestsOnly=yes_, see *fence-virt.conf*(5).

*FENCE_SOURCE_FILTER*
	The requesting domain is uncertain, so only the key counted: its port (_none_) or another port of the bridge
	(_partial_) lacks the _clean-traffic_ filter.

*FENCE_KEY*, *FENCE_KEY_FILE*
	The signing key's name (_web_) and file (_web_ or _web.next_), see *fence-virt-keys*(5).

*FENCE_PROTOCOL*
	_fx2_ or _v1_, if a key was used. _v1_ replies can be forged in transit.

*FENCE_ACTION*
	_off_, _on_, _reboot_, _status_, _list_ or _monitor_.

*FENCE_TARGET*, *FENCE_TARGET_UUID*
	The target's name and UUID.

*FENCE_DECISION*
	_allow_, _deny_ (policy or fence rate limit) or _refuse_ (unauthenticated, malformed, replayed or over a request
	limit).

*FENCE_RESULT*, *FENCE_REASON*
	The outcome (see RESULTS; absent from refusals and storm records), and an explanation in words. A message from
	libvirt, an oVirt engine, a fence agent or another host keeps up to 255 bytes. A longer one keeps its beginning and
	its end, with _..._ between them; the log of its source has the full text.

*FENCE_PROOF*
	How the domain was confirmed off. _pidfd_: the kernel reported the exit of QEMU. _no-process_: the domain was off,
	and no QEMU process has its UUID. _state_: reported by libvirt, for remote QEMU and other drivers. _engine_: reported by
	the oVirt engine. _agent_: reported by the fence agent's status action. _absence_: at one point in time,
	every host had no such process or was down.

*FENCE_BACKEND*
	_libvirt_, _ovirt_, _rhevm_, _delegate_, or _host_ for a request forwarded to another host; see _Backend=_ in
	*fence-virt.conf*(5).

*FENCE_DURATION_USEC*
	Microseconds from request to reply.

*FENCE_SUPPRESSED*, *FENCE_LOST*
	The number of preceding records that are missing. _FENCE_SUPPRESSED_ counts rate-limited records with the same reason,
	and _FENCE_LOST_ records of any kind that could not be written.

# RESULTS

_off-proven_, _on_, _rebooted_, _off-start-failed_
	Success; with the last, the domain is off but failed to restart. The executing host logs one such record per
	operation. A forwarding host logs another, with the same _FENCE_REQUEST_ID_ and _FENCE_BACKEND=host_.
	A _reboot_ whose start is slow has _off-proven_ when it is answered, and a second record when the start has ended.

_already-off_, _already-on_
	Success: the domain was already in that state.

_already-fenced_
	Success: the domain was destroyed for a concurrent request, or one whose reply was lost. _FENCE_REASON_ names it.

_repeated_
	A retransmitted request received the cached reply.

_status-on_, _status-off_, _status-unknown_
	The result of _status_; the last is a failure.

_listed_, _ok_
	_list_ or _monitor_ succeeded.

_not-found_, _ambiguous_, _unreachable_, _failed_
	Failure: no such domain, several matching domains, an unresponsive backend or host, or any other error.

_unfinished_
	The request timed out and failed, but the operation continues. A second record with the same _FENCE_REQUEST_ID_ has
	the outcome.

_denied_, _cancelled_
	The request was denied, or cancelled before the operation started.

# POWER OF HOSTS

*fenced-power*(8) records each step of a power-off. *FENCE_HOST* names the host, and *FENCE_AGENT* its device. The request ID,
source, key and target are those of the request that caused it; the operator's test has no source or target.

[[ *FENCE_ACTION*
:[ *FENCE_RESULT*
|  _host-off_
:  _begun_, then _off_, _already-off_ or _failed_ (not confirmed; the power may be off)
|  _host-on_
:  _on_ or _failed_

# MESSAGE IDS

Each kind of record has its own _MESSAGE_ID_: done, failed, denied, refused, cancelled, storm and host power. A storm record is logged
once a minute while a fence rate limit is exceeded, see [Limits] in *fence-virt.conf*(5). *journalctl --list-catalog | grep
fence-virt* lists them.

# EXAMPLES

Show who fenced web2:

```
journalctl -t fence-virt FENCE_TARGET=web2 FENCE_RESULT=off-proven FENCE_RESULT=rebooted
```

Show today's denied and refused requests:

```
journalctl -t fence-virt --since today FENCE_DECISION=deny FENCE_DECISION=refuse
```

# SEE ALSO

*fence-virt*(7), *journalctl*(1), *systemd.journal-fields*(7)
