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

An agent repeats its request every two seconds, and takes the first callback. With _LocalGuestsOnly=yes_, only the guest's own host
answers. With _no_, each host decides from which copy on it answers:

[[ *copy*
:[ *independent hosts*
:[ *connected hosts*
|  first
:  the host that runs the target; for _list_ and _monitor_, all
:  the host that runs the target, and the one that runs the requester
|  second
:  a host where the target is shut off
:  the host with the lowest node ID
|  third
:  all
:  all

So an agent needs a timeout of at least six seconds. If the target is shut off, a host that is not connected may run it, so the requester's host waits for the second copy, too. A host answers the first
copy for a target that has stopped there within the last 30 seconds, or with _OnlyHost=yes_; but not for a member under _AllowAbsent=_.

A late callback could reach the guest's next agent; see LATE CALLBACKS in *fence-virt-security*(7). So a host ignores a copy that has
waited for more than 0.1 seconds, or 1.8 seconds if no other host should answer it. Each time that it was too slow for a request, it allows four
times as long for the next copy, up to 6.4 seconds. Requests in FX2 have no such limit: a host that would skip one or two copies
waits one or two seconds instead.

# OPTIONS

*--allow-local*
	Also connect to this host's own addresses, for tests and for hosts that are also clients. The listener needs the same
	option. _FENCE\_VIRT\_ALLOW\_LOCAL=1_ in the environment has the same effect on both, and *fence-virtctl import* sets it.
	For 127.0.0.1 and ::1, also reset _IPAddressDeny=_ in _fence-virt-callback.service_.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fenced-listen*(8)
