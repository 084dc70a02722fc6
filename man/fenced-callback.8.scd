fenced-callback(8)

# NAME

fenced-callback - connect back to guests for the multicast listener

# SYNOPSIS

fence-virt-callback.socket++
_/usr/lib/fence-virt/fenced-callback_ [--allow-local]

# DESCRIPTION

A guest that sends a multicast request expects a TCP connection from the host, but *fenced-listen*(8) has no network access.
After verifying the request, the executor has fenced-callback connect to the guest and pass the socket to the listener.
fenced-callback never reads from it. It starts with the listener, and keeps running.

It connects only to unicast addresses of other machines, and to ports from 1024 on. Callbacks are limited to a burst of 512,
and then 1000 per second. Each refusal is logged.

Before a callback to a guest whose MAC address is unknown, it may connect to port 0, so that the kernel learns that address.

# SEVERAL HOSTS ON ONE ADDRESS

An agent sends its request every two seconds, and takes the first host that calls back. With _LocalGuestsOnly=yes_, only the guest's own host
does that. With _no_, a host answers early only if it could say yes:

. The first datagram is answered by the host that can serve the request best. Of independent hosts, that is the one that runs the target, and for
  _list_ and _monitor_ each one that has a domain of the requester. Of connected hosts, it is the one that runs the requester.
. The second is answered by every other host that could say yes.
. The third is also answered by a host that would have to wait, for example for a peer that is lost.
. The fourth is also answered by a host that would refuse, or that is in maintenance. A host that seems to be alone refuses at the third.

So a success can take three datagrams and a refusal four; do not set the agent's timeout below eight seconds. With FX2, these steps are one second apart
and need no further datagram. As an exception, a host on which the target is shut off takes the second step after 1.5 seconds instead of one. Each address of a guest is judged by its own rights. A host that has answered late says why in the journal of
_fence-virt-exec.service_. An independent host lists only its own domains.

A host _seems to be alone_ until it sees a sign of another one. One such sign is a request that this host has not answered, and that the agent does
not repeat. The other is two requests for which the agent has not accepted this host's callback. From then on it assumes that there are others, until its executor restarts.

A target that is shut off may run on a host that is not connected, so its request normally waits for the second datagram. That is only a head
start: *a shut-off copy of a guest can be confirmed off while the guest runs on an independent host* that is slow or misses a datagram.
Undefine such copies, or connect the hosts. In two cases the host answers at once, without even that head start. Neither applies to a member in
_AllowAbsent=_:

- the host has _OnlyHost=yes_;
- the target has stopped on this host within the last ten seconds, and one of these holds: the host is connected, it seems to be alone, or the request is _on_.
  If you start a copy of it on an independent host within that time, a fence can succeed while the copy boots.

During a migration between independent hosts, the source answers first. If the migration ends before the kill, that request fails, and the
next one goes to the destination.

If a requester runs on none of the connected hosts, the host that has served its last request answers first for the next ten minutes.

A late callback could reach the guest's next agent; see LATE CALLBACKS in *fence-virt-security*(7). So a host ignores a v1 datagram that has
waited for more than 0.1 seconds, or 1.8 seconds if no other host should answer it. Each time that the host was too slow for a request, it allows
four times as long for the next datagram, up to 6.4 seconds. Where several hosts may answer the same v1 datagram, the one that the agent
has taken waits until 0.12 seconds after it, so that the callbacks of the others cannot reach the next agent.

# OPTIONS

*--allow-local*
	Also connect to this host's own addresses, for tests and for hosts that are also clients. The listener needs the same
	option. _FENCE\_VIRT\_ALLOW\_LOCAL=1_ in the environment has the same effect on both, and *fence-virtctl import* sets it.
	For 127.0.0.1 and ::1, also reset _IPAddressDeny=_ in _fence-virt-callback.service_.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fenced-listen*(8)
