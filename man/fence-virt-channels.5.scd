fence-virt-channels(5)

# NAME

fence-virt-channels, channels.conf - fencing without a network, over serial ports and virtio channels

# SYNOPSIS

fence-virt-listen@serial.socket++
_/etc/fence-virt/channels.conf_

# DESCRIPTION

A guest can send fence requests over a _channel_, that is, a serial port or a virtio channel, without a network or key. The
host identifies the requesting domain by the QEMU process at the other end, and applies *fence-virt-groups*(5).

*fence-virtctl add* enables the socket and gives each domain a channel of the first form below, see *fence-virtctl*(8). It leaves
a working channel of any other form alone.

To set up a channel manually, save its XML as _channel.xml_, and run:

```
systemctl enable --now fence-virt-listen@serial.socket
virsh attach-device web1 channel.xml --persistent
```

libvirt cannot hot-plug a virtio-serial controller. If the domain runs without one, use _--config_ instead of _--persistent_, then
shut the domain down and start it.

Test it in the guest with *fence_virt -o list*.

The examples show virtio channels. For a serial port, replace _<channel>_ with _<serial>_ and omit _<target>_. On a serial
port, the agent detects a missing host only by timeout.

[[ *Form*
:[ *Use for*
:[ *Requires*
|  shared socket
:  new installations
:  nothing else
|  per-domain socket
:  a separate listener for each domain
:  the hook
|  QEMU listens
:  domains set up for fence_virtd
:  the hook

*fence-virt-hook*(8) is installed with fence-virt; libvirtd detects it at startup.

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

*relabel='no'* is required. Otherwise libvirt gives the socket to root when the first domain stops, and the other domains
cannot reconnect.

*<reconnect>* is also required. It lets a domain start while the listener is down, and reconnect when it returns.

## Per-domain socket

```
<channel type='unix'>
  <source mode='connect' path='/run/fence-virt/vm/6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11.sock'>
    <reconnect enabled='yes' timeout='1'/>
  </source>
  <target type='virtio' name='org.fencevirt.0'/>
</channel>
```

Name the socket after the domain's UUID, in lower case, as printed by *virsh domuuid web1*. The hook starts and stops
_fence-virt-vm@UUID.socket_ with the domain. Therefore attach this form with _--config_ instead of _--persistent_, then shut
the domain down and start it.

The hook does this only while fence-virt-listen@serial.socket is active. Otherwise libvirt refuses to start the domain,
unless the XML has *relabel='no'* as above.

## QEMU listens

```
<channel type='unix'>
  <source mode='bind'/>
  <target type='virtio' name='org.fencevirt.0'/>
</channel>
```

Once the domain has started, _fence-virt-dial@.service_ connects to every virtio channel of this name, wherever its socket
is. If no path is given, libvirt chooses one.

For serial ports and channels with a different name, *channels.conf* must list the socket's directory. For domains set up for
fence_virtd, this is _path_ in _fence_virt.conf_:

```
<serial type='unix'>
  <source mode='bind' path='/var/run/cluster/fence/web1.sock'/>
</serial>
```

fence-virt connects to every socket in such a directory, so use it for fence channels only. The sockets must be writable by
QEMU's group (libvirt-qemu, kvm or qemu, depending on the distribution), which is libvirt's default.

*Never let QEMU listen below* _/run/fence-virt_: libvirt removes what is there. Such channels are not served.

## vsock

```
<vsock model='virtio'>
  <cid auto='yes'/>
</vsock>
```

The guest connects to fence-virt-listen@vsock.socket at CID 2, and is identified by the CID that libvirt assigned to it. If
the guest has a key, it also signs the request. The host needs the kernel module _vhost\_vsock_.

The guest uses port 1229 with a key, and port 929 without; the socket unit listens on both. Only root can bind port 929, so
no other user can forge replies while the unit is stopped.

# REQUESTER IDENTIFICATION

A request is attributed to a domain if it arrives through one of these sockets of its QEMU process:

- a virtio channel named _org.fencevirt.0_
- a serial port or channel connected to a socket below _/run/fence-virt_
- a serial port or channel whose socket is in a directory listed in *channels.conf*

Requests through other sockets, such as a console or the guest agent, are rejected, and the reason is logged.

If you move the shared socket out of _/run/fence-virt_ (_ListenStream=_ in fence-virt-listen@serial.socket), add its new
directory to *channels.conf*. This is not needed for channels named _org.fencevirt.0_.

# APPARMOR AND SELINUX

libvirt's AppArmor driver allows QEMU to use every UNIX socket in the domain XML, in all forms. With a path below _/etc_,
_/usr_ or _/lib_, the domain fails to start.

With SELinux, every form needs the policy module, see *fence-virt-selinux*(7). Use the shared socket, with a second label in
_<source>_; otherwise libvirt gives the socket the categories of one domain, and the others cannot connect:

```
<seclabel model='selinux' relabel='no'/>
```

libvirt refuses this line on a host without its SELinux driver, and in a domain that it does not relabel. *fence-virtctl add*
writes it where it is needed.

# CONFIGURATION

_/etc/fence-virt/channels.conf_ is optional, and uses the syntax of unit files, see *systemd.syntax*(7). It must be readable
by the user fence-virt (mode 0644). An invalid file is treated as empty; _journalctl -t fence-virt-hook_ shows the error.

The hook reads the file on every invocation, and the executor for every channel request. To apply a change to running
domains, run:

```
systemctl start fence-virt-arm.service
```

## [Channels]

*BindDirectory=*
	The absolute path of a directory with sockets that QEMU listens on. Subdirectories are not searched. _/var/run_ is
	equivalent to _/run_. May be specified up to 64 times; an empty value resets the list. Default: none.

# EXAMPLE

```
[Channels]
BindDirectory=/run/cluster/fence
```

# SEE ALSO

*fence-virt*(7), *fence-virt-hook*(8), *fence-virt-groups*(5), *fenced-listen*(8)
