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
does that. With _no_, a host that could give a worse answer than another ignores the first datagram, or the first two:

[[ *answers the*
:[ *independent hosts*
:[ *connected hosts*
|  first
:  the host that runs the target; for _list_ and _monitor_, all
:  the host that runs the requester
|  second
:  a host where the target is shut off
:  the host that runs the target; if none does, the one with the lowest node ID
|  third
:  all
:  all

So the agent's timeout must allow for three datagrams: six seconds with the default interval. In FX2, a host waits one or two seconds instead.

A target that is shut off may run on a host that is not connected, so its request normally waits for the second datagram. There are two exceptions,
unless the member is under _AllowAbsent=_:

- the host has _OnlyHost=yes_;
- the target has stopped there within the last ten seconds, and nothing suggests that an independent host shares the address.
  If you start a copy of it on such a host within that time, a fence can succeed while the copy boots.

A connected host that has had to answer a requester from outside the cluster answers its first datagram for the next ten minutes.

A late callback could reach the guest's next agent; see LATE CALLBACKS in *fence-virt-security*(7). So a host ignores a v1 datagram that has
waited for more than 0.1 seconds, or 1.8 seconds if no other host should answer it. Each time that the host was too slow for a request, it allows
four times as long for the next datagram, up to 6.4 seconds.

# OPTIONS

*--allow-local*
	Also connect to this host's own addresses, for tests and for hosts that are also clients. The listener needs the same
	option. _FENCE\_VIRT\_ALLOW\_LOCAL=1_ in the environment has the same effect on both, and *fence-virtctl import* sets it.
	For 127.0.0.1 and ::1, also reset _IPAddressDeny=_ in _fence-virt-callback.service_.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fenced-listen*(8)
