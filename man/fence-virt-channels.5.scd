fence-virt-channels(5)

# NAME

fence-virt-channels, channels.conf - fencing without a network, over serial ports and virtio channels

# SYNOPSIS

fence-virt-listen@serial.socket++
_/etc/fence-virt/channels.conf_

# DESCRIPTION

Over a _channel_, that is, a virtio channel or a serial port, a guest needs neither network nor key: the host identifies
the domain by the QEMU process at the other end.

*fence-virtctl add* enables the socket unit and gives each domain a channel of the first form below, unless it has a working
one. The other two forms need *fence-virt-hook*(8). Add them with *virsh attach-device --config*, then shut the domain down
and start it. Test a channel in the guest with *fence_virt -o list*.

The examples show virtio channels. For a serial port, replace _<channel>_ with _<serial>_ and omit _<target>_. The agent then
detects a missing host only by timeout.

## Shared socket

```
<channel type='unix'>
  <source mode='connect' path='/run/fence-virt/serial.sock'>
    <reconnect enabled='yes' timeout='1'/>
    <seclabel model='dac' relabel='no'/>
  </source>
  <target type='virtio' name='org.fencevirt.0'/>
</channel>
```

Without _relabel='no'_, libvirt gives the socket to root when the first domain stops, and the others cannot reconnect.
_<reconnect>_ is required too: it lets a domain start while the listener is down, and reconnect when it returns.
libvirt 9.0 ignores it in a hot-plug, until the domain's next start. So after each start of the listener or its socket,
_fence-virt-reattach.service_ unplugs a channel that stays disconnected for three seconds, and plugs it in again. It tries again
every 15 seconds while the listener cannot start, QEMU is stalled, or libvirt is stopped or busy with the domain.
*fence-virtctl add* makes the same repair. A request of *fence_virt*(8) that is in progress waits for the new port. One that
begins while the port is unplugged fails, and Pacemaker repeats it.

Such a channel does not activate the listener. If you have stopped the listener or _fence-virt-exec.socket_, start
_fence-virt-listen@serial.service_ again.

## Per-domain socket

This gives the domain a listener of its own. Use the same XML with the path _/run/fence-virt/vm/UUID.sock_, with the
domain's UUID in lower case. The socket exists only while _fence-virt-listen@serial.socket_ is active. _<seclabel>_ is
optional, but without it libvirt refuses to start the domain at other times.

## QEMU listens

```
<channel type='unix'>
  <source mode='bind'/>
  <target type='virtio' name='org.fencevirt.0'/>
</channel>
```

Once the domain has started, a listener connects to the socket of every channel of this name. For serial ports and channels
of another name, such as those set up for fence_virtd, list the socket's directory in _BindDirectory=_:

```
<serial type='unix'>
  <source mode='bind' path='/run/cluster/fence/web1.sock'/>
</serial>
```

The sockets must be writable by QEMU's group, which is libvirt's default.

*Never let QEMU listen below* _/run/fence-virt_: libvirt removes what is there. Such channels are not served.

## vsock

vsock is a separate transport, see *fenced-listen*(8). The host needs the kernel module _vhost\_vsock_, and the domain:

```
<vsock model='virtio'><cid auto='yes'/></vsock>
```

# REQUESTER IDENTIFICATION

A request is attributed to a domain only if it arrives through a virtio channel named _org.fencevirt.0_, or through a
serial port or channel whose socket is below _/run/fence-virt_ or in a _BindDirectory=_. This excludes the console and the
guest agent. If you move the shared socket, list its new directory.

# QEMU WITH ITS OWN USER

The shared and per-domain sockets are open to QEMU's default group. If _qemu.conf_ or a DAC label gives a domain another user
and group, _fence-virt-arm.service_ admits that user by an ACL entry while the domain runs. This needs the hook and ACLs on
_/run_, and replaces user entries that were set manually. It does not cover _<seclabel type='none'/>_, nor a socket that QEMU
listens on.

# APPARMOR AND SELINUX

libvirt's AppArmor driver allows every form, but fails to start a domain whose socket is below _/etc_, _/usr_ or _/lib_.

SELinux needs the policy module, see *fence-virt-selinux*(7). The shared socket also needs a second label in _<source>_, or
libvirt gives it the categories of one domain:

```
<seclabel model='selinux' relabel='no'/>
```

libvirt refuses this line without its SELinux driver, and in a domain that it does not relabel. *fence-virtctl add* writes it
where it is needed.

# CHANNELS.CONF

This optional file must be readable by the user fence-virt. If it is invalid, its last valid copy stays in force; without
such a copy, it counts as empty. _journalctl -t fence-virt-hook_ shows the error. To apply a change, or to serve a channel that was added to a running domain, run
*systemctl start fence-virt-arm.service*.

```
[Channels]
BindDirectory=/run/cluster/fence
```

*BindDirectory=*
	The absolute path of a directory with sockets that QEMU listens on. fence-virt connects to each, so keep no others
	there. Subdirectories are not searched; _/var/run_ equals _/run_. May be repeated; an empty value resets the list.

# SEE ALSO

*fence-virt*(7), *fence-virt-hook*(8), *fence-virt-groups*(5), *fenced-listen*(8)
