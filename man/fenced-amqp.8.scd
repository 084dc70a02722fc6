fenced-amqp(8)

# NAME

fenced-amqp - AMQP transport between hosts

# SYNOPSIS

fence-virt-amqp.socket++
_/usr/lib/fence-virt/fenced-amqp_

# DESCRIPTION

To fence a guest on another host, the executors (*fenced-exec*(8)) query each other for its location, and forward the request
to that host; see _Backend=_ in *fence-virt.conf*(5). fenced-amqp relays these messages through an AMQP 0-9-1 broker, such as
RabbitMQ. For hosts in a corosync cluster, use *fenced-cluster*(8) instead.

Each message carries a MAC that depends on _/etc/fence-virt/keys/amqp.key_ and _Hosts=_. fenced-amqp cannot read the key. An
attacker who controls the broker or fenced-amqp can drop or delay messages, so that fencing fails, but cannot forge requests
or have a guest reported as off.

# SETUP

In this example, the broker runs on _mq.example.com_, and the hosts are _kvm1_, _kvm2_ and _kvm3_. Run all commands as root.

*1. On the broker host*, install RabbitMQ and create a certificate:

```
apt install rabbitmq-server
openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=mq.example.com \\
        -addext subjectAltName=DNS:mq.example.com \\
        -keyout /etc/rabbitmq/key.pem -out /etc/rabbitmq/certificate.pem
chown rabbitmq /etc/rabbitmq/key.pem
cat >> /etc/rabbitmq/rabbitmq.conf <<END
listeners.tcp = none
listeners.ssl.default = 5671
ssl_options.certfile = /etc/rabbitmq/certificate.pem
ssl_options.keyfile = /etc/rabbitmq/key.pem
END
systemctl restart rabbitmq-server
```

*2. On the broker host*, create a virtual host and a user, with a password of your choice:

```
rabbitmqctl add_vhost fence-virt
rabbitmqctl add_user fence-virt PASSWORD
rabbitmqctl set_permissions -p fence-virt fence-virt '^fence-virt' '^fence-virt' '^fence-virt'
```

*3. On kvm1*, copy _certificate.pem_ to _/etc/fence-virt/amqp-ca.pem_. Then configure the broker, and list every host that
may run guests, as _hostname_ prints it there:

```
install -m 0600 /dev/null /etc/fence-virt/amqp.conf
cat > /etc/fence-virt/amqp.conf <<END
[Amqp]
Url=amqps://mq.example.com/fence-virt
User=fence-virt
Password=PASSWORD
CaFile=/etc/fence-virt/amqp-ca.pem
END
cat > /etc/fence-virt/fence-virt.conf.d/hosts.conf <<END
[Amqp]
Hosts=kvm1 kvm2 kvm3
END
fence-virt-keygen --fx2 /etc/fence-virt/keys/amqp.key
```

*4. On kvm1*, copy these files to each of the other hosts:

```
tar -C /etc/fence-virt -c amqp.conf amqp-ca.pem fence-virt.conf.d/hosts.conf keys/amqp.key |
        ssh kvm2 tar -C /etc/fence-virt -x
```

*5. On every host*, configure the same groups, see *fence-virt-groups*(5), and run:

```
systemctl enable --now fence-virt-amqp.socket
```

*fence-virtctl*(8) shows _Ready_ once all hosts are connected, and otherwise names the unresponsive host; see _journalctl -u
fence-virt-amqp_ for details. If the executor logs a node that is not in _Hosts=_, search each host's fence-virt-amqp log for
that node number: the host's name is missing from _Hosts=_, or spelled differently.

# SETTINGS

These belong in the _[Amqp]_ section of _/etc/fence-virt/amqp.conf_. After a change, run _systemctl restart fence-virt-amqp_
and _systemctl reload fence-virt-exec_.

_Url=_
	The broker's address: _amqps://HOST_, optionally with _:PORT_ (default: 5671) and _/VHOST_. The name must match the
	broker's certificate. TLS is always used.

_User=_, _Password=_
	The login credentials. Not needed with a client certificate, see below.

_CaFile=_
	A world-readable file with the CA that signed the broker's certificate. Default: the system trust store.

_Name=_
	This host's name in _Hosts=_. Default: the hostname.

# HOST FAILURE

A guest that is not running is confirmed off once every host has reported so or is down. A host that shuts down cleanly
notifies the others. If a host fails, its guests may still be running, so fencing them fails. Make sure that the host is
powered off, then run on one host:

```
fence-virtctl host kvm3 off
```

See *fence-virtctl*(8). For unattended recovery, run corosync and Pacemaker on the hosts; see *fenced-cluster*(8).

After booting, a host does not start fenceable guests until it has reached the others through the broker; see
*fenced-gate*(8). Therefore do not run the broker in a fenceable guest.

To remove a host, shut it down, remove it from _Hosts=_ on every host, and run _systemctl reload fence-virt-exec_ there.
Until the lists match, messages fail authentication, and only guests on the same host can be fenced.

# BROKER FAILURE

Fencing within a host is unaffected. Other requests fail, and their audit records describe the broker error. fenced-amqp
reconnects automatically within seconds of the broker's return.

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

*fence-virt*(7), *fence-virt.conf*(5), *fenced-exec*(8), *fenced-cluster*(8), *fence-virt-keygen*(8)
