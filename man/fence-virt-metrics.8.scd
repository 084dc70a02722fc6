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

*fence-virtctl connect* enables the timer on a host that joins, if the others have it. It does not copy such a drop-in.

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

*maintenance*
	1 if this host is in maintenance. It is then not ready, and sees its peers as unresponsive.

*paused_until_timestamp_seconds*
	The end of this host's pause of the power-off, or 0.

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

*member_stayed_off*{group, domain}
	1 if the status has the warning _stayed-off_ for the member.

*member_last_asked_timestamp_seconds*, *member_last_fenced_timestamp_seconds*, *member_last_proven_timestamp_seconds*
	The times in this host's status; 0 if there is no record. A guest that was found off for a request counts as fenced.

*group_last_asked_timestamp_seconds*{group}
	When a member, or a holder of one of the group's keys, last sent a request to this host; or 0.

*fence_succeeded_timestamp_seconds*, *fence_failed_timestamp_seconds*{domain, requester}
	The domain's last successful and last failed _off_ or _reboot_ in the last hour, for at most 64 domains. A denied request counts as
	failed. One that could not be authenticated does not, nor a multicast request that was denied or is for another host's guest.

*fence_failed_request_timestamp_seconds*{domain, requester, requester_domain}
	When the request of that failure arrived. _requester_domain_ is the member that has asked, or the same as _requester_ if the
	host could not identify one.

*fence_failures*{domain, requester}
	How many fences of the domain have failed in the last hour, since its last success on this host. _requester_ is the last one.

*fence_waiting_seconds*{domain, requester}
	For how long a fence that is open has waited, counted from its first attempt.

# ALERTS

Add _/usr/share/fence-virt/prometheus/fence-virt.rules.yml_ to Prometheus' _rule_files_. The annotation _runbook_ of each alert names its
section in _/usr/share/doc/fence-virt-host/docs_. No rule notices a host that cannot be scraped; alert on _up_ for that.

Several rules combine all hosts that have the same labels _job_ and _site_. If one Prometheus watches several sites, give each a job of
its own, or its targets a label _site_. The targets may have further labels, such as _hostname_, but none that the metrics use, such as
_group_ or _host_. An alert that combines hosts does not have these further labels.

*FenceVirtFenceFailed* (critical)
	For 90 seconds, a fence has been waiting, or has failed. There is one alert for each target, whichever nodes ask. If Prometheus scrapes
	and evaluates every 15 seconds, it fires within about three minutes. A failure is resolved once any host has fenced its target or its
	requester. Otherwise it counts for 20 minutes, since even a Pacemaker that has given up tries again at its _cluster-recheck-interval_,
	by default after 15. In case that is longer, ten failures count until the first of them is an hour old.

*FenceVirtMemberNotFenceable*, *FenceVirtNotReady* (critical)
	For three minutes, a member could not be fenced, or the host was not ready for another reason. A member that has
	*FenceVirtFenceFailed* gets no second alert.

*FenceVirtNoHostInService* (critical)
	For three minutes, every host that Prometheus reaches has been in maintenance.

*FenceVirtPeerUnresponsive* (warning)
	For three minutes, a peer has neither answered nor been down.

*FenceVirtHostDown*, *FenceVirtMaintenanceTooLong* (warning)
	A peer counts as down, or has been in maintenance for twelve hours.

*FenceVirtMemberStaysOff* (warning)
	For ten minutes, a member has stayed off since its fence.

*FenceVirtGroupSilent* (warning)
	A member of the group runs, but no host has had a request of that group for 15 minutes.

*FenceVirtCrashNotConfirmable*, *FenceVirtHostLossNeedsPerson*, *FenceVirtPowerDeviceBroken* (warning)
	For 15 minutes, a running member could not have been confirmed off after a crash; the loss of a host would have needed
	a manual confirmation, with all peers up; or a power device of a peer that is up has not worked.

*FenceVirtMetricsStale* (warning)
	The file is older than ten minutes.

*FenceVirtGuestFenced* (notice)
	A guest was fenced in the last 15 minutes.

# SEE ALSO

*fence-virtctl*(8), *prometheus-node-exporter*(1)
