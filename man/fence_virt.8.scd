fence_virt(8)

# NAME

fence_virt, fence_xvm - fence agent for virtual machines

# SYNOPSIS

*fence_virt* [OPTIONS...]++
*fence_xvm* [OPTIONS...]++
*fence_virt* < _parameters_

# DESCRIPTION

The agent runs in a virtual machine, usually under Pacemaker, and asks the host to power another virtual machine off or on,
or to report its state. The host runs *fence-virt*(7) or fence_virtd. Invoked as *fence_xvm*, the agent uses multicast;
as *fence_virt*, see TRANSPORTS.

With a key, the host must authenticate too. With the protocol FX2, the agent also verifies the whole reply before using any
of it; see *fence-virt-keys*(5). After a successful _off_ without FX2, the agent queries the status, and fails if the domain
is on.

# OPTIONS

Parameter names for standard input are shown in brackets. Long options also take their value as the next argument.

*-o*, *--action*=_ACTION_ [_action_, _option_]
	_off_, _on_, _reboot_ (the default), _status_, _list_, _list-status_, _monitor_, _metadata_, _validate-all_, or _null_,
	which always fails.

*-n*, *-H*, *--plug*=_DOMAIN_ [_plug_, _port_, _domain_]
	The target, by name or UUID.

*-N*, *--node-names* [_node\_names_]
	The target is a node of the guests' cluster, of at most 60 bytes, and _list_ prints nodes. The host translates the names,
	see _Nodes=_ in *fence-virt-groups*(5). fence_virtd cannot: every action then fails, and no domain is touched.

*-u* [_use_uuid_]
	Treat the domain as a UUID. Needed only for fence_virtd, and ignored with _node\_names_.

*-t*, *--timeout*, *--power-timeout*=_SECONDS_ [_timeout_]
	Timeout for the whole operation, excluding *-w*, *-W* and *-O*. Shorten it if Pacemaker has a fallback device. Default: 30.

	A guest is off only when its QEMU has exited, which for a guest with very much memory can take longer than that. The request
	then fails although the guest is being ended, and a later one succeeds. For such guests, raise this timeout,
	_OperationTimeoutSec=_ in *fence-virt.conf*(5), and Pacemaker's _pcmk\_off\_timeout_ and _pcmk\_reboot\_timeout_.

*-w*, *--delay*=_SECONDS_ [_delay_]
	Delay before _off_, _on_ and _reboot_. Default: 0.

*-W*, *--isolation-delay*=_SECONDS_ [_isolation\_delay_]
	How long this node waits at most if it has lost its network, see A NODE WITHOUT A NETWORK. 0 turns that check off. By default, the
	wait follows from the cluster's delays.

*-O*, *--start-if-off* [_start\_if\_off_]
	A _reboot_ leaves a domain off that was off. With this option, the agent asks for the status after a successful _reboot_, and for
	_on_ if the domain is then off. Both requests together take four seconds at most, and their failure is only logged.

	The host refuses that _on_ as it would any other. So a guest with shared disks stays off while a connected host is down, and on a
	single host without _OnlyHost=yes_; see *fence-virt*(7).

	A guest that you have shut down is started too, if Pacemaker fences it, as it does with a node that is missing when the cluster starts.
	If you have copied a guest to an independent host, *undefine the old copy*. Unless the host has seen the guest run, it may be started as a second instance.

*-k*, *--key-file*=_FILE_ [_key_file_]
	The key shared with the host, see KEY.

*-c* _HASH_ [_hash_], *-C* _HASH_ [_auth_]
	Packet hash and challenge-response hash for a raw key: _sha1_, _sha256_ (the default) or _sha512_; _none_ is rejected.
	*-C* is only for fence_virtd, and must match the host, which always uses _sha256_ over TCP and vsock.

*-p*, *--ipport*=_PORT_ [_ipport_]
	Default: 1229, or 929 for vsock without a key.

*-d*, *--verbose*, *--verbose-level*=_N_ [_debug_]
	Print debug output, including the transport and protocol in use.

*-V*, *--version*; *-h*, *-?*, *--help*
	Print the version, or a help text.

# TRANSPORTS

These options select a transport, in order of precedence:

