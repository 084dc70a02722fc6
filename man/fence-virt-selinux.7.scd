fence-virt-selinux(7)

# NAME

fence-virt-selinux - the SELinux policy module of fence-virt

# SYNOPSIS

*/usr/lib/fence-virt/selinux-module* install|remove

# DESCRIPTION

Every host that has SELinux enabled needs the module _fence_virt_, also in permissive mode. The package fence-virt-selinux
loads it; after an installation from source, run *selinux-module install*. Both commands also relabel the files of
fence-virt and restart its running units. Domains keep running.

Without the module, no domain is harmed, but an enforcing policy lets no channel connect, and *fence-virt-hook*(8) counts as
absent.

The module is tested on a single Debian 13 host, without a peer, power device, Pacemaker, engine or broker. Check such a
site with *fence-virtctl test* _GROUP_ *--real*. With the policy of Fedora and RHEL, it is untested, and its domains are
permissive.

# DOMAINS

Each is named _fence_virt_NAME_t_. Units that run a shell, systemctl, Pacemaker's tools or fence-virtctl use the policy's
general domain for services.

[[ *NAME*
:< *May*
|  listener
:  talk to guests and to the executor
|  executor
:  read the keys and settings, and connect to the helpers
|  worker
:  connect to libvirt, read the state of processes, and look up any path
|  change
:  connect to libvirt, and kill QEMU; also for fenced-restore-limit
|  cluster
:  connect to corosync; also for fenced-outage
|  callback, amqp, manager
:  connect to any TCP port
|  delegate, power
:  the same, and execute any program; also for their fence agents
|  hook
:  write its markers, and start and stop the units of fence-virt
|  gate
:  connect to libvirt, and rename managed save images
|  keygen
:  create a key

# FILES

File types are named in the same way.

[[ *NAME*
:< *Files*
|  conf
:  _/etc/fence-virt_
|  key
:  the keys, their copies, and the files with passwords
|  state
:  _/var/lib/fence-virt_, _/var/lib/fence-virt-accepted_
|  marker
:  _/var/lib/fence-virt-hook_, _/run/fence-virt-hook_
|  socket
:  _/run/fence-virt_
|  channel
:  the sockets there that QEMU connects to

A file that was moved into _/etc/fence-virt_ keeps its old label, and may be unreadable until *restorecon -R
/etc/fence-virt*.

# LIMITS

The module assumes the prefix _/usr_. It has no rules for a _URI=_ that reaches libvirt over a network, nor for files that a
fence agent reads outside _/etc_ and _/usr_. To see what was denied (with auditd, use *ausearch -m avc*), and to stop
enforcing one domain:

```
journalctl -b --grep 'avc: .*fence_virt'
semanage permissive --add fence_virt_delegate_t
```

# SEE ALSO

*fence-virt*(7), *fence-virt-channels*(5), *selinux*(8)
