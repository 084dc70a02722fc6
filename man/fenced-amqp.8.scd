fenced-amqp(8)

# NAME

fenced-amqp - relay messages between hosts through an AMQP broker

# SYNOPSIS

fence-virt-amqp.socket++
_/etc/fence-virt/amqp.conf_

# DESCRIPTION

With _Backend=amqp_, fenced-amqp relays the executors' messages through an AMQP 0-9-1 broker, such as RabbitMQ. For hosts in
a corosync cluster, use *fenced-cluster*(8) instead. For the set-up, see
_/usr/share/doc/fence-virt-host/docs/several-hosts.md_.

Messages are authenticated with _/etc/fence-virt/keys/amqp.key_ and with _Hosts=_ of *fence-virt.conf*(5), so both must be
identical on all hosts. If the executor logs a node that is not in _Hosts=_, search each host's _journalctl -u
fence-virt-amqp_ for that number: the host's name is missing from the list, or spelled differently.

While the broker is down, only guests on the same host can be fenced; fenced-amqp reconnects within seconds of its return.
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

In this example, _hosts-ca.pem_ is the CA that signs the host certificates, and kvm3's certificate has the common name
_kvm3_. On the broker host, run:

```
rabbitmq-plugins enable rabbitmq_auth_mechanism_ssl
cat >> /etc/rabbitmq/rabbitmq.conf <<END
ssl_options.cacertfile = /etc/rabbitmq/hosts-ca.pem
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = false
auth_mechanisms.1 = PLAIN
auth_mechanisms.2 = EXTERNAL
ssl_cert_login_from = common_name
END
systemctl restart rabbitmq-server
rabbitmqctl add_user kvm3 unused
rabbitmqctl clear_password kvm3
rabbitmqctl set_permissions -p fence-virt kvm3 '^fence-virt' '^fence-virt' '^fence-virt'
```

_fail_if_no_peer_cert = false_ lets the other hosts keep their passwords. Without that line, a broker on Erlang 26 or later,
such as RabbitMQ 4, rejects every host that has no certificate. Set it to _true_ once all hosts have one.

On kvm3, remove _User=_ and _Password=_ from _amqp.conf_, and store the certificate and its key in a file readable only by
root:

```
install -m 0600 /dev/null /etc/fence-virt/amqp.pem
cat kvm3.crt kvm3.key > /etc/fence-virt/amqp.pem
systemctl restart fence-virt-amqp
```

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-cluster*(8), *fenced-power*(8)