*-T*, *--ip*=_HOST_ [_ipaddr_]
	TCP, to an IP address or a host name.

*-S* _CID_ [_vsock_]
	vsock. The host is CID 2.

*-D* _DEVICE_ [_serial_device_], *-P* _PARAMETERS_ [_serial_params_]
	A channel: a serial device such as _/dev/ttyS1_, or a virtio port by path or name. The parameters apply only to a tty.
	Default: _115200,8N1_.

	The agent waits while the device is busy or the host is not connected. It retransmits every two seconds, so that a
	restarted host receives the request.

	All agents of a guest share the device. An agent releases the device while it waits for a slow request, so that the others can ask.
	With fence_virtd, the agent keeps the device until the reply.

*-A* _ADDRESS_ [_channel_address_]
	QEMU's VM channel, a TCP forward of its user networking, usually at 10.0.2.179. Replies are not authenticated, so use
	this only if the hypervisor itself provides the address.

Without them, *fence_virt* uses the first available of the following, and tries no other if that fails:

. The virtio port _org.fencevirt.0_, even while the host is not connected.
. _/dev/ttyS1_, if a host replies within two seconds. If something else is attached there, specify a transport, so that the
  agent does not write to it. On a machine whose processor, firmware and devices show no sign of a hypervisor, it takes *-D*.
. vsock, if the host accepts connections.
. Multicast, if there is a key.

If none is available, the agent probes _/dev/ttyS1_ for ten more seconds, in case the host's services are restarting.

## Multicast

*-i* _FAMILY_ [_ip_family_]
	_auto_, _ipv4_ or _ipv6_. *--inet4-only* and *--inet6-only* select the last two.

*-a* _ADDRESS_ [_multicast_address_]
	Default: 225.0.0.12, ff05::3:1.

*-r* _TENTHS_ [_retrans_]
	Retransmission interval, in tenths of a second. Default: 20.

The request is sent from the first address of each interface, and after 20 ms from the others. The host connects back, so
open port 1229/tcp in the guest's firewall. If another agent is using the port, this one waits.

With *-T*, *fence_xvm* uses TCP. Since the legacy fence_xvm ignores _ipaddr_ on standard input, that parameter selects TCP
only if the address accepts a connection within a second.

# THE MONITOR

A wrong name would make the host fence the wrong guest. So if corosync runs with several nodes, a device's _monitor_ first tells the host which machines they are.
The monitor fails if that contradicts the host's configuration; see "Which domain is the node" in *fence-virt*(7).

The agent gets the members from *corosync-cmapctl*, their names and _stonith-enabled_ from *cibadmin*(8) while Pacemaker runs, and their MAC addresses from the kernel's
neighbor table. It sends nothing to them. On the command line, the agent reports only with *-N*.

# A NODE WITHOUT A NETWORK

When a cluster of two nodes splits, each node asks to fence the other. A channel and vsock still work for a node that has lost its
network, and if that node wins, no client reaches the service. So before an _off_ or _reboot_ over a channel or vsock, whether
selected or detected, the agent looks at its own network. If corosync runs, it lets a healthy node fence first in each of these cases:

- Every address that corosync uses is gone, or is on an interface without a carrier.
- The node's firewall blocks both corosync's packets to every other node and replies to the default gateways. This check needs a gateway of the same address
  family, and numeric addresses in _corosync.conf_ or names from _/etc/hosts_.
- The node has default gateways, none answers ARP or neighbor discovery within two seconds, and the node is not among a majority of the nodes.

The first two cases are strong evidence. The last is weak evidence, since the gateway itself may have failed. The agent does not wait because of a check that it cannot make, as without root. It logs the
reason for a wait to standard error and to syslog. A _monitor_ logs a warning there if it finds one of these cases, but succeeds. Pacemaker monitors a device
on one node only; to check another, run *fence_virt -o monitor* there.

The agent reads the cluster's delays with *cibadmin*(8): _priority-fencing-delay_, and the longest _pcmk\_delay\_base_, _pcmk\_delay\_max_ and _delay_
of any fence device. Each fencing level but the last counts with the longest timeout. With weak evidence it waits 40 seconds longer than those can last together. With strong evidence it also outlasts a node
that has weak evidence.

