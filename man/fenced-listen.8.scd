fenced-listen(8)

# NAME

fenced-listen - receive fence requests from guests

# SYNOPSIS

fence-virt-listen@_TRANSPORT_.socket++
_/usr/lib/fence-virt/fenced-listen_ --transport=_TRANSPORT_ [OPTIONS...]

# DESCRIPTION

A listener receives requests from guests and passes them to the executor, *fenced-exec*(8). Since it parses untrusted input,
it has no keys, network or access to libvirt, and each transport has its own user. A seccomp filter restricts *connect*(2); for the
processors on which that filter is weaker, see *fence-virt-security*(7).

Enable the socket unit of each transport that guests use. Addresses are set there, for example:

```
systemctl edit fence-virt-listen@tcp.socket
    [Socket]
    ListenStream=
    ListenStream=192.168.122.1:1229
```

# TRANSPORTS

*tcp*
	Port 1229 on all IPv4 and IPv6 addresses.

*multicast*
	Groups 225.0.0.12 and ff05::3:1, port 1229. The service keeps running in order to join the groups on new interfaces. An empty
	_ListenDatagram=_ also resets the unit's two _ListenNetlink=_ lines, which must then be repeated.

	*fenced-callback*(8) connects back to the address in the request, which must be the datagram's source. There is one exception:
	with _br_netfilter_, libvirt's NAT network masquerades multicast. If the source is the host's own address on that link, any
	address on the same link is accepted.

*serial*
	Channels, that is, virtio channels and serial ports; see *fence-virt-channels*(5).

*vsock*
	The CID identifies the requester, and a key is optional. Guests with a key use port 1229. Those without use port 929,
	which only root can bind, so that no other user can forge replies while the unit is stopped. Keep both when changing
	the unit.

# OPTIONS

Set options with, for example, *systemctl edit fence-virt-listen@multicast.service*:

```
[Service]
ExecStart=
ExecStart=/usr/lib/fence-virt/fenced-listen --transport=multicast --interface=virbr*
```

*--connect*=_PATH_
	serial: connect to a socket that QEMU listens on. The listener reconnects within 2 seconds, and exits when the socket
	is removed.

*--interface*=_PATTERN_
	multicast: join only on interfaces matching this shell pattern. May be repeated. Default: every multicast-capable
	interface that is up, except loopback and the ports of bridges and bonds. _BindToDevice=_ in the socket unit also works,
	and is enforced by the kernel. The listener also joins an IPv4 group on the loopback interface, for the trials of *fence-virtctl*(8).

*--allow-local*
	For tests, and for hosts that are also clients. multicast: accept this host's own addresses, and join on the loopback
	interface. vsock: accept CIDs 0 to 2, if a running domain has that CID. _FENCE\_VIRT\_ALLOW\_LOCAL=1_ in the
	environment has the same effect.

*--idle*=_SECONDS_
	tcp, serial, vsock: exit after this long without a connection. 0 disables the timeout. Default: 30.

# CHANNELS

A channel is a byte stream whose replies do not identify their request, so it carries one request at a time. A newer request supersedes the
previous one, which gets no reply, and is cancelled unless its operation has started. fence-virt's own agent polls for a slow result, which leaves the channel
free for others; see *fence_virt*(8).

The distribution's agent cannot cancel a request, so the listener drops one that has waited 30 seconds for the executor. It also drops
a request that may be that old, because it was unread behind the requests of fence-virt's agent. While the listener itself starts, a request can
wait for 30 seconds more; if that start fails, the request is dropped.

A refused request gets no reply. If the guest leaves a reply unread for 10 seconds, the listener drops the requests behind it.
fence-virt's agent discards such a reply later. The distribution's agent could take it for its next one, so for that agent the listener
closes the channel, and QEMU reconnects. Until then, that agent takes a name or UUID that ends in _abba_, in a list that it has abandoned,
for a success. Use fence-virt's agent with such domains.

# LIMITS

A listener handles 512 concurrent sessions, and 128 per address without a complete packet. At a limit, it evicts idle and
stalled sessions, so that these cannot lock out other clients. It serves at most 512 channels, 8 per QEMU process. Invalid
data is discarded, and audited once per channel in 10 seconds.

The packet must arrive within 3 seconds, and the guest's final message within 10. A reply must be read within 10 seconds. A
guest must accept a callback within 3 seconds; otherwise callbacks to it are suspended for 2 seconds.

# SEE ALSO

*fence-virt*(7), *fenced-callback*(8), *fenced-exec*(8), *systemd.socket*(5)
