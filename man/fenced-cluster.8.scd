fenced-cluster(8)

# NAME

fenced-cluster - relay messages between hosts through corosync

# SYNOPSIS

fence-virt-cluster.socket

# DESCRIPTION

With _Backend=cluster_, the executors ask each other where a guest runs, and forward the request to that host.
fenced-cluster relays these messages through *corosync*(8), and waits for it if it is not running. *fence-virtctl connect*
sets up both. systemd restarts a relay that hangs for 30 seconds, also if it waits for a frozen corosync.

Messages are authenticated with _/etc/corosync/authkey_ or, if that does not exist, with the _keyfile:_ or _key:_ of
_corosync.conf_. _fence-virt-nodes.path_ reloads the executor when either file changes. A _keyfile:_ elsewhere is read again
at a reload, and when a node joins with another key. corosync itself keeps its old key until *corosync-cfgtool -R*, and
would lose its peers at its next restart.

The hosts may get a new key one after the other: connected hosts keep the previous one until both have the new one, and the
status warns meanwhile. A host that restarts in between is rejected until the keys agree.

The set of hosts consists of the nodes in _corosync.conf_, the cluster members, and every host seen before.
The file needs _provider: corosync_votequorum_, at least two nodes, and node names that differ in their first 63 bytes;
otherwise a reload fails. A node needs a _nodeid:_, unless its _ring0_addr:_ is an IPv4 address.

# SEE ALSO

*fence-virt*(7), *fence-virt.conf*(5), *fenced-gate*(8), *fenced-outage*(8), *corosync.conf*(5)
