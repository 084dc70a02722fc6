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

Before a callback to a guest whose MAC address is unknown, fenced-callback may connect to port 0, so that the kernel learns that address.

# SEVERAL HOSTS ON ONE ADDRESS

An agent sends its request every two seconds, and takes the first host that calls back. With _LocalGuestsOnly=yes_, only the guest's own host
calls back. With _no_, the hosts answer in this order, so that the agent takes a host that can help:

. The host that can serve the request best. Of independent hosts, that is the one that runs the target. Of connected hosts, it is the one that runs the requester.
. Every other host that could report success.
. A host that would have to wait, for example for a peer that is lost.
. A host that would refuse, or that is in maintenance.

Each step takes one datagram, so do not set the agent's timeout below eight seconds. A host that has answered late says why in the journal of
_fence-virt-exec.service_.

Independent hosts do not know of each other's guests, which has these consequences:

- *A shut-off copy of a guest can be confirmed off while the guest runs on an independent host.* The host that runs the guest normally answers first, but it
  can be slow or miss a datagram. The host with the copy even answers at once if it has _OnlyHost=yes_, and may do so for ten seconds after the copy has stopped.
  Undefine such copies, or connect the hosts.
- During a migration, the source answers first. If the migration ends before the kill, that request fails, and the next one goes to the destination.
- _list_ shows only the domains of the host that answers.

A late callback could reach the guest's next agent; see LATE CALLBACKS in *fence-virt-security*(7). So a host ignores a v1 datagram that has
waited too long, and answers the next one. Where several hosts may answer, the host that the agent has taken also delays its reply until 0.12 seconds after the datagram.

# OPTIONS

*--allow-local*
	Also connect to this host's own addresses, for tests and for hosts that are also clients. The listener needs the same
	option. _FENCE\_VIRT\_ALLOW\_LOCAL=1_ in the environment has the same effect on both, and *fence-virtctl import* sets it.
	For 127.0.0.1 and ::1, also reset _IPAddressDeny=_ in _fence-virt-callback.service_.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fenced-listen*(8)
