fenced-callback(8)

# NAME

fenced-callback - connect back to guests for the multicast listener

# SYNOPSIS

fence-virt-callback.socket++
_/usr/lib/fence-virt/fenced-callback_ [--allow-local]

# DESCRIPTION

A guest that sends a multicast request expects a TCP connection from the host, but *fenced-listen*(8) has no network access.
After verifying the request, *fenced-exec*(8) has fenced-callback connect to the guest and pass the socket to the listener.
fenced-callback never reads from it.

Callbacks therefore go only to guests that signed a request and may use multicast: by default, local guests, see
_LocalGuestsOnly=_ in *fence-virt.conf*(5).

fence-virt-listen@multicast.service starts the socket _/run/fence-virt/callback.sock_ automatically. Only the user fence-virt
may connect. The service is socket-activated, runs as the user fence-virt-callback, and exits after 30 idle seconds.

These restrictions apply to every client:

- Only unicast addresses of other machines are allowed: no multicast, broadcast, loopback or local addresses.
- Ports below 1024 are refused.
- Callbacks are limited to a burst of 512, the listener's session limit, and then 1000 per second.

Each refused callback is logged as a warning, since the listener should already have refused the request.

# OPTIONS

*--allow-local*
	Also connect to this host's own addresses, for tests and for hosts that are also clients. The listener needs the same
	option. For 127.0.0.1 and ::1, also reset _IPAddressDeny=_:

```
systemctl edit fence-virt-callback.service
    [Service]
    ExecStart=
    ExecStart=/usr/lib/fence-virt/fenced-callback --allow-local
    IPAddressDeny=
```

# SEE ALSO

*fence-virt*(7), *fenced-exec*(8), *fenced-listen*(8)
