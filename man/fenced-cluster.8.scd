fenced-cluster(8)

# NAME

fenced-cluster - corosync transport between the hosts of a cluster

# SYNOPSIS

fence-virt-cluster.socket++
_/usr/lib/fence-virt/fenced-cluster_

# DESCRIPTION

To fence a guest on another host, the executors (*fenced-exec*(8)) query each other for its location, and forward the request
to that host; see _Backend=_ in *fence-virt.conf*(5). fenced-cluster relays these messages through *corosync*(8).

Messages are authenticated with /etc/corosync/authkey or, if that does not exist, with the _keyfile:_ or _key:_ of
corosync.conf. pcs creates the key; otherwise use *corosync-keygen*(8), and copy it to every host. After changing it, run
_systemctl restart fence-virt-exec_ on every host. fenced-cluster cannot read the key: if compromised, it can drop or delay
messages, but not forge them.

The set of hosts consists of the nodes in corosync.conf, the cluster members, and every host seen before, up to 32.
fence-virt-nodes.path watches the file. A node needs a _nodeid:_, unless its _ring0_addr:_ is an IPv4 address.

Run once on each host:

```
systemctl enable --now fence-virt-cluster.socket
```

The service runs as the user fence-virt-cluster, and exits with the executor. If corosync is not running, it logs a warning
and waits.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-exec*(8), *fenced-gate*(8), *fenced-outage*(8), *corosync.conf*(5)
