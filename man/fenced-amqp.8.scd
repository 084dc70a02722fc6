fenced-amqp(8)

# NAME

fenced-amqp - relay messages between hosts through an AMQP broker

# SYNOPSIS

fence-virt-amqp.socket++
_/etc/fence-virt/amqp.conf_

# DESCRIPTION

With _Backend=amqp_, fenced-amqp relays the executors' messages through an AMQP 0-9-1 broker, such as RabbitMQ. For hosts in
a corosync cluster, use *fenced-cluster*(8) instead. For the set-up, also with client certificates, see
_/usr/share/doc/fence-virt-host/docs/amqp.md_.

Messages are authenticated with _/etc/fence-virt/keys/amqp.key_ and with _Hosts=_ of *fence-virt.conf*(5), so both must be
identical on all hosts. If the executor logs a node that is not in _Hosts=_, search each host's _journalctl -u
fence-virt-amqp_ for that number: the host's name is missing from the list, or spelled differently.

While the broker is down, only guests on the same host can be fenced; fenced-amqp reconnects within seconds of its return.
systemd restarts a relay that hangs for 90 seconds.
A host that shuts down cleanly notifies the others; a failed one needs a power device or a manual confirmation.

After booting, a host starts no fenceable guest until it has reached the others, see *fenced-gate*(8). Therefore do not run
the broker in such a guest.

# SETTINGS

These belong in the _[Amqp]_ section of _amqp.conf_, which must be readable only by root. After a change, restart
_fence-virt-amqp.service_ and reload _fence-virt-exec.service_.

*Url=*
	The broker's address: _amqps://HOST_, optionally with _:PORT_ (default: 5671) and _/VHOST_. The name must match the
	broker's certificate. TLS is always used.

*User=*, *Password=*
	The login, unless a client certificate is used. The user needs all three permissions on _^fence-virt_.

*CaFile=*
	A world-readable file with the CA that signed the broker's certificate. Default: the system trust store.

*Name=*
	This host's name in _Hosts=_. Default: the hostname.

# CLIENT CERTIFICATES

Without _User=_ and _Password=_, the host logs in with the certificate and the key in _/etc/fence-virt/amqp.pem_, which must be
readable only by root. The broker must offer the mechanism EXTERNAL.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-cluster*(8), *fenced-power*(8)
