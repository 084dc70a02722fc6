fenced-listen(8)

# NAME

fenced-listen - receive fence requests from guests

# SYNOPSIS

fence-virt-listen@tcp.socket++
fence-virt-listen@multicast.socket++
fence-virt-listen@serial.socket++
fence-virt-listen@vsock.socket++
_/usr/lib/fence-virt/fenced-listen_ --transport=_NAME_ [OPTIONS...]

# DESCRIPTION

A listener receives requests from guests and passes them to the executor, *fenced-exec*(8). Enable one socket unit per
transport:

```
systemctl enable --now fence-virt-listen@tcp.socket
```

Listeners have no configuration file; their addresses are set in the socket units. For example, to listen on a single
address:

```
systemctl edit fence-virt-listen@tcp.socket
    [Socket]
    ListenStream=
    ListenStream=192.168.122.1:1229
```

An empty _ListenDatagram=_ in fence-virt-listen@multicast.socket also resets its two _ListenNetlink=_ lines, which must then
be repeated.

# TRANSPORTS

*tcp*
	Port 1229 on all IPv4 and IPv6 addresses. The service exits when idle, and is started again by the next connection.

*multicast*
	Groups 225.0.0.12 and ff05::3:1, port 1229. The datagram specifies the TCP port for the callback. The host connects
	only to the datagram's source address, and never to itself. Guests must have port 1229/tcp open.

	The service keeps running in order to join the groups on new interfaces, such as bridges started by libvirt. It
	monitors interfaces through two rtnetlink sockets passed by systemd. Once the executor has verified a request,
	*fenced-callback*(8) connects to the guest.

*serial*
	Serial ports and virtio channels, see *fence-virt-channels*(5). QEMU connects to _/run/fence-virt/serial.sock_ or a
	per-domain socket, or listens itself (*--connect*=). No key is used: the peer process identifies the requester. The
	service exits once no channel has been connected for the idle timeout. QEMU stays connected while it is running.

*vsock*
	Ports 1229 and 929, otherwise like tcp. Unsigned packets are accepted too; the CID alone then identifies the
	requester, subject to the policy. Only guests (CID 3 and above) may connect.

	Guests without a key use port 929, see *fence-virt-channels*(5), so keep it when changing the unit. Both ports accept
	the same requests.

# OPTIONS

*--transport*=_NAME_
	_tcp_, _multicast_, _serial_ or _vsock_.

*--connect*=_PATH_
	serial: instead of listening, connect to a socket that QEMU listens on (_mode='bind'_). Needs no socket unit.

	If the connection fails or is closed, the listener retries, backing off from 0.1 to 2 seconds. It exits when the
	socket is removed. If the executor refuses a request, the listener closes the connection, since another process may
	now own the socket.

*--interface*=_PATTERN_
	multicast: join only on interfaces matching this shell pattern. May be repeated. Default: every multicast-capable
	interface that is up, except loopback. Bridge and bond ports are never joined, since their traffic arrives on the
	master interface. _BindToDevice=_ in the socket unit also works, and is enforced by the kernel.

*--allow-local*
	For tests, and for hosts that are also clients.

	multicast: accept requests from this host's own addresses, and join on the loopback interface. *fenced-callback*(8)
	needs the same option.

	vsock: accept requests from CIDs 0 to 2, for tests with _vsock\_loopback_. The executor still requires a running
	domain with that CID.

*--idle*=_SECONDS_
	tcp, serial, vsock: exit after this long without a connection. 0 disables the timeout. Default: 30.

Set options with *systemctl edit fence-virt-listen@multicast.service*:

```
[Service]
ExecStart=
ExecStart=/usr/lib/fence-virt/fenced-listen --transport=multicast --interface=virbr*
```

# CHANNELS

A channel is an unframed byte stream, and data may be read long after it was written. These rules therefore apply:

- A request is recognized by its first four bytes, regardless of preceding data, and must be complete within 1 second.
- One request is served at a time. A retransmission (same action, target and sequence number) is ignored while the original
  is being served, and until 1 second after its reply was read.
- Any other request supersedes the previous one, which is cancelled unless its operation has started. Only the last request
  gets a reply, since replies do not identify their request. All _null_ requests get one, since these replies are identical.
- An agent that gives up sends a _null_ request, which only supersedes its pending request.
- After an unanswered request, the next is served no sooner than 0.1 seconds later.
- No input is read while a reply is unread. After 10 seconds, the listener closes the channel, and QEMU reconnects.
- A refused request gets no reply, and the channel stays open.

# LIMITS

A listener handles 512 concurrent sessions, and 128 per address without a complete packet. At a limit, it evicts the oldest
session that has sent nothing, then the oldest that has stalled, then the oldest that is not reading its list. Idle
connections thus cannot lock out other clients.

The packet must arrive within 3 seconds, and the guest's final message within 10; partial input does not extend these
timeouts. A reply must be read within 10 seconds.

At most 512 channels are served, 8 per process; further ones are closed immediately. Invalid data is discarded, and audited
once per channel in 10 seconds.

A guest must accept a callback within 3 seconds; otherwise callbacks to it are suspended for 2 seconds.

# SANDBOX

A listener has no keys, cannot compute MACs, and does not link libvirt. It runs as the user of its transport (such as
fence-virt-tcp; fence-virt-listen for per-domain sockets), in the group fence-virt-listen.

The sockets passed by systemd belong to the host's network namespace. Before reading any guest input, the listener therefore
installs a *seccomp*(2) filter that restricts *connect*(2) to addresses of 11 bytes, the size of the executor's address;
network addresses are longer. Datagram sockets are shut down for sending. There are two exceptions:

- A single-channel listener (*--connect*=) keeps *connect*(2), since it has no such socket.
- On architectures with *socketcall*(2) (i386, s390x, ppc64le), a compromised listener can bypass both this filter and
  _RestrictAddressFamilies=_.

# SEE ALSO

*fence-virt*(7), *fenced-callback*(8), *fenced-exec*(8), *systemd.socket*(5)
