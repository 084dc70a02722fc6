fence-virt-selinux(7)

# NAME

fence-virt-selinux - the SELinux policy module of fence-virt

# SYNOPSIS

*/usr/lib/fence-virt/selinux-module* install|remove

# DESCRIPTION

Every host that has SELinux enabled needs the module _fence_virt_, also in permissive mode. The package fence-virt-selinux
loads it; after an installation from source, run *selinux-module install*. That command, and *remove*, also relabel the files
of fence-virt and restart its running units. Domains keep running, and their channels reconnect.

Without the module, no domain is harmed, but an enforcing policy lets no channel connect, and the hook counts as absent; see
*fence-virt-hook*(8). *fence-virtctl doctor* reports that.

The module is tested on a single host with Debian 13, enforcing: every transport, the start gate and a simple fence agent. A
live peer, a power device, Pacemaker, an oVirt engine and a broker have not been run under it. Check such a site with *fence-virtctl test* _GROUP_ *--real*.

With the policy of Fedora and RHEL, all domains of the module are permissive. It has only been compiled with that
of CentOS Stream 9.

# CHANNELS

The module has rules for all forms of *fence-virt-channels*(5). The shared socket needs a second label in the domain's XML, which *fence-virtctl
add* writes.

# DOMAINS

[[ *Domain*
:[ *Program*
:[ *May*
|  fence_virt_listener_t
:  fenced-listen
:  talk to guests and to the executor
|  fence_virt_callback_t
:  fenced-callback
:  connect to any TCP port
|  fence_virt_executor_t
:  fenced-exec
:  read the keys and settings, and connect to the helpers
|  fence_virt_worker_t
:  fenced-worker
:  connect to libvirt, read the state of processes, and look up any path
|  fence_virt_change_t
:  fenced-change, fenced-restore-limit
:  connect to libvirt, and kill QEMU
|  fence_virt_cluster_t
:  fenced-cluster, fenced-outage
:  connect to corosync
|  fence_virt_amqp_t, fence_virt_manager_t
:  fenced-amqp, fenced-manager
:  connect to any TCP port
|  fence_virt_delegate_t, fence_virt_power_t
:  fenced-delegate, fenced-power, and their fence agents
:  the same, and execute any program
|  fence_virt_hook_t
:  fence-virt-hook
:  write its markers, and start and stop the units of fence-virt
|  fence_virt_gate_t
:  fenced-gate
:  connect to libvirt, and rename managed save images
|  fence_virt_keygen_t
:  fence-virt-keygen.service
:  create a key

Units that run a shell, systemctl, Pacemaker's tools or fence-virtctl use the policy's general domain for services. Commands
that an administrator types stay in the administrator's domain.

# FILES

[[ *Type*
:[ *Files*
|  fence_virt_conf_t
:  _/etc/fence-virt_
|  fence_virt_key_t
:  the keys, their copies, and the files with passwords
|  fence_virt_state_t
:  _/var/lib/fence-virt_, _/var/lib/fence-virt-accepted_
|  fence_virt_marker_t
:  _/var/lib/fence-virt-hook_, _/run/fence-virt-hook_
|  fence_virt_socket_t
:  _/run/fence-virt_
|  fence_virt_channel_t
:  the sockets there that QEMU connects to

A file that was moved into _/etc/fence-virt_ keeps its old label, and may be unreadable. Run:

```
restorecon -R /etc/fence-virt
```

# LIMITS

The module knows the paths of an installation with the prefix _/usr_. It has no rules for a _URI=_ that reaches libvirt over a
network, nor for files that a fence agent reads outside _/etc_ and _/usr_. To see what was denied, and to stop enforcing one
domain until a local module allows it:

```
journalctl -b --grep 'avc: .*fence_virt'
semanage permissive --add fence_virt_delegate_t
```

With auditd, use *ausearch -m avc* instead of journalctl.

# SEE ALSO

*fence-virt*(7), *fence-virt-security*(7), *selinux*(8)
