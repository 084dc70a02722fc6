fence-virt-security(7)

# NAME

fence-virt-security - threat model of fence-virt

# DESCRIPTION

Having a running machine reported as fenced corrupts data, unauthorized fencing causes outages, and blocked fencing
eventually does both. This page lists what each kind of attacker can and cannot do, with default settings unless noted.

_FX2_ is fence-virt's protocol, _v1_ that of fence_virtd. An FX2-only key permits only FX2. With a raw key, fence-virt uses
FX2 and legacy programs use v1. See *fence-virt-keys*(5).

Names in parentheses are the tests that verify a statement, on hosts running systemd: _lab/attack_ is _tests/lab/attack_ in
the source.

# UNAUTHENTICATED CLIENT ON THE GUEST NETWORK

This attacker has no key, can send to the host, and receives multicast traffic.

*Cannot*

- perform any action or query, or learn whether a name exists. The host neither replies nor connects back until it has
  verified that the packet is authentic and new. (_lab/attack_)
- replay a packet. The host remembers the last 65536 packets across restarts and clean reboots. After a power failure, v1
  packets received since the last clean stop can be replayed. (_lab/attack, lab/replay_)
- use the host as a signing oracle. A fence-virt host answers neither a fence-virt host's challenge nor one that could be the
  start of a packet. (_lab/attack_)
- impersonate the host, even to a guest that has lost its key. Without a key, the agent uses only a virtio port, a serial
  line, vsock, or an explicitly configured VM channel. (_lab/keyless, guest/vsock_)

*Can*

- read names, actions and replies: nothing is encrypted.
- delay other clients of the same transport. A listener has 512 connection slots. One address can hold 128 of them, for three
  seconds each, without completing a request; many addresses can hold all. Channels and other transports are unaffected.
- flood the network.
- answer a guest's multicast request. The guest discards the reply, which briefly occupies one of its 16 connection slots.

Refusals are logged with a rate limit, see *fence-virt-journal*(7).

With _LocalGuestsOnly=yes_, the host ignores clients on other networks, on other hosts and behind routers, with or without a
key (_guest/local_). Clients on the same bridge are excluded only if every port is filtered, see *ADDRESS SPOOFING*.

# MAN IN THE MIDDLE

This attacker can read, drop, delay, modify and inject traffic between guest and host.

*With FX2, cannot* forge a reply, replace the request within a session, or use one session for another. Any modification
causes a failure. (_lab/mitm, interop/fx2_)

*With FX2, can*

- block fencing by dropping the request, or conceal it by dropping the reply. A failure therefore never implies that nothing
  was done, and the cluster retries.
- delay a request within the session timeout of ten seconds, so that it is executed after the guest has given up.
- select the host, if several hosts share a key and each has a domain of the requested name. Specifying the target by UUID
  prevents this.
- over multicast, cause a failed callback, which suspends callbacks to that guest for two seconds.

*With v1, can*

- report success to the guest while the target is running.
- withhold an action and have it executed in place of a later *status*.

v1 is used if the key is raw and one side is fence_virtd or a legacy agent. It cannot be fixed: it neither authenticates the
reply nor binds it to the request. While any legacy host or guest has the raw key, the attacker can use that machine to speak
v1 with fence-virt. Adding an FX2-only key does not help until the raw key is deleted on the hosts.

To prevent this, use FX2-only keys; or set _MinimumHash=fx2_ and keep the key off legacy hosts; or use channels, which have
no network path.

# GUEST WITH A KEY

This attacker is root in a guest that has a key or, if the key is in <sysinfo>, can read the domain XML.

*Can*

- perform every action that the policy grants to the key, on all members of its groups.
- impersonate other holders of the key, and impersonate the host to them.
- fence at a low rate. _[Limits]_ in *fence-virt.conf*(5) stops only fence storms (_lab/limits_). Two misused keys can
  exhaust the host's per-minute limit, delaying a third.
- consume a whole transport's CPU share by using many addresses. Over multicast, it can spoof the address of another holder
  of its key and exhaust that holder's rate limit.
- take over another guest's address, and with it the rights of a group that lists this address. Prefer keys or domains as
  sources.

*Cannot*

- act on, list, or learn the names of domains outside its groups. Forbidden and nonexistent domains get the same reply,
  although a slow lookup may show in its timing, see *fence-virt-groups*(5). (_lab/clusters_)
- fence a domain listed in _Never=_. (_lab/explain_)

Holders of one key are distinguished only by address and by _LocalGuestsOnly=_, so give each guest cluster its own key. A
stolen key remains valid, also during key rotation, until it is removed and the executor is reloaded.

# ADDRESS SPOOFING

_LocalGuestsOnly=_ identifies the domain by address, neighbour table and bridge port. A guest cannot choose its port, but can
claim any address.

If any port of the bridge (a domain, a container or the uplink) lacks libvirt's _clean-traffic_ filter, an attacker on that
port *can* impersonate a neighbour that is hung or whose firewall drops packets. The neighbour's own filter does not prevent
this. The attacker needs a key, and gets that key's rights. The audit record names the neighbour, with
_FENCE_SOURCE_FILTER=none_ or _partial_.

The attacker *cannot* obtain the rights of the neighbour's domain. These apply only while every port has the filter with a
fixed address, which makes spoofing impossible. (_guest/local_)

# GUEST ON A CHANNEL

This attacker has a serial port or virtio channel, and no key.

*Cannot* impersonate another domain: the kernel identifies the peer process, and libvirt its domain (_guest/identity_).
Cannot delay other guests: the host limits how much it reads (_guest/flood_).

