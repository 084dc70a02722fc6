# SPDX-License-Identifier: LGPL-2.1-or-later
# Alert rules for the metrics of fence-virt-metrics(8). The delays cover a reboot of a guest and a restart of a service. A host in
# maintenance cannot reach the others, so nothing that it reports about readiness counts.
#
# The hosts of one site must have the same labels job and site, of which site is optional. Their other labels may differ.
groups:
  - name: fence-virt
    rules:
      # A failure is resolved once any host has fenced the target, or the requester, as after a split. The requester's last attempt may
      # end after its own fence, so the arrival counts. A success outlasts the loss of its host.
      #
      # Pacemaker repeats a failed fence at once. After stonith-max-attempts failures, by default ten, it tries again only at the next
      # cluster-recheck-interval, by default 15 minutes. That may be longer, so ten failures count for as long as a host reports them.
      #
      # The nodes of a cluster take turns to ask, so the alert has no requester. Its delay needs two runs of the metrics.
      - alert: FenceVirtFenceFailed
        expr: >-
          max by (job, site, domain) (
            fence_virt_fence_waiting_seconds > 30
            or (
              (
                time() - max by (job, site, domain, requester) (fence_virt_fence_failed_timestamp_seconds) < 1200
                or max by (job, site, domain, requester) (fence_virt_fence_failures) >= 10
              )
              unless on (job, site, domain) (
                max by (job, site, domain) (max_over_time(fence_virt_fence_succeeded_timestamp_seconds[1h]))
                >= max by (job, site, domain) (fence_virt_fence_failed_timestamp_seconds)
              )
              unless on (job, site, domain, requester) (
                max by (job, site, domain, requester, requester_domain) (fence_virt_fence_failed_request_timestamp_seconds)
                <= on (job, site, requester_domain) group_left ()
                max by (job, site, requester_domain) (
                  label_replace(max_over_time(fence_virt_fence_succeeded_timestamp_seconds[1h]), "requester_domain", "$1", "domain", "(.*)")
                )
              )
            )
          )
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "The cluster of {{ $labels.domain }} cannot fence it"
          description: "The fence has failed or is waiting, so the cluster moves no resources of that node. Run fence-virtctl on a host."
          runbook: "runbook.md#a-fence-fails-or-waits"

      # The empty group is that of Default=allow, which also covers domains that no cluster fences.
      - alert: FenceVirtMemberNotFenceable
        expr: >-
          fence_virt_member_fenceable{group!=""} == 0
          unless on (job, site, instance) fence_virt_maintenance == 1
          unless on (job, site, domain) ALERTS{alertname="FenceVirtFenceFailed",alertstate="firing"}
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.domain }} of group {{ $labels.group }} cannot be fenced"
          description: "Its cluster cannot recover from its failure. Run fence-virtctl on {{ $labels.instance }}."
          runbook: "runbook.md#fencing-is-not-ready"

      - alert: FenceVirtNotReady
        expr: >-
          fence_virt_ready == 0
          unless on (job, site, instance) fence_virt_member_fenceable{group!=""} == 0
          unless on (job, site, instance) fence_virt_maintenance == 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "fence-virt is not ready on {{ $labels.instance }}"
          description: "Run fence-virtctl doctor there."
          runbook: "runbook.md#fencing-is-not-ready"

      - alert: FenceVirtNoHostInService
        expr: min by (job, site) (fence_virt_maintenance) == 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Every host that still reports is in maintenance"
          description: "No guest can be fenced or started. Run fence-virtctl maintenance --end on a host."
          runbook: "runbook.md#a-host-stays-in-maintenance"

      - alert: FenceVirtPeerUnresponsive
        expr: fence_virt_peer_state{state="unresponsive"} == 1 unless on (job, site, instance) fence_virt_maintenance == 1
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} neither answers nor is known to be down"
          description: "Its guests cannot be fenced. Run fence-virtctl host on {{ $labels.instance }}."
          runbook: "runbook.md#host-loss"

      - alert: FenceVirtHostDown
        expr: max by (job, site, peer) (fence_virt_peer_state{state="down"}) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} is down"
          description: "Its guests count as off. Run fence-virtctl history --all-hosts on another host."
          runbook: "runbook.md#after-the-loss"

      - alert: FenceVirtMaintenanceTooLong
        expr: max by (job, site, peer) (fence_virt_peer_state{state="maintenance"}) == 1
        for: 12h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} has been in maintenance for 12 hours"
          description: "Boot it, or run fence-virtctl maintenance --end there."
          runbook: "runbook.md#a-host-stays-in-maintenance"

      - alert: FenceVirtMemberStaysOff
        expr: max by (job, site, group, domain) (fence_virt_member_stayed_off) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.domain }} has stayed off since its fence"
          description: "Its cluster lacks a node. Run fence-virtctl on a host, which says where to start it."
          runbook: "runbook.md#a-member-stays-off"

      - alert: FenceVirtGroupSilent
        expr: >-
          time() - max by (job, site, group) (fence_virt_group_last_asked_timestamp_seconds{group!=""}) > 600
          and max by (job, site, group) (fence_virt_member_running) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster of group {{ $labels.group }} no longer monitors its fence device"
          description: "Its members run, but no host gets a request from them. Run pcs status on one of its nodes."
          runbook: "runbook.md#a-cluster-has-stopped-asking"

      - alert: FenceVirtCrashNotConfirmable
        expr: >-
          fence_virt_member_fenceable_if_crashed{group!=""} == 0 and fence_virt_member_fenceable == 1
          unless on (job, site, instance) fence_virt_maintenance == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.domain }} could not be confirmed off after a crash"
          description: "Run fence-virtctl status --json on {{ $labels.instance }} for the reason."
          runbook: "runbook.md#fencing-is-not-ready"

      # Only while all peers are up: a host that is not has an alert of its own, or is in maintenance.
      - alert: FenceVirtHostLossNeedsPerson
        expr: fence_virt_host_if_lost{outcome="needs-person"} == 1 unless on (job, site, instance) fence_virt_peer_state{state="up"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The loss of {{ $labels.host }} would need a person"
          description: "Its guests could not be fenced until then. Run fence-virtctl on {{ $labels.instance }}."
          runbook: "runbook.md#fencing-is-not-ready"

      - alert: FenceVirtPowerDeviceBroken
        expr: >-
          fence_virt_power_device_state{state=~"failing|disabled"} == 1
          and on (job, site, instance, peer) fence_virt_peer_state{state="up"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The power device {{ $labels.agent }} of {{ $labels.peer }} is {{ $labels.state }}"
          description: "Run fence-virtctl doctor on {{ $labels.instance }}."
          runbook: "runbook.md#fencing-is-not-ready"

      - alert: FenceVirtMetricsStale
        expr: time() - fence_virt_check_timestamp_seconds > 600
        labels:
          severity: warning
        annotations:
          summary: "The metrics of fence-virt on {{ $labels.instance }} are outdated"
          description: "Run systemctl status fence-virt-metrics.timer fence-virt-metrics.service there."
          runbook: "runbook.md#fencing-is-not-ready"

      - alert: FenceVirtGuestFenced
        expr: time() - max by (job, site, domain, requester) (fence_virt_fence_succeeded_timestamp_seconds) < 900
        labels:
          severity: notice
        annotations:
          summary: "{{ $labels.requester }} has fenced {{ $labels.domain }}"
          description: "Find out why, and check with pcs status that the node has returned."
          runbook: "runbook.md#why-a-node-was-fenced"
