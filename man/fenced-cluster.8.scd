fenced-cluster(8)

# NAME

fenced-cluster - corosync transport between the hosts of a cluster

# SYNOPSIS

fence-virt-cluster.socket++
_/usr/lib/fence-virt/fenced-cluster_

# DESCRIPTION

Guests can fence guests on other hosts; see _Backend=_ in *fence-virt.conf*(5). The executors of all hosts, *fenced-exec*(8), ask each other
where a guest is running, and forward the request to that host. fenced-cluster carries these messages through *corosync*(8).

Messages are authenticated with /etc/corosync/authkey or, if that does not exist, with the _keyfile:_ or _key:_ of corosync.conf. pcs creates
the key; otherwise use *corosync-keygen*(8), and copy it to every host. After changing it, run _systemctl restart fence-virt-exec_ on every
host. fenced-cluster cannot read the key: if it is compromised, it can drop and delay messages, but cannot forge them.

The set of hosts consists of the nodes in corosync.conf, the members of the cluster, and every host seen before, up to 32.
fence-virt-nodes.path notices changes of the file. A node needs a _nodeid:_, unless its _ring0_addr:_ is an IPv4 address.

On each host, once:

```
systemctl enable --now fence-virt-cluster.socket
```

The service runs as the user fence-virt-cluster, and ends with the executor. It waits for corosync, and logs a warning when
corosync does not run.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-exec*(8), *fenced-gate*(8), *fenced-outage*(8), *corosync.conf*(5)
