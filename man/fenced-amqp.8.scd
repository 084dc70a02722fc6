fenced-amqp(8)

# NAME

fenced-amqp - carry letters to the other hosts of a site, through a broker

# SYNOPSIS

fence-virt-amqp.socket++
_/usr/lib/fence-virt/fenced-amqp_

# DESCRIPTION

Guests can fence guests that run on other hosts, see _Backend=_ in *fence-virt.conf*(5). The executors of all
hosts, *fenced-exec*(8), then ask each other where a guest runs, and send the order to the host that has it. If the hosts are
nodes of a corosync cluster, *fenced-cluster*(8) carries these letters. If they are not, but there is a broker that speaks AMQP 0-9-1, such as
RabbitMQ, fenced-amqp carries them.

Each letter has a seal that only hosts with the same _/etc/fence-virt/keys/amqp.key_ and the same _Hosts=_ can make. fenced-amqp
cannot read that key. An attacker who controls the broker, or fenced-amqp, can drop and delay letters. Then orders fail. He cannot
give orders, and he cannot make anybody believe that a guest is off.

# SETTING IT UP

Here the broker runs on _mq.example.com_, and the hosts are called _kvm1_, _kvm2_ and _kvm3_. Work as root.

*1. On the broker's host*, install RabbitMQ, and give it a certificate:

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

*2. Still there*, make a place and a user for fence-virt. Choose a password of your own:

```
rabbitmqctl add_vhost fence-virt
rabbitmqctl add_user fence-virt PASSWORD
rabbitmqctl set_permissions -p fence-virt fence-virt '^fence-virt' '^fence-virt' '^fence-virt'
```

*3. On kvm1*, copy _certificate.pem_ to _/etc/fence-virt/amqp-ca.pem_. Then say where the broker is, and name every host on which guests may
run, as _hostname_ prints it there:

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

*4. Still on kvm1*, copy these files to each of the other hosts:

```
tar -C /etc/fence-virt -c amqp.conf amqp-ca.pem fence-virt.conf.d/hosts.conf keys/amqp.key |
        ssh kvm2 tar -C /etc/fence-virt -x
```

*5. On every host*, write the same groups, see *fence-virt-groups*(5), and type:

```
systemctl enable --now fence-virt-amqp.socket
```

*fence-virtctl*(8) says _Ready_ when all hosts hear each other. Else it says which host does not answer, and
_journalctl -u fence-virt-amqp_ says more. If the executor's log speaks of a node that is not in _Hosts=_, look for that number in the log of
fence-virt-amqp on each host: the name of that host is missing in _Hosts=_, or is written in another way.

# SETTINGS

These are in the section _[Amqp]_ of _/etc/fence-virt/amqp.conf_. After a change, type _systemctl restart fence-virt-amqp_ and
_systemctl reload fence-virt-exec_.

_Url=_
	The address of the broker: _amqps://HOST_, perhaps with _:PORT_ (default: 5671) and _/VHOST_. Use the name that is in the broker's
	certificate. The connection always uses TLS.

_User=_, _Password=_
	As whom fenced-amqp logs in. With a certificate, you need neither, see below.

_CaFile=_
	A file with the certificate authority that signed the broker's certificate. It must be readable for everybody. Default: the authorities that
	the system trusts.

_Name=_
	The name of this host in _Hosts=_. Default: its hostname.

# WHEN A HOST DOES NOT ANSWER

A guest that runs on no host is off when every host has said so or is down. A host that shuts down cleanly tells the others. If one dies, the
broker cannot know whether its guests are still running, so fencing them fails. Make sure that the host has no power, then type on one host:

```
fence-virtctl host kvm3 off
```

See *fence-virtctl*(8). If this must work unattended, use corosync and Pacemaker for the hosts; see *fenced-cluster*(8).

After a boot, a host holds back its fenceable guests until it has reached the others through the broker; see *fenced-gate*(8). So do not run
the broker in a fenceable guest.

To remove a host, shut it down, remove it from _Hosts=_ on every host, and type _systemctl reload fence-virt-exec_ there. Until all hosts have the
same list, the log says that messages failed authentication, and only guests on the same host can be fenced.

# WHEN THE BROKER DOES NOT ANSWER

Guests are fenced as before by guests on the same host. Other requests fail, and their record in the journal says what is wrong with the broker.
fenced-amqp connects again by itself, some seconds after the broker is back.

# A CERTIFICATE INSTEAD OF A PASSWORD

Here _hosts-ca.pem_ is the certificate authority that signs the certificates of your hosts, and the certificate of kvm3 has the common name _kvm3_.
On the broker's host, type:

```
rabbitmq-plugins enable rabbitmq_auth_mechanism_ssl
cat >> /etc/rabbitmq/rabbitmq.conf <<END
ssl_options.cacertfile = /etc/rabbitmq/hosts-ca.pem
ssl_options.verify = verify_peer
auth_mechanisms.1 = PLAIN
auth_mechanisms.2 = EXTERNAL
ssl_cert_login_from = common_name
END
systemctl restart rabbitmq-server
rabbitmqctl add_user kvm3 unused
rabbitmqctl clear_password kvm3
rabbitmqctl set_permissions -p fence-virt kvm3 '^fence-virt' '^fence-virt' '^fence-virt'
```

On kvm3, remove _User=_ and _Password=_ from _amqp.conf_, and write the certificate and its key into a file that nobody else can read:

```
install -m 0600 /dev/null /etc/fence-virt/amqp.pem
cat kvm3.crt kvm3.key > /etc/fence-virt/amqp.pem
systemctl restart fence-virt-amqp
```

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-exec*(8), *fenced-cluster*(8), *fence-virt-keygen*(8)
