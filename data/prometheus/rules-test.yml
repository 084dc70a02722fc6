# SPDX-License-Identifier: LGPL-2.1-or-later
# promtool test rules rules-test.yml
rule_files: [fence-virt.rules.yml]
evaluation_interval: 1m
tests:
  - name: a member alerts after three minutes, alone, and not for a short outage or with Default=allow
    interval: 1m
    input_series:
      - {series: 'fence_virt_ready{instance="kvm1"}', values: 1 1 0+0x20}
      - {series: 'fence_virt_member_fenceable{instance="kvm1",group="web",domain="web1"}', values: 1 1 0 0 1+0x18}
      - {series: 'fence_virt_member_fenceable{instance="kvm1",group="web",domain="web2"}', values: 1 1 0+0x20}
      - {series: 'fence_virt_member_fenceable_if_crashed{instance="kvm1",group="web",domain="web2"}', values: 1 1 0+0x20}
      - {series: 'fence_virt_member_fenceable{instance="kvm2",domain="template"}', values: 0+0x22}
    alert_rule_test:
      - {eval_time: 4m, alertname: FenceVirtMemberNotFenceable}
      - eval_time: 5m
        alertname: FenceVirtMemberNotFenceable
        exp_alerts:
          - exp_labels: {severity: critical, instance: kvm1, group: web, domain: web2}
            exp_annotations:
              summary: web2 of group web cannot be fenced
              description: Its cluster cannot recover from its failure. Run fence-virtctl on kvm1.
      - {eval_time: 20m, alertname: FenceVirtNotReady}
      - {eval_time: 20m, alertname: FenceVirtCrashNotConfirmable}

  - name: a dead executor alerts although the members disappear
    interval: 1m
    input_series:
      - {series: 'fence_virt_ready{instance="kvm1"}', values: 1 1 0+0x10}
      - {series: 'fence_virt_member_fenceable{instance="kvm1",group="web",domain="web1"}', values: 1 1 stale}
      - {series: 'fence_virt_ready{instance="kvm2"}', values: 1+0x12}
    alert_rule_test:
      - {eval_time: 4m, alertname: FenceVirtNotReady}
      - eval_time: 5m
        alertname: FenceVirtNotReady
        exp_alerts:
          - exp_labels: {severity: critical, instance: kvm1}
            exp_annotations:
              summary: fence-virt is not ready on kvm1
              description: Run fence-virtctl doctor there.

  - name: a peer alerts until it is confirmed down
    interval: 1m
    input_series:
      - {series: 'fence_virt_peer_state{instance="kvm1",peer="kvm2",state="unresponsive"}', values: 0 1+0x5 0+0x5}
      - {series: 'fence_virt_peer_state{instance="kvm1",peer="kvm2",state="down"}', values: 0+0x6 1+0x5}
    alert_rule_test:
      - eval_time: 5m
        alertname: FenceVirtPeerUnresponsive
        exp_alerts:
          - exp_labels: {severity: warning, instance: kvm1, peer: kvm2, state: unresponsive}
            exp_annotations:
              summary: kvm2 neither answers nor is known to be down
              description: Its guests cannot be fenced. Run fence-virtctl host on kvm1.
      - {eval_time: 12m, alertname: FenceVirtPeerUnresponsive}

  - name: a loss that needs a person and a broken device warn, but not during maintenance
    interval: 1m
    input_series:
      - {series: 'fence_virt_peer_state{instance="kvm1",peer="kvm2",state="up"}', values: 1+0x15 0+0x20}
      - {series: 'fence_virt_host_if_lost{instance="kvm1",host="kvm1",outcome="needs-person"}', values: 0+0x15 1+0x20}
      - {series: 'fence_virt_host_if_lost{instance="kvm1",host="kvm1",outcome="power-off"}', values: 1+0x15 0+0x20}
      - {series: 'fence_virt_host_if_lost{instance="kvm1",host="kvm2",outcome="needs-person"}', values: 1+0x15 stale}
      - {series: 'fence_virt_power_device_state{instance="kvm1",peer="kvm2",device="1",agent="fence_redfish",state="failing"}', values: 1+0x36}
      - {series: 'fence_virt_power_device_state{instance="kvm1",peer="kvm2",device="1",agent="fence_redfish",state="disabled"}', values: 0+0x36}
    alert_rule_test:
      - eval_time: 15m
        alertname: FenceVirtHostLossNeedsPerson
        exp_alerts:
          - exp_labels: {severity: warning, instance: kvm1, host: kvm2, outcome: needs-person}
            exp_annotations:
              summary: The loss of kvm2 would need a person
              description: Its guests could not be fenced until then. Run fence-virtctl on kvm1.
      - eval_time: 15m
        alertname: FenceVirtPowerDeviceBroken
        exp_alerts:
          - exp_labels: {severity: warning, instance: kvm1, peer: kvm2, device: "1", agent: fence_redfish, state: failing}
            exp_annotations:
              summary: The power device fence_redfish of kvm2 is failing
              description: Run fence-virtctl doctor on kvm1.
      - {eval_time: 35m, alertname: FenceVirtHostLossNeedsPerson}
      - {eval_time: 35m, alertname: FenceVirtPowerDeviceBroken}

  - name: a running member on shared storage warns
    interval: 1m
    input_series:
      - {series: 'fence_virt_member_fenceable{instance="kvm1",group="db",domain="db1"}', values: 1+0x20}
      - {series: 'fence_virt_member_fenceable_if_crashed{instance="kvm1",group="db",domain="db1"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: FenceVirtCrashNotConfirmable
        exp_alerts:
          - exp_labels: {severity: warning, instance: kvm1, group: db, domain: db1}
            exp_annotations:
              summary: db1 could not be confirmed off after a crash
              description: Run fence-virtctl status --json on kvm1 for the reason.

  - name: a file that is no longer updated warns
    interval: 1m
    input_series:
      - {series: 'fence_virt_check_timestamp_seconds{instance="kvm1"}', values: 0 60 120+0x20}
      - {series: 'fence_virt_check_timestamp_seconds{instance="kvm2"}', values: 0+60x22}
    alert_rule_test:
      - {eval_time: 12m, alertname: FenceVirtMetricsStale}
      - eval_time: 13m
        alertname: FenceVirtMetricsStale
        exp_alerts:
          - exp_labels: {severity: warning, instance: kvm1}
            exp_annotations:
              summary: The metrics of fence-virt on kvm1 are outdated
              description: Run systemctl status fence-virt-metrics.timer fence-virt-metrics.service there.
