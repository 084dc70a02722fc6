fence-virt-metrics(8)

# NAME

fence-virt-metrics.service, fence-virt-metrics.timer - export the status of fence-virt to Prometheus

# SYNOPSIS

*systemctl enable --now fence-virt-metrics.timer*

# DESCRIPTION

Once a minute, the timer runs *fence-virtctl metrics*, which writes the status to
_/var/lib/prometheus/node-exporter/fence-virt.prom_ for node_exporter's textfile collector. For another directory, run
*systemctl edit fence-virt-metrics.service*:

```
[Service]
Environment=TEXTFILE_DIRECTORY=/var/lib/node_exporter/textfile_collector
ReadWritePaths=/var/lib/node_exporter/textfile_collector
```

If root does not own it, also add _CapabilityBoundingSet=CAP_DAC_OVERRIDE_.

With an engine or fence agents, each run queries them for up to 64 members. To do that less often, raise the timer's
_OnUnitActiveSec=_, to at most five minutes.

# METRICS

All are gauges, with the prefix _fence_virt\__. Those with a label _state_ or _outcome_ are 1 for the current value and 0
for the others; *fence-virtctl-json*(5) lists the values.

*ready*
	1 if the status of the site begins with _Ready_. Connected hosts have the same value.

*fully_ready*
	1 unless it begins with _Not ready_ or _Ready, but_.

*host_ready*{host}
	1 if that host finds no failure when it examines itself. Absent if it was not checked.

*executor_up*
	1 if the executor answers. Otherwise there are no samples for members and peers.

*check_timestamp_seconds*
	When the metrics were collected.

*problems*{id, severity}
	The number of problems of this kind, including those that other hosts report; absent if there is none.

*peer_state*{peer, state}
	The state of each peer.

*host_if_lost*{host, outcome}
	What happens if the host is lost. Absent without peers, and for a host that is down or in maintenance.

*power_device_state*{peer, device, agent, state}
	The state of each power device, numbered from 1.

*member_fenceable*{group, domain}
	1 if an _off_ request would succeed now; 0 if not, or if that is unknown. With _Default=allow_, _group_ is empty.
	Absent for a member that _AllowAbsent=_ leaves to another host.

*member_fenceable_if_crashed*, *member_fenceable_if_host_dies*, *member_running*
	As in the status, with the same labels. Absent if unknown.

*member_last_asked_timestamp_seconds*, *member_last_fenced_timestamp_seconds*, *member_last_proven_timestamp_seconds*
	The times in this host's status; 0 if there is no record.

# ALERTS

Add _/usr/share/fence-virt/prometheus/fence-virt.rules.yml_ to Prometheus' _rule_files_. No rule notices a host that cannot
be scraped; alert on _up_ for that.

*FenceVirtMemberNotFenceable*, *FenceVirtNotReady* (critical)
	For three minutes, a member could not be fenced, or the host was not ready for another reason.

*FenceVirtPeerUnresponsive* (warning)
	For three minutes, a peer has neither answered nor been down.

*FenceVirtCrashNotConfirmable*, *FenceVirtHostLossNeedsPerson*, *FenceVirtPowerDeviceBroken* (warning)
	For 15 minutes, a running member could not have been confirmed off after a crash; the loss of a host would have needed
	a manual confirmation, with all peers up; or a power device of a peer that is up has not worked.

*FenceVirtMetricsStale* (warning)
	The file is older than ten minutes.

# SEE ALSO

*fence-virtctl*(8), *prometheus-node-exporter*(1)
