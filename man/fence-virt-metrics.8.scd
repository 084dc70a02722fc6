fence-virt-metrics(8)

# NAME

fence-virt-metrics.service, fence-virt-metrics.timer - export the status of fence-virt to Prometheus

# SYNOPSIS

*systemctl enable --now fence-virt-metrics.timer*

# DESCRIPTION

Once a minute, the timer runs *fence-virtctl metrics*, which replaces _fence-virt.prom_ in the directory of node_exporter's
textfile collector. The timer is not enabled by default.

The metrics are a view of the dry run that *fence-virtctl status* shows, with a timeout of 20 seconds. With the backends
ovirt, rhevm and delegate, each run queries the engine or calls the fence agents, for up to 64 members. To do that less often,
reset _OnUnitActiveSec=_ in a drop-in of the timer, to at most five minutes.

The default directory is Debian's, _/var/lib/prometheus/node-exporter_. For another one, run
*systemctl edit fence-virt-metrics.service*:

```
[Service]
Environment=TEXTFILE_DIRECTORY=/var/lib/node_exporter/textfile_collector
ReadWritePaths=/var/lib/node_exporter/textfile_collector
```

The service runs as root without capabilities. If root does not own the directory, also add
_CapabilityBoundingSet=CAP_DAC_OVERRIDE_.

# METRICS

All are gauges, with the prefix _fence_virt\__.

*ready*
	1 if *fence-virtctl status* would exit with 0.

*executor_up*
	1 if the executor answers. Otherwise there are no samples for members and peers.

*check_timestamp_seconds*
	When the metrics were collected.

*problems*{id, severity}
	The number of problems of this kind; absent if there is none. _severity_ is _fail_ or _warn_.

*peer_state*{peer, state}
	1 for the peer's current state, and 0 for the others: _up_, _unresponsive_, _down_, _maintenance_.

*host_if_lost*{host, outcome}
	1 for what happens if the host is lost, and 0 for the other outcomes: _needs-person_, _read-power_, _power-off_,
	_pacemaker_; see *status* in *fence-virtctl*(8). Includes this host. Absent without peers, and for a host that is down or
	in maintenance.

*power_device_state*{peer, device, agent, state}
	Likewise for each power device, numbered from 1: _unchecked_, _working_, _failing_, _disabled_.

*member_fenceable*{group, domain}
	1 if an _off_ request would succeed now; 0 if not, or if that is unknown. With _Default=allow_, _group_ is empty.

*member_fenceable_if_crashed*, *member_fenceable_if_host_dies*, *member_running*
	As in *fence-virtctl*(8), with the same labels. Absent if unknown.

*member_last_asked_timestamp_seconds*, *member_last_fenced_timestamp_seconds*, *member_last_proven_timestamp_seconds*
	The times that *fence-virtctl status* shows on this host; 0 if there is no record.

# ALERTS

Add _/usr/share/fence-virt/prometheus/fence-virt.rules.yml_ to _rule_files_ in Prometheus' configuration.

*FenceVirtMemberNotFenceable* (critical)
	A group member could not be fenced for three minutes.

*FenceVirtNotReady* (critical)
	The host was not ready for three minutes for another reason, such as a dead executor.

*FenceVirtPeerUnresponsive* (warning)
	For three minutes, a peer has neither answered nor been known to be down.

*FenceVirtCrashNotConfirmable* (warning)
	For 15 minutes, a running member could not have been confirmed off after a crash.

*FenceVirtHostLossNeedsPerson* (warning)
	For 15 minutes with all peers up, the loss of a host would have needed a manual confirmation.

*FenceVirtPowerDeviceBroken* (warning)
	For 15 minutes, a power device of a peer that is up has been failing or disabled.

*FenceVirtMetricsStale* (warning)
	The file is older than ten minutes.

No rule notices a host that Prometheus cannot scrape; alert on node_exporter's _up_ for that.

# SEE ALSO

*fence-virtctl*(8), *org.fencevirt1*(5), *prometheus-node-exporter*(1), *systemd.timer*(5)
