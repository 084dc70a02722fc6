fence_virt(8)

# NAME

fence_virt, fence_xvm - fence agent for virtual machines

# SYNOPSIS

*fence_virt* [OPTIONS...]++
*fence_xvm* [OPTIONS...]++
*fence_virt* < _parameters_

# DESCRIPTION

The agent runs in a virtual machine, usually under Pacemaker, and asks the host to power another virtual machine off or on,
or to report its state. The host runs *fence-virt*(7) or fence_virtd.

Invoked as *fence_xvm*, the agent uses multicast. Invoked as *fence_virt*, it uses TCP (*-T*), vsock (*-S*), a serial device
or virtio port (*-D*), or the VM channel (*-A*). Without these options, see _Transport detection_.

Without arguments, the agent reads one _name=value_ parameter per line from standard input, as passed by Pacemaker. See
PARAMETERS.

The exit status reflects the host's reply. If a key is used, the host must authenticate too. Errors are written to standard
error.

With a fence-virt host, the agent uses FX2 (see *fence-virt-keys*(5)), and verifies the whole reply before using or printing
any of it. With fence_virtd, it uses the legacy protocol v1 if the key permits. After a successful _off_ without FX2, it also
queries the status, and fails if the domain is on.

## Retries

To tolerate service restarts on the host, the agent retries up to once a second until the host replies or *-t* expires. The
host executes a repeated request only once, and replies each time. The agent gives up earlier in these cases:

. The host only closes the connection, as it does for a wrong key. The agent retries for 5 seconds, or one second for
  _status_, _list_ and _monitor_.
. The host is unreachable and the action is _list_ or _monitor_, which concern the host itself. The agent retries for one
  second.
. The connection to a fence_virtd host was lost during _reboot_, where a retry might reboot the machine twice.

Multicast requests reach several hosts, and one that does not have the domain may reply while the right one is busy. The
agent therefore retries a failed _off_, _on_ or _reboot_ for 10 seconds.

If Pacemaker has a fallback device, such as the host's power switch, give this device a shorter *-t*.

# PARAMETERS

Standard input is UTF-8 text of at most 64 KiB. Names are case-insensitive. Byte order marks, carriage returns, blanks around
names and values, and lines that begin with _#_ are ignored. An empty value selects the default. _0_, _n_, _no_, _off_ and
_false_ turn a switch off.

Unknown names are reported and ignored. The default action is not used, however, if a line may be a mistyped action, such as
_action: status_ or _acton=status_: the agent fails. So it does for an empty action and for two different ones. _action_
takes precedence over its old name _option_.

## The domain under Pacemaker

Name the domains either in _pcmk\_host\_map_, with one device for all nodes, or in _plug_, with one device for each node and
_pcmk\_host\_list=NODE_. _port_ and _domain_ are older names of _plug_.

Pacemaker adds the node's name, or its entry in _pcmk\_host\_map_, as _port_ (up to 3.0.0) or _plug_ (since 3.0.1). If the agent
gets two different domains, it disregards the _port_ or _plug_ that equals _nodename_. If neither does, it fails.

With a domain on standard input, _list_ prints only that domain. Pacemaker would otherwise use the device for other nodes,
and take the fence of this domain for theirs.

# OPTIONS

Parameter names for standard input are shown in brackets.

*-o* _ACTION_ [_action_]
	_off_, _on_, _reboot_ (the default), _status_, _list_, _list-status_, _monitor_, _null_, _metadata_, _validate-all_.
	_reboot_ does not start a domain that was off, and waits for the start for five seconds at most. _null_ does nothing, and always fails.

*-n* _DOMAIN_ [_plug_; _port_, _domain_ and *-H* are also accepted]
	The target domain, by name (up to 63 bytes) or UUID.

*-u* [_use_uuid_]
	Treat the domain as a UUID. Needed only for legacy hosts.

*-t* _SECONDS_ [_timeout_]
	Timeout for the whole operation, excluding *-w*. Default: 30.

*-w* _SECONDS_ [_delay_]
	Delay before _off_, _on_ and _reboot_. *-t* starts afterwards. Default: 0.

*-k* _FILE_ [_key_file_]
	The key shared with the host. Default: the credential _fence-virt.key_, otherwise _/etc/cluster/fence_xvm.key_; see
	IN THE GUEST in *fence-virt-keys*(5). If neither exists, see _Without a key_.

*-c* _HASH_ [_hash_], *-C* _HASH_ [_auth_]
	Packet hash and challenge-response hash: _sha1_, _sha256_ (the default) or _sha512_; _none_ is rejected. *-C* is only
	for fence_virtd hosts, and must match the host, which always uses _sha256_ over TCP and vsock. Neither option has an
	effect with an FX2-only key.

*-p* _PORT_ [_ipport_]
	Default: 1229, or 929 for vsock without a key.

*-d* [_debug_]
	Print debug output to standard error.

*-V*, *-h*, *-?*
	Print the version, or a help text.

## fence_xvm

*-i* _FAMILY_ [_ip_family_]
	_auto_, _ipv4_ or _ipv6_.

*-a* _ADDRESS_ [_multicast_address_]
	Default: 225.0.0.12, ff05::3:1.

*-r* _TENTHS_ [_retrans_]
	Retransmission interval, in tenths of a second. Default: 20.

