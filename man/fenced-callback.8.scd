fenced-callback(8)

# NAME

fenced-callback - connect back to guests for the multicast listener

# SYNOPSIS

fence-virt-callback.socket++
_/usr/lib/fence-virt/fenced-callback_ [--allow-local]

# DESCRIPTION

A guest that sends a multicast request expects a TCP connection from the host, but *fenced-listen*(8) has no network access.
After verifying the request, the executor has fenced-callback connect to the guest and pass the socket to the listener.
fenced-callback never reads from it, and exits after 30 idle seconds.

It connects only to unicast addresses of other machines, and to ports from 1024 on. Callbacks are limited to a burst of 512,
and then 1000 per second. Each refusal is logged.

# OPTIONS

*--allow-local*
	Also connect to this host's own addresses, for tests and for hosts that are also clients. The listener needs the same
	option. _FENCE\_VIRT\_ALLOW\_LOCAL=1_ in the environment has the same effect on both, and *fence-virtctl import* sets it.
	For 127.0.0.1 and ::1, also reset _IPAddressDeny=_ in _fence-virt-callback.service_.

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fenced-listen*(8)