[[ *delays*
:[ *weak evidence*
:[ *strong evidence*
|  none
:  40 s
:  80 s
|  15 s
:  55 s
:  125 s
|  90 s, also assumed if the CIB cannot be read
:  130 s
:  350 s

The node then asks in any case, after its own *-w*, so one node survives even if both have waited. It asks earlier in these cases:

- Its network is back. The node first gives the other node a short head start if the cluster's delays prefer that one. So after an outage of both nodes, the preferred one still wins.
- The host reports the target as off.
- Pacemaker is about to give up, because the last attempt of _stonith-max-attempts_ has begun.

Pacemaker ends an agent at its timeout, and the next attempt continues the wait. The fencing history shows the earlier attempts as
failed. With fencing levels, Pacemaker tries the next level after each of them.

The agent cannot see Pacemaker's count of failures, which lasts until a fence of that target succeeds. After earlier failures, Pacemaker can
therefore give up during a wait, until its next _cluster-recheck-interval_. _stonith-max-attempts=INFINITY_ prevents that.

The wrong node can still survive in these cases:

- Pacemaker's attempts run out before the wait is over. With a timeout of 20 seconds, a node with strong evidence may then ask before one with weak evidence.
  With only one or two attempts, it may even ask before a healthy node.
- The fenced node boots without a network, and fences the survivor in turn. That needs _no-quorum-policy=ignore_, or _wait\_for\_all: 0_ in _corosync.conf_.

The agent does not notice:

- A fault beyond the gateway, or a firewall that drops only incoming packets.
- A fault outside the guest that leaves corosync its carrier, unless a default gateway goes silent too. So the agent misses such a fault if the node has no default gateway, or is its own.
  It also misses the fault if a gateway still answers, as on a second card for management. On a card with a carrier, a gateway with a static neighbor entry
  counts as one that answers, and so does a default route without a gateway, such as that of a VPN.
- Any fault if corosync uses SCTP.

# KEY

Unless *-k* is given, the agent uses the first of these files that exists. If that is unreadable or invalid, it
fails instead of falling back to a possibly weaker key. Only root can read the first two.

. _$CREDENTIALS_DIRECTORY/fence-virt.key_
. _/run/credentials/@system/fence-virt.key_
. _/etc/cluster/fence_xvm.key_, which should have mode 0600; _validate-all_ warns otherwise

The first is a credential of the service that runs the agent: give _pacemaker.service_ a drop-in with
_LoadCredential=fence-virt.key:FILE_, or with _LoadCredentialEncrypted=_; see *systemd-creds*(1).

The second needs no change in the guest: systemd 252 or newer reads it from SMBIOS at boot. Add this to the domain XML, then
shut the guest down and start it:

```
<os>
  <smbios mode='sysinfo'/>
</os>
<sysinfo type='smbios'>
  <oemStrings>
    <entry>io.systemd.credential.binary:fence-virt.key=BASE64</entry>
  </oemStrings>
</sysinfo>
```

_BASE64_ is the output of *base64 -w 0 web.key*, for either type of key. Any user who can read the XML can read the key.

## Without a key

A guest may lose its key, and any machine on its network could then forge a reply. Without a key, the agent therefore uses
only *-D*, an explicit *-A*, or vsock to CID 2 on a port below 1024, which only root on the host can bind. A missing file
given with *-k* is always an error.

# RETRIES

To tolerate service restarts, the agent retries up to once a second until the host replies or *-t* expires. The host
executes a request only once if it is repeated within two minutes. The agent gives up earlier:

- if the host only closes the connection, as for a wrong key: after 5 seconds, or one for _status_, _list_ and _monitor_.
- if the host's port is closed: after one second for _list_ and _monitor_.
- over TCP, if the host is unreachable or silent: after about three seconds, so that Pacemaker tries its next device.
- if the connection to fence_virtd is lost during _reboot_, which it might execute twice.

Over multicast, a host that lacks the domain may reply before the right one, so a failed _off_, _on_ or _reboot_ is retried
for 10 seconds.

With *-D* and *-A*, the host cannot detect that the agent has exited. The agent therefore cancels an unanswered request, and
reserves up to half a second of *-t* for that. If it is killed, as by Pacemaker after _pcmk\_off\_timeout_, a child process
sends the cancellation. If that is lost, the host cancels a request for whose result nobody has asked for 15 seconds.
fence_virtd ignores it and executes the request.

# STANDARD INPUT

Without arguments, the agent reads one _name=value_ per line, as passed by Pacemaker: at most 64 KiB of UTF-8. Names are
case-insensitive. Byte order marks, carriage returns, surrounding blanks and lines that begin with _#_ are ignored. An empty
value selects the default. _0_, _n_, _no_, _off_ and _false_ turn a switch off.

Unknown names are reported and ignored. So that a typo cannot cause a reboot, the agent fails on a line that may be a
mistyped action, such as _acton=status_, on an empty action, and on two different ones. _action_ overrides _option_.

## The domain under Pacemaker

For guests with a channel, the device has these parameters, and needs no change when guests come and go:

_node\_names=1_
	The agent sends _nodename_, and disregards the other names. It also lets the host confirm a _reboot_ as soon as the domain is off and
	its restart is recorded, so that the cluster recovers while the domain starts. A _status_ right after that reply may be "off".

	The reply still waits for the start if the agent is called with command-line options or with _start\_if\_off_.
	It also waits if the restart cannot be held, as for a guest with a shared boot disk on
	a single host without _OnlyHost=yes_, or if the domain has migrated or was resumed from saved memory in the last ten minutes; see STARTS in *fenced-gate*(8).

_pcmk\_host\_check=none_
	Pacemaker tries the device for every node. Otherwise it asks for the list, and does not see a new node for a minute. If
	the cluster also has other machines, the device fails for them, and Pacemaker tries the next one.

_pcmk\_host\_argument=none_
	Pacemaker passes no domain. The distribution's agent then fails. Otherwise it would ignore _node\_names_, and fence the
	domain that has the node's name.

_pcmk\_action\_limit=-1_
	For every device. Otherwise a node runs one action at a time, and a fence waits behind those for the guests of a lost host.
	Pacemaker also runs fewer actions at once while a node is above its _load-threshold_.

Over multicast with _LocalGuestsOnly=no_, another host with the key may translate a node's name for its own cluster. So with a key, and
with the distribution's agent or fence_virtd, name the domains either in _pcmk\_host\_map_, with one device for all nodes, or in _plug_, with one
device for each node and _pcmk\_host\_list=NODE_. The agent tells the host _nodename_ before an _off_ or _reboot_, and the
request fails if the host knows that node as another domain. That needs a name of at most 52 bytes, and over multicast an FX2-only key.

Pacemaker adds the node's name, or its entry in the map, as _port_ (up to 3.0.0) or _plug_. Of two different domains, the
agent disregards the one that equals _nodename_; if neither does, it fails. With a domain on standard input, _list_ prints
only that domain, so that Pacemaker does not use the device for other nodes.

# EXIT STATUS

*0*
	Success. For _status_: the domain is on, or is being started.

*1*
	The host reported a failure, was unreachable or failed to authenticate; or a parameter or the key is invalid.

*2*
	For _status_: the domain is off.

*3*
	Denied by the host's policy.

*255*
	No complete reply arrived, no transport was found, or its device or port is unusable. A tty cannot tell whether it is
	connected: check the domain XML, and that _fence-virt-listen@serial.socket_ is active on the host.

# FILES

_/usr/lib/udev/rules.d/60-fence-virt.rules_
	Assigns virtio ports named _org.fencevirt.\*_ to the group _fence-virt_, whose members thus have this machine's
	fencing rights. Ttys belong to the group _dialout_.

_/run/fence\_virt.race1_
	The last wait of a node without a network.

# EXAMPLES

```
fence_virt -o list
fence_virt -T 192.168.122.1 -o status -n web2
pcs stonith create fence-web fence_virt node_names=1 \\
        pcmk_host_check=none pcmk_host_argument=none pcmk_action_limit=-1 \\
        meta failure-timeout=30s
pcs stonith create fence-node2 fence_virt plug=web2 pcmk_host_list=node2 \\
        meta failure-timeout=30s
```

# SEE ALSO

*fence-virt*(7), *fence-virt-keys*(5), *fence-virt-security*(7), *pcs*(8)
