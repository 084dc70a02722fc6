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
              runbook: runbook.md#fencing-is-not-ready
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
              runbook: runbook.md#fencing-is-not-ready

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
              runbook: runbook.md#host-loss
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
              runbook: runbook.md#fencing-is-not-ready
      - eval_time: 15m
        alertname: FenceVirtPowerDeviceBroken
        exp_alerts:
          - exp_labels: {severity: warning, instance: kvm1, peer: kvm2, device: "1", agent: fence_redfish, state: failing}
            exp_annotations:
              summary: The power device fence_redfish of kvm2 is failing
              description: Run fence-virtctl doctor on kvm1.
              runbook: runbook.md#fencing-is-not-ready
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
              runbook: runbook.md#fencing-is-not-ready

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
              runbook: runbook.md#fencing-is-not-ready

  - name: maintenance is quiet for twelve hours
    interval: 1m
    input_series:
      - {series: 'fence_virt_maintenance{instance="kvm1"}', values: 0+0x730}
      - {series: 'fence_virt_maintenance{instance="kvm2"}', values: 1+0x730}
      - {series: 'fence_virt_ready{instance="kvm2"}', values: 0+0x730}
      - {series: 'fence_virt_member_fenceable{instance="kvm2",group="web",domain="web1"}', values: 0+0x730}
      - {series: 'fence_virt_peer_state{instance="kvm2",peer="kvm1",state="unresponsive"}', values: 1+0x730}
      - {series: 'fence_virt_peer_state{instance="kvm1",peer="kvm2",state="maintenance"}', values: 1+0x730}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 719m, exp_samples: []}
      - expr: ALERTS
        eval_time: 721m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtMaintenanceTooLong",alertstate="firing",peer="kvm2",severity="warning"}', value: 1}]

  - name: the loss of the last host in service is critical
    interval: 1m
    input_series:
      - {series: 'fence_virt_maintenance{instance="kvm1"}', values: 0+0x9 stale}
      - {series: 'fence_virt_maintenance{instance="kvm2"}', values: 1+0x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 12m, exp_samples: []}
      - expr: ALERTS
        eval_time: 14m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtNoHostInService",alertstate="firing",severity="critical"}', value: 1}]

  - name: a failed fence alerts until any host has fenced that domain, which is a notice for a quarter of an hour
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{instance="kvm1",domain="web2",requester="web1"}', values: 0+0x30}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{instance="kvm2",domain="web2",requester="web3"}', values: _x5 300+0x25}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{instance="kvm3",domain="web2",requester="web3"}', values: _x5 300+0x25}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 3m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtFenceFailed",alertstate="firing",domain="web2",severity="critical"}', value: 1}]
      - expr: ALERTS
        eval_time: 6m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtGuestFenced",alertstate="firing",domain="web2",requester="web3",severity="notice"}', value: 1}]
      - {expr: ALERTS, eval_time: 21m, exp_samples: []}

  - name: a fence that waits alerts without having failed
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_waiting_seconds{instance="kvm1",domain="web2",requester="web1"}', values: 10+60x5}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 2m, exp_samples: []}
      - expr: ALERTS
        eval_time: 3m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtFenceFailed",alertstate="firing",domain="web2",severity="critical"}', value: 1}]

  - name: requesters that take turns raise one alert, which stands for that of the member too
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{instance="kvm1",domain="web3",requester="web1"}', values: 0 stale 120 stale 240 stale 360}
      - {series: 'fence_virt_fence_failed_timestamp_seconds{instance="kvm1",domain="web3",requester="web2"}', values: _ 60 stale 180 stale 300 stale}
      - {series: 'fence_virt_member_fenceable{instance="kvm1",group="web",domain="web3"}', values: 0+0x6}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtFenceFailed",alertstate="firing",domain="web3",severity="critical"}', value: 1}]
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])'
        eval_time: 6m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",alertstate="firing",domain="web3",severity="critical"}', value: 5}]

  - name: a group is silent only if no host is asked, and a member runs
    interval: 1m
    input_series:
      - {series: 'fence_virt_group_last_asked_timestamp_seconds{instance="kvm1",group="web"}', values: 0+0x20}
      - {series: 'fence_virt_group_last_asked_timestamp_seconds{instance="kvm2",group="web"}', values: 0+60x20}
      - {series: 'fence_virt_member_running{instance="kvm1",group="web",domain="web1"}', values: 1+0x20}
      - {series: 'fence_virt_group_last_asked_timestamp_seconds{instance="kvm1",group="db"}', values: 0+0x20}
      - {series: 'fence_virt_member_running{instance="kvm1",group="db",domain="db1"}', values: 1+0x20}
      - {series: 'fence_virt_group_last_asked_timestamp_seconds{instance="kvm1",group="test"}', values: 0+0x20}
      - {series: 'fence_virt_member_running{instance="kvm1",group="test",domain="test1"}', values: 0+0x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 15m, exp_samples: []}
      - expr: ALERTS
        eval_time: 16m
        exp_samples: [{labels: 'ALERTS{alertname="FenceVirtGroupSilent",alertstate="firing",group="db",severity="warning"}', value: 1}]

  - name: a split has healed once the requester is fenced, also if the host that says so is lost
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 10+0x20}
      - {series: 'fence_virt_fence_failed_request_timestamp_seconds{domain="web2",requester="web1",requester_domain="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 10+0x20}
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web1",requester="web2",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 10+0x7 stale}
      - {series: 'fence_virt_fence_failed_request_timestamp_seconds{domain="web1",requester="web2",requester_domain="web2",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 10+0x7 stale}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{domain="web1",requester="web2",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: _x4 240+0x3 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})', eval_time: 5m, exp_samples: []}
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})', eval_time: 15m, exp_samples: []}

  - name: that holds for a requester with an address, whose last attempt ends after its own fence
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="192.0.2.1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 50+0x10}
      - {series: 'fence_virt_fence_failed_request_timestamp_seconds{domain="web2",requester="192.0.2.1",requester_domain="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 20+0x10}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{domain="web1",requester="192.0.2.2",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 30+0x10}
    promql_expr_test:
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})', eval_time: 5m, exp_samples: []}

  - name: a requester that fails after its own fence alerts
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 50+0x10}
      - {series: 'fence_virt_fence_failed_request_timestamp_seconds{domain="web2",requester="web1",requester_domain="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 40+0x10}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{domain="web1",requester="web2",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 30+0x10}
    promql_expr_test:
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 5m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",site="a"}', value: 1}]

  - name: a fence that is repeated alerts once for both hosts, also between the rechecks of Pacemaker
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 0+60x3 180+0x15 1200+0x30}
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="web1",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 0+60x3 180+0x15 1200+0x30}
    promql_expr_test:
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 3m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",site="a"}', value: 1}]
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 19m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",site="a"}', value: 1}]
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 21m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",site="a"}', value: 1}]
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})', eval_time: 41m, exp_samples: []}

  - name: a fence that Pacemaker has given up on alerts until it succeeds
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 0+0x55}
      - {series: 'fence_virt_fence_failures{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 10+0x55}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{domain="web2",requester="web1",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: _x50 3000+0x5}
    promql_expr_test:
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 49m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",site="a"}', value: 1}]
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})', eval_time: 51m, exp_samples: []}

  - name: a fence at another site resolves nothing
    interval: 1m
    input_series:
      - {series: 'fence_virt_fence_failed_timestamp_seconds{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 10+0x10}
      - {series: 'fence_virt_fence_failed_request_timestamp_seconds{domain="web2",requester="web1",requester_domain="web1",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 10+0x10}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{domain="web2",requester="web1",instance="kvm1",hostname="kvm1",job="node",site="b"}', values: 20+0x10}
      - {series: 'fence_virt_fence_succeeded_timestamp_seconds{domain="web1",requester="web2",instance="kvm1",hostname="kvm1",job="node",site="b"}', values: 20+0x10}
    promql_expr_test:
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 5m
        exp_samples: [{labels: '{alertname="FenceVirtFenceFailed",site="a"}', value: 1}]

  - name: a rolling maintenance is quiet, and does not hide another site that has no host in service
    interval: 1m
    input_series:
      - {series: 'fence_virt_maintenance{instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 1+0x9 0+0x10}
      - {series: 'fence_virt_ready{instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 0+0x10 1+0x9}
      - {series: 'fence_virt_maintenance{instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 0+0x8 1+0x11}
      - {series: 'fence_virt_ready{instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 1+0x8 0+0x11}
      - {series: 'fence_virt_maintenance{instance="kvm1",hostname="kvm1",job="node",site="b"}', values: 1+0x20}
    promql_expr_test:
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples: [{labels: '{alertname="FenceVirtNoHostInService",site="b"}', value: 1}]
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{alertname="FenceVirtNoHostInService",site="b"}', value: 1}]
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{alertname="FenceVirtNoHostInService",site="b"}', value: 1}]

  - name: a member that stays off warns once, after ten minutes
    interval: 1m
    input_series:
      - {series: 'fence_virt_member_stayed_off{group="web",domain="web2",instance="kvm1",hostname="kvm1",job="node",site="a"}', values: 1+0x14 0+0x5}
      - {series: 'fence_virt_member_stayed_off{group="web",domain="web2",instance="kvm2",hostname="kvm2",job="node",site="a"}', values: 1+0x14 0+0x5}
    promql_expr_test:
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - expr: 'count by (alertname, site) (ALERTS{alertstate="firing",severity="warning"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="FenceVirtMemberStaysOff",site="a"}', value: 1}]
      - {expr: 'count by (alertname, site) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: []}
