fenced-cluster(8)

# NAME

fenced-cluster - carry letters to the other hosts of a cluster

# SYNOPSIS

fence-virt-cluster.socket++
_/usr/lib/fence-virt/fenced-cluster_

# DESCRIPTION

Guests can fence guests that run on other hosts, see _Backend=_ in *fence-virt.conf*(5). The executors of all
hosts, *fenced-exec*(8), then ask each other where a guest runs, and send the order to the host that has it. fenced-cluster
carries these letters through *corosync*(8).

Each letter has a seal that only hosts with the same /etc/corosync/authkey can make. pcs makes that file; else use
*corosync-keygen*(8), and copy it to every host. fenced-cluster cannot read it. Whoever takes over fenced-cluster can drop
and delay letters, so that orders fail. He cannot give orders.

fence-virt-nodes.path watches /etc/corosync/corosync.conf, so that new nodes are asked, too. After you have changed
/etc/corosync/authkey, run _systemctl restart fence-virt-exec_ on every host. Until then, the log says
that messages failed authentication.

On each host, once:

```
systemctl enable --now fence-virt-cluster.socket
```

The service runs as the user fence-virt-cluster, and ends with the executor. It waits for corosync, and logs a warning when
corosync does not run.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-exec*(8), *fenced-outage*(8), *corosync.conf*(5)
