# SPDX-License-Identifier: LGPL-2.1-or-later
# Alert rules for the metrics of fence-virt-metrics(8). The delays cover a reboot of a guest and a restart of a service.
groups:
  - name: fence-virt
    rules:
      # The empty group is that of Default=allow, which also covers domains that no cluster fences.
      - alert: FenceVirtMemberNotFenceable
        expr: fence_virt_member_fenceable{group!=""} == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.domain }} of group {{ $labels.group }} cannot be fenced"
          description: "Its cluster cannot recover from its failure. Run fence-virtctl on {{ $labels.instance }}."

      - alert: FenceVirtNotReady
        expr: fence_virt_ready == 0 unless on (instance) fence_virt_member_fenceable{group!=""} == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "fence-virt is not ready on {{ $labels.instance }}"
          description: "Run fence-virtctl doctor there."

      - alert: FenceVirtPeerUnresponsive
        expr: fence_virt_peer_state{state="unresponsive"} == 1
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} neither answers nor is known to be down"
          description: "Its guests cannot be fenced. Run fence-virtctl host on {{ $labels.instance }}."

      - alert: FenceVirtCrashNotConfirmable
        expr: fence_virt_member_fenceable_if_crashed{group!=""} == 0 and fence_virt_member_fenceable == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.domain }} could not be confirmed off after a crash"
          description: "Run fence-virtctl status --json on {{ $labels.instance }} for the reason."

      # Only while all peers are up: a host that is not has an alert of its own, or is in maintenance.
      - alert: FenceVirtHostLossNeedsPerson
        expr: fence_virt_host_if_lost{outcome="needs-person"} == 1 unless on (instance) fence_virt_peer_state{state="up"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The loss of {{ $labels.host }} would need a person"
          description: "Its guests could not be fenced until then. Run fence-virtctl on {{ $labels.instance }}."

      - alert: FenceVirtPowerDeviceBroken
        expr: fence_virt_power_device_state{state=~"failing|disabled"} == 1 and on (instance, peer) fence_virt_peer_state{state="up"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The power device {{ $labels.agent }} of {{ $labels.peer }} is {{ $labels.state }}"
          description: "Run fence-virtctl doctor on {{ $labels.instance }}."

      - alert: FenceVirtMetricsStale
        expr: time() - fence_virt_check_timestamp_seconds > 600
        labels:
          severity: warning
        annotations:
          summary: "The metrics of fence-virt on {{ $labels.instance }} are outdated"
          description: "Run systemctl status fence-virt-metrics.timer fence-virt-metrics.service there."