*Can* do what the policy grants to its domain. A name in the policy refers to the domain that currently has it; use UUIDs if
untrusted users can name domains.

*A guest that has escaped from QEMU* can connect to any channel socket, because all QEMU processes run as one user, but is
still identified by its process. It *can* stall the shared listener by passing a file descriptor that blocks on close. It can
also kill other QEMU processes, unless confined by SELinux or AppArmor.

# COMPROMISED LISTENER

A listener runs as the user of its transport, without network, keys or access to libvirt, and cannot execute programs. It
sees only programs, the executor, systemd and the sockets passed to it (_lab/captive_).

*Can*

- act as a man in the middle on its own transport. With v1, this includes forging replies.
- on channels, withhold a request and submit it after the guest has given up.
- falsify the source address or interface of a datagram. The packet must still be signed, and the callback must reach the
  guest.
- load the executor with two connections, 512 sessions, and messages of up to 4 KiB.
- if it is a per-domain listener, prevent the other per-domain listeners from passing sockets, because they share a user.
- on i386, s390x and ppc64le, use its sockets to reach other machines.
- over multicast, together with a key holder, obtain a connection to port 1024 or above of a neighbour (of any machine with
  _LocalGuestsOnly=no_). If the service there echoes its input, that machine counts as the requester.
- disable its transport's sockets for its successor, by shutting down a listening socket or exhausting multicast memberships.
  The units stay active, but receive no requests. To recover, run:

```
systemctl restart fence-virt.target
```

*Cannot*

- fabricate a request: the executor reads it from the guest's own connection, and datagrams are signed. (_lab/impostor_)
- act for a domain whose channel it does not hold. QEMU's console and guest agent sockets are not channels.
  (_lab/impostor-channel_)
- read keys, interfere with other listeners' sessions, or make the executor use more memory than these limits allow.
  (_lab/impostor_)
- reach libvirt's sockets (_lab/rights_), or another guest's channel, guest agent or console (_lab/impostor-channel_).
- reach other machines through its sockets. It can drop a guest's connection, but not redirect it. (_lab/captive_)
- trigger a callback without a signed request, substitute one guest's response for another's, or make the executor block
  while closing a connection. (_lab/captive_)

# UNPRIVILEGED USER ON THE HOST

*Cannot*

- connect to the executor or channel sockets (mode 0660), or read keys (0600). (_lab/units_)
- find keys, MACs or challenges in the journal. (_lab/impostor_)
- impersonate the host while the vsock listener is stopped. Guests without a key use port 929, which only root can bind;
  guests with a key authenticate the host. (_guest/vsock_)

*Can*

- write journal entries that resemble audit records. Genuine records come from the executor and its workers, fenced-manager,
  fenced-delegate or fenced-power; *fence-virt-journal*(7) shows how to select them by a field that cannot be forged.
- call _Explain_ on the system bus if polkit allows it, and send other messages there. The executor processes them only when
  idle.
- connect over TCP and vsock as an unauthenticated client (CIDs 1 and 2 are refused).
- destroy domains directly, as a member of the group _libvirt_ or with other access to qemu:///system.
- exhaust libvirt's connection slots, locking out even root. After half of _ConnectTimeoutSec=_, *fenced-change*(8) frees
  slots. (_lab/rights_)
- stall libvirtd with a socket that blocks on close. Fencing then fails, and the journal reports libvirt as unresponsive.

# COMPROMISED BROKER

This applies only to the AMQP backend. An attacker who controls the broker or *fenced-amqp*(8) sees which guests are queried
and fenced, and *can* block messages between hosts, so that fencing a guest on another host fails.

The attacker *cannot* fence a guest, have a guest reported as off, or replay a request: each message is authenticated, and
accepted once, before its deadline. Fencing within a host is unaffected. (_lab/broker-attack_, _lab/broker-trouble_)

# COMPROMISED EXECUTOR

This attacker has the keys and the policy, and through *fenced-change*(8) *can* destroy and start every local domain, remove
managed save images and abort migrations. The attacker *cannot* define or modify a domain, write files through libvirt, or
talk to QEMU. (_lab/rights_) Read access to libvirt remains even where its sockets are closed to other users.
(_smoke/libvirt_) The attacker cannot have any process signalled but the QEMU of a domain that libvirt is destroying, or its
wrapper.

The executor has no network access. It parses fixed-size guest packets, D-Bus and netlink messages, and peer messages of up
to 60,000 bytes. Only workers use libvirt and parse its XML. They run as the same user, and could falsely report a domain as
off.

# OUT OF SCOPE

Attacks by root on the host, by libvirtd, or between QEMU processes, and configuration errors such as overly broad groups.
*fence_virt -o list* shows what a guest may list, and Explain in *org.fencevirt1*(5) shows why.

# RECOMMENDATIONS

. Prefer channels, which need neither key nor network.
. Otherwise use one FX2-only key per cluster, and rotate it after a guest was compromised, see *fence-virt-keys*(5).
. If untrusted users can name domains, list members by UUID. Protect critical domains with _Never=_.
. Use multicast only with clean-traffic on every bridge port, and TCP only on an address that only guests can reach.
. Review refusals regularly with *journalctl -t fence-virt -p warning*.

# SEE ALSO

*fence-virt*(7), *fence-virt-keys*(5), *fence-virt-groups*(5), *fence-virt.conf*(5), *fence-virt-journal*(7),
*org.fencevirt1*(5)