The request is sent from the first address of each interface, and from the other addresses if no host has authenticated
within 20 ms.

The host connects back to the agent, so open the *-p* port (1229/tcp) in the guest's firewall. If another agent is using the
port, the agent waits. It accepts up to 16 concurrent connections, and uses the first that authenticates. With *-T*,
fence_xvm uses TCP, like *fence_virt*. The legacy fence_xvm ignores _ipaddr_ on standard input, so with that parameter TCP is
used only if the address accepts a connection within a second.

## fence_virt

*-T* _HOST_ [_ipaddr_]
	Use TCP. Takes an IPv4 or IPv6 address, or a name in _/etc/hosts_ or DNS.

*-S* _CID_ [_vsock_]
	Use vsock. The host is CID 2. Without a key, only this CID and ports below 1024 can be used, subject to the host's
	policy.

*-D* _DEVICE_ [_serial_device_], *-P* _PARAMETERS_ [_serial_params_]
	Use a serial device, such as _/dev/ttyS1_, or a virtio port given by path or name, such as _org.fencevirt.0_. Names
	also work without udev. The parameters apply only to a tty. Default: _115200,8N1_.

	The agent waits while the device is busy or the host is not connected. It retransmits the request every two seconds
	until it gets a reply, so that a restarted host receives it.

*-A* _ADDRESS_ [_channel_address_]
	Use the VM channel of QEMU's user networking, usually 10.0.2.179. Replies are not authenticated, so use this only if
	the hypervisor itself provides the address.

The order of precedence is *-T*, *-S*, *-D*, *-A*.

On a serial device, a virtio port or the VM channel, the host cannot detect that the agent has exited. If _off_, _on_ or
_reboot_ gets no reply, the agent therefore cancels the request, which takes effect unless the operation has started. Up to
half a second of *-t* is reserved for this. If the agent is killed, as by Pacemaker after _pcmk\_off\_timeout_, a child
process sends the cancellation. fence_virtd ignores it and executes the request.

## Transport detection

Without *-T*, *-S*, *-D* and *-A*, _fence_virt_ uses the first available transport; *-d* shows which:

. The virtio port _org.fencevirt.0_, if it exists, even while the host is not connected.
. The serial device _/dev/ttyS1_, if a host replies within two seconds. If something else is attached there, specify a
  transport, so that the agent does not write to it.
. vsock, if there is a vsock device and the host (CID 2) accepts connections.
. Multicast, like _fence_xvm_, if there is a key, see *-k*.

If none is available, the agent probes _/dev/ttyS1_ for up to ten more seconds, in case the host's services are restarting,
then fails and reports what is missing. If the selected transport fails, the next one is not tried. The VM channel, the
default of legacy agents, is used only with *-A*.

## Without a key

A guest may lose its key, for example by reinstallation, and any machine on its network could then forge a reply. Without a
key, the agent therefore uses only:

. a virtio port or a serial device,
. the VM channel, if given with *-A*,
. vsock to CID 2, on a port below 1024, which only root can bind. The default is 929, provided by
  _fence-virt-listen@vsock.socket_. On port 1229, any user of the host could reply while that socket is stopped.

Other transports fail before sending anything. A missing file given with *-k* is always an error.

# EXIT STATUS

*0*
	Success. For _status_: the domain is on.

*1*
	The host reported a failure, was unreachable or failed to authenticate; the reply was not authentic; or a parameter
	or the key is invalid.

*2*
	For _status_: the domain is off.

*3*
	Denied by the host's policy.

*255*
	The request was sent, but no complete reply arrived; or no transport was found; or the serial device, the VM channel
	or the callback port is unusable.

	If a serial device gets no reply, check that _fence-virt-listen@serial.socket_ is active on the host, and that the
	domain XML connects the device to it. Unlike a virtio port, a tty cannot report whether it is connected.

# FILES

_/etc/cluster/fence_xvm.key_
	The key, see *-k*. It should be readable only by root; _validate-all_ warns otherwise.

_/usr/lib/udev/rules.d/60-fence-virt.rules_
	Assigns virtio ports named _org.fencevirt.\*_ to the group _fence-virt_, whose members thus have this machine's
	fencing rights. Ttys belong to the group _dialout_.

# SECURITY

With an FX2-only key, an on-path attacker can read names and replies and can block replies, but cannot forge a reply or
replay the request. With a raw key, this holds only while no fence_virtd host or legacy agent has the same key.

fence_virtd does not authenticate its replies. An on-path attacker can turn failure into success, and can use such a host to
impersonate another. *-d* shows the protocol in use. All holders of a key can impersonate each other and the host.

Serial devices and vsock connect directly to the hypervisor. The VM channel is only an IP address, which any machine may hold
outside the hypervisor's own network.

# EXAMPLES

```
fence_virt -o list
fence_virt -D org.fencevirt.0 -o status -n web2
fence_virt -T 192.168.122.1 -o list
fence_xvm -o status -n web2

pcs stonith create fence-web fence_virt ipaddr=192.168.122.1 \\
	pcmk_host_map="node1:web1;node2:web2" meta failure-timeout=30s
pcs stonith create fence-node2 fence_virt plug=web2 pcmk_host_list=node2
```

# SEE ALSO

*fence-virt*(7), *fence-virt-keys*(5), *fence-virt-security*(7), *pcs*(8), *stonith_admin*(8)
