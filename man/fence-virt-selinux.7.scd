fence-virt-selinux(7)

# NAME

fence-virt-selinux - the SELinux policy module of fence-virt

# SYNOPSIS

*/usr/lib/fence-virt/selinux-module* install|remove

# DESCRIPTION

Every host that has SELinux enabled needs the module _fence_virt_, also in permissive mode. The package fence-virt-selinux
loads it; after an installation from source, run *selinux-module install*. That command, and *remove*, also relabel the files of
fence-virt and restart its running units. Domains keep running.

Without the module, no domain is harmed, but an enforcing policy lets no channel connect, and *fence-virt-hook*(8) counts as
absent.

The module is tested on a single Debian 13 host, which reads simulated BMCs but switches none, and has no peer, Pacemaker, engine
or broker. Check such a site with *fence-virtctl test* _GROUP_ *--real*. With the policy of Fedora and RHEL, it is untested, and its domains are
permissive.

# DOMAINS

Units that run a shell, systemctl, Pacemaker's tools or fence-virtctl use the policy's general domain for services.

[[ *Domain*
:< *May*
|  fence_virt_listener_t
:  talk to guests and to the executor
|  fence_virt_executor_t
:  read the keys and settings, and connect to the helpers
|  fence_virt_worker_t
:  connect to libvirt, read the state of processes, and look up any path
|  fence_virt_change_t
:  connect to libvirt, kill QEMU, read disks, abort TCP connections and connect to any port; also for fenced-restore-limit
|  fence_virt_cluster_t
:  connect to corosync; also for fenced-outage
|  fence_virt_callback_t, fence_virt_amqp_t, fence_virt_manager_t
:  connect to any TCP port
|  fence_virt_delegate_t, fence_virt_power_t
:  the same, and execute any program; also for their fence agents. The latter may also send ARP and ICMP
|  fence_virt_hook_t
:  write its markers, and start and stop the units of fence-virt
|  fence_virt_gate_t
:  connect to libvirt, and rename managed save images
|  fence_virt_keygen_t
:  create a key

# FILES

[[ *Type*
:< *Files*
|  fence_virt_conf_t
:  _/etc/fence-virt_
|  fence_virt_key_t
:  the keys, their copies, and the files with passwords
|  fence_virt_state_t
:  _/var/lib/fence-virt_, _/var/lib/fence-virt-accepted_
|  fence_virt_power_state_t
:  _/var/lib/fence-virt-power_
|  fence_virt_marker_t
:  _/var/lib/fence-virt-hook_, _/run/fence-virt-hook_
|  fence_virt_socket_t
:  _/run/fence-virt_
|  fence_virt_channel_t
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
