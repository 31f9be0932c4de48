# Tests for alerts.yaml, run with `promtool test rules`. Each test lists exactly which alerts fire at
# a given time, and checks that none fires just before that time or in a similar, healthy case.
rule_files:
  - alerts.yaml
evaluation_interval: 15s

tests:
  - name: MusterAgentDown fires after a minute without a scrape
    interval: 15s
    input_series:
      - series: 'up{job="muster", instance="a"}'
        values: '1x10 0x10'
      - series: 'up{job="muster", instance="b"}'
        values: '1x30'
      - series: 'up{job="node", instance="a"}'
        values: '0x30'
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m30s
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="MusterAgentDown"}'
            value: 1

  - name: MusterMembersFailed fires once per cluster
    interval: 15s
    input_series:
      - series: 'muster_members{job="muster", instance="a", status="failed"}'
        values: '0x4 2x20'
      - series: 'muster_members{job="muster", instance="b", status="failed"}'
        values: '0x4 1x20'
      - series: 'muster_members{job="other", instance="c", status="failed"}'
        values: '0x30'
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m30s
        exp_samples:
          - labels: 'ALERTS{alertname="MusterMembersFailed", alertstate="firing", job="muster", severity="warning"}'
            value: 1

  - name: MusterHostsAbsent ignores a reboot, outlasts an agent's restart and ends with an eviction
    interval: 1m
    input_series:
      - series: 'muster_host_absent{job="muster", instance="a", member="away"}'
        values: '_x5 1x40 stale'
      - series: 'muster_host_absent{job="muster", instance="restarts", member="away"}'
        values: '_x5 1x10 stale 1x28 stale'
      - series: 'muster_host_absent{job="reboot", instance="c", member="away"}'
        values: '_x5 1x20 stale'
    promql_expr_test:
      - expr: *firing
        eval_time: 25m
        exp_samples: []
      - expr: *firing
        eval_time: 34m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 36m
        exp_samples:
          - labels: 'ALERTS{alertname="MusterHostsAbsent", alertstate="firing", job="muster", member="away", severity="warning"}'
            value: 1
      - expr: *firing
        eval_time: 48m
        exp_samples: []

  - name: MusterHostsAbsent fires for each host, and times each from its own departure
    interval: 1m
    input_series:
      - series: 'muster_hosts_absent{job="muster", instance="a"}'
        values: '1x39 2x40'
      - series: 'muster_host_absent{job="muster", instance="a", member="away"}'
        values: '1x80'
      - series: 'muster_host_absent{job="muster", instance="b", member="away"}'
        values: '1x80'
      - series: 'muster_host_absent{job="muster", instance="a", member="next"}'
        values: '_x40 1x40'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 60m
        exp_samples:
          - labels: 'ALERTS{alertname="MusterHostsAbsent", alertstate="firing", job="muster", member="away", severity="warning"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 72m
        exp_samples:
          - labels: 'ALERTS{alertname="MusterHostsAbsent", alertstate="firing", job="muster", member="away", severity="warning"}'
            value: 1
          - labels: 'ALERTS{alertname="MusterHostsAbsent", alertstate="firing", job="muster", member="next", severity="warning"}'
            value: 1

  - name: MusterMembersMissing needs more than half missing and ignores leaves
    interval: 1m
    input_series:
      - series: 'muster_members{job="muster", instance="a", status="alive"}'
        values: '10x30 4x30'
      - series: 'muster_members{job="muster", instance="b", status="alive"}'
        values: '10x30 5x30'
      - series: 'muster_members{job="muster", instance="leaves", status="alive"}'
        values: '10x30 4x30'
      - series: 'muster_members{job="muster", instance="a", status="left"}'
        values: '3x60'
      - series: 'muster_members{job="muster", instance="b", status="left"}'
        values: '0x60'
      - series: 'muster_members{job="muster", instance="leaves", status="left"}'
        values: '3x30 9x30'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - labels: '{alertname="MusterMembersMissing", instance="a"}'
            value: 1
      - expr: *firing
        eval_time: 31m
        exp_samples: []

  - name: MusterMembersMissing lasts until the members return or are removed, and ignores gradual failures
    interval: 1m
    input_series:
      - series: 'muster_members{job="muster", instance="returns", status="alive"}'
        values: '10x4 4x65 10x5'
      - series: 'muster_members{job="muster", instance="returns", status="failed"}'
        values: '0x4 6x65 0x5'
      - series: 'muster_members{job="muster", instance="returns", status="left"}'
        values: '0x76'
      - series: 'muster_members{job="muster", instance="removes", status="alive"}'
        values: '10x4 4x71'
      - series: 'muster_members{job="muster", instance="removes", status="failed"}'
        values: '0x4 6x65 0x5'
      - series: 'muster_members{job="muster", instance="removes", status="left"}'
        values: '0x70 6x5'
      - series: 'muster_members{job="muster", instance="replaces", status="alive"}'
        values: '10x76'
      - series: 'muster_members{job="muster", instance="replaces", status="failed"}'
        values: '0+1x76'
      - series: 'muster_members{job="muster", instance="replaces", status="left"}'
        values: '0x76'
    promql_expr_test:
      - expr: &missing count by (alertname, instance) (ALERTS{alertname="MusterMembersMissing", alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - labels: '{alertname="MusterMembersMissing", instance="returns"}'
            value: 1
          - labels: '{alertname="MusterMembersMissing", instance="removes"}'
            value: 1
      - expr: *missing
        eval_time: 72m
        exp_samples: []

  - name: MusterMemberFlapping ignores a single flap
    interval: 1m
    input_series:
      - series: 'muster_members_flapped_total{job="muster", instance="a"}'
        values: '0x20 1x20'
      - series: 'muster_members_flapped_total{job="flaps", instance="b"}'
        values: '0x20 1x2 2x2 3x2 5x20'
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="MusterMemberFlapping", job="flaps"}'
            value: 1
      - expr: *firing
        eval_time: 22m
        exp_samples: []
      - expr: *firing
        eval_time: 60m
        exp_samples: []

  - name: MusterSuspicionStorm scales with cluster size
    interval: 15s
    input_series:
      - series: 'muster_member_changes_total{job="muster", instance="a", change="suspect"}'
        values: '0x40 0+1x40'
      - series: 'muster_members{job="muster", instance="a", status="alive"}'
        values: '10x90'
      - series: 'muster_member_changes_total{job="large", instance="b", change="suspect"}'
        values: '0x40 0+1x40'
      - series: 'muster_members{job="large", instance="b", status="alive"}'
        values: '100x90'
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="MusterSuspicionStorm", job="muster"}'
            value: 1

  - name: MusterQuorumLost fires without MusterNoLeader
    interval: 15s
    input_series:
      - series: 'muster_quorum{job="muster", instance="a"}'
        values: '1x4 0x20'
      - series: 'muster_leader_known{job="muster", instance="a"}'
        values: '1x4 0x20'
      - series: 'muster_leader_self{job="muster", instance="a"}'
        values: '1x4 0x20'
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="MusterQuorumLost"}'
            value: 1

  - name: MusterWithoutQuorum fires for an isolated agent
    interval: 15s
    input_series:
      - series: 'muster_quorum{job="muster", instance="a"}'
        values: '0x20'
      - series: 'muster_quorum{job="muster", instance="b"}'
        values: '1x20'
      - series: 'muster_leader_known{job="muster", instance="a"}'
        values: '0x20'
      - series: 'muster_leader_known{job="muster", instance="b"}'
        values: '1x20'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{alertname="MusterWithoutQuorum", instance="a"}'
            value: 1

  - name: MusterNoLeader ignores a short gap and a cluster with a leader
    interval: 15s
    input_series:
      - series: 'muster_quorum{job="muster", instance="a"}'
        values: '1x40'
      - series: 'muster_leader_known{job="muster", instance="a"}'
        values: '1x4 0x3 1x4 0x20'
      - series: 'muster_leader_known{job="view", instance="b"}'
        values: '1x40'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m30s
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="MusterNoLeader", job="muster"}'
            value: 1

  - name: MusterTwoLeaders ignores a leadership transfer
    interval: 15s
    input_series:
      - series: 'muster_leader_self{job="muster", instance="a"}'
        values: '1x20'
      - series: 'muster_leader_self{job="muster", instance="b"}'
        values: '0x4 1x20'
      - series: 'muster_leader_self{job="other", instance="c"}'
        values: '1x8 0x20'
      - series: 'muster_leader_self{job="other", instance="d"}'
        values: '0x8 1x20'
    promql_expr_test:
      - expr: *firing
        eval_time: 1m15s
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="MusterTwoLeaders", job="muster"}'
            value: 1

  - name: view and ring alerts ignore brief disagreement
    interval: 1m
    input_series:
      - series: 'muster_view_fingerprint{job="muster", instance="a"}'
        values: '281474976710655x20'
      - series: 'muster_view_fingerprint{job="muster", instance="b"}'
        values: '281474976710655x4 281474976710654x16'
      - series: 'muster_ring_fingerprint{job="muster", instance="a", ring="default"}'
        values: '7x20'
      - series: 'muster_ring_fingerprint{job="muster", instance="b", ring="default"}'
        values: '7x4 8x16'
      - series: 'muster_ring_fingerprint{job="muster", instance="a", ring="web"}'
        values: '7x4 9x16'
      - series: 'muster_ring_fingerprint{job="muster", instance="b", ring="web"}'
        values: '7x6 9x14'
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, ring) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - labels: '{alertname="MusterRingDisagreement", ring="default"}'
            value: 1
          - labels: '{alertname="MusterViewDisagreement"}'
            value: 1

  - name: hook alerts fire for paused hooks, late hooks and dead letters
    interval: 1m
    input_series:
      - series: 'muster_hook_stopped{job="muster", instance="a", hook="page"}'
        values: '0x4 1x20'
      - series: 'muster_hook_oldest_seconds{job="muster", instance="a", hook="slow"}'
        values: '0 0 0 0 0 0+60x20'
      - series: 'muster_hook_dead_letters{job="muster", instance="a", hook="page"}'
        values: '0x4 1x20'
      - series: 'muster_hook_events_total{job="muster", instance="a", hook="page", fate="skipped"}'
        values: '0x4 9x20'
      - series: 'muster_hook_events_total{job="muster", instance="a", hook="slow", fate="skipped"}'
        values: '0x4 9x20'
    promql_expr_test:
      - expr: count by (alertname, hook) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, hook) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - labels: '{alertname="MusterHookDeadLetters", hook="page"}'
            value: 1
          - labels: '{alertname="MusterHookLate", hook="slow"}'
            value: 1
          - labels: '{alertname="MusterHookStopped", hook="page"}'
            value: 1

  - name: MusterHookLate gives an agent time to catch up after a long shutdown
    interval: 1m
    input_series:
      - series: 'muster_hook_oldest_seconds{job="muster", instance="a", hook="slow"}'
        values: '200000+60x10'
      - series: 'muster_uptime_seconds{job="muster", instance="a"}'
        values: '0+60x10'
    promql_expr_test:
      - expr: count by (hook) (ALERTS{alertname="MusterHookLate"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, hook) (ALERTS{alertname="MusterHookLate", alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="MusterHookLate", hook="slow"}'
            value: 1

  - name: MusterHookLate ignores the wait of the hook absent, but no other hook
    interval: 1m
    input_series:
      - series: 'muster_hook_oldest_seconds{job="muster", instance="a", hook="absent"}'
        values: '0+60x30'
      - series: 'muster_hook_oldest_seconds{job="muster", instance="a", hook="absentees"}'
        values: '0x15 0+60x14'
      - series: 'muster_hook_dead_letters{job="muster", instance="a", hook="absent"}'
        values: '0x20 1x9'
    promql_expr_test:
      - expr: count by (alertname, hook) (ALERTS)
        eval_time: 15m
        exp_samples: []
      - expr: count by (alertname, hook) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="MusterHookDeadLetters", hook="absent"}'
            value: 1
          - labels: '{alertname="MusterHookLate", hook="absentees"}'
            value: 1

  - name: MusterHookDeadLetters lasts while a letter exists, also during a restart, and no longer
    interval: 1m
    input_series:
      - series: 'muster_hook_dead_letters{job="muster", instance="a", hook="kept"}'
        values: '0x4 1x34 stale _x4 1x14 0x10'
      - series: 'muster_hook_events_total{job="muster", instance="a", hook="kept", fate="dead"}'
        values: '0x4 1x34 stale _x4 0x25'
      - series: 'muster_hook_dead_letters{job="muster", instance="a", hook="replayed"}'
        values: '0x4 1x2 0x60'
      - series: 'muster_hook_events_total{job="muster", instance="a", hook="replayed", fate="dead"}'
        values: '0x4 1x63'
      - series: 'muster_hook_dead_letters{job="muster", instance="a", hook="unconfigured"}'
        values: '0x4 1x2 stale'
    promql_expr_test:
      - expr: &hooks count by (alertname, hook) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: *hooks
        eval_time: 9m
        exp_samples:
          - &kept
            labels: '{alertname="MusterHookDeadLetters", hook="kept"}'
            value: 1
          - labels: '{alertname="MusterHookDeadLetters", hook="unconfigured"}'
            value: 1
      - expr: *hooks
        eval_time: 43m
        exp_samples: [*kept]
      - expr: *hooks
        eval_time: 59m
        exp_samples: [*kept]
      - expr: *hooks
        eval_time: 61m
        exp_samples: []

  - name: MusterHookEventsLost fires for new losses only
    interval: 1m
    input_series:
      - series: 'muster_hook_events_total{job="muster", instance="a", hook="slow", fate="lost"}'
        values: '0x4 7x30'
      - series: 'muster_hook_events_total{job="muster", instance="a", hook="page", fate="lost"}'
        values: '7x35'
    promql_expr_test:
      - expr: *hooks
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="MusterHookEventsLost", hook="slow"}'
            value: 1
      - expr: *hooks
        eval_time: 30m
        exp_samples: []

  - name: storage alerts fire for an unwritable journal and lost changes
    interval: 1m
    input_series:
      - series: 'muster_writable{job="muster", instance="a", file="journal"}'
        values: '1x4 0x20'
      - series: 'muster_writable{job="muster", instance="a", file="state"}'
        values: '1x24'
      - series: 'muster_journal_lost_total{job="muster", instance="a"}'
        values: '0x4 40x40'
      - series: 'muster_journal_lost_total{job="muster", instance="b"}'
        values: '40x44'
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance, file) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="MusterNotWritable", instance="a", file="journal"}'
            value: 1
          - labels: '{alertname="MusterHistoryLost", instance="a"}'
            value: 1

  - name: MusterLoopLag fires after 5 minutes
    interval: 15s
    input_series:
      - series: 'muster_loop_lag_seconds_bucket{job="muster", instance="late", le="0.1"}'
        values: '0+90x60'
      - series: 'muster_loop_lag_seconds_bucket{job="muster", instance="late", le="0.2"}'
        values: '0+100x60'
      - series: 'muster_loop_lag_seconds_bucket{job="muster", instance="late", le="+Inf"}'
        values: '0+100x60'
      - series: 'muster_loop_lag_seconds_bucket{job="muster", instance="well", le="0.1"}'
        values: '0+1000x60'
      - series: 'muster_loop_lag_seconds_bucket{job="muster", instance="well", le="0.2"}'
        values: '0+1001x60'
      - series: 'muster_loop_lag_seconds_bucket{job="muster", instance="well", le="+Inf"}'
        values: '0+1001x60'
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="MusterLoopLag", instance="late"}'
            value: 1

  - name: decryption failures alert quickly, other rejections only if sustained
    interval: 15s
    input_series:
      - series: 'muster_rejected_total{job="muster", instance="a", reason="decrypt"}'
        values: '0x8 0+1x40'
      - series: 'muster_rejected_total{job="muster", instance="b", reason="decrypt"}'
        values: '50x48'
      - series: 'muster_rejected_total{job="muster", instance="b", reason="crc"}'
        values: '0+3x48'
      - series: 'muster_rejected_total{job="muster", instance="c", reason="crc"}'
        values: '0x8 1x40'
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname, instance, reason) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="MusterPacketsUndeciphered", instance="a", reason="decrypt"}'
            value: 1
          - labels: '{alertname="MusterPacketsRejected", instance="b", reason="crc"}'
            value: 1

  - name: MusterFarBehind ignores a few missed beacons
    interval: 15s
    input_series:
      - series: 'muster_convergence_lag_seconds{job="muster", instance="a"}'
        values: '0x4 0+15x20'
      - series: 'muster_convergence_lag_seconds{job="muster", instance="b"}'
        values: '0x4 0+15x6 0x14'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m30s
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="MusterFarBehind", instance="a"}'
            value: 1

  - name: MusterLogLinesDropped fires for new drops only
    interval: 1m
    input_series:
      - series: 'muster_log_lines_dropped_total{job="muster", instance="a"}'
        values: '0x4 2x40'
      - series: 'muster_log_lines_dropped_total{job="muster", instance="b"}'
        values: '2x44'
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="MusterLogLinesDropped", instance="a"}'
            value: 1
      - expr: *firing
        eval_time: 30m
        exp_samples: []

  - name: MusterUnhealthy needs a sustained high score
    interval: 1m
    input_series:
      - series: 'muster_health_score{job="muster", instance="a"}'
        values: '3x20'
      - series: 'muster_health_score{job="muster", instance="b"}'
        values: '2x20'
      - series: 'muster_health_score{job="muster", instance="c"}'
        values: '8x3 0x3 8x3 0x11'
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - labels: '{alertname="MusterUnhealthy", instance="a"}'
            value: 1

  - name: MusterServiceDown needs every agent to see no healthy instance
    interval: 15s
    input_series:
      - series: 'muster_service_instances{job="muster", instance="a", service="web", health="healthy"}'
        values: '2x3 0x20'
      - series: 'muster_service_instances{job="muster", instance="a", service="db", health="healthy"}'
        values: '0x24'
      - series: 'muster_service_instances{job="muster", instance="b", service="db", health="healthy"}'
        values: '1x24'
    promql_expr_test:
      - expr: *firing
        eval_time: 1m45s
        exp_samples: []
      - expr: count by (alertname, service) (ALERTS{alertstate="firing"})
        eval_time: 2m15s
        exp_samples:
          - labels: '{alertname="MusterServiceDown", service="web"}'
            value: 1

  - name: Lost and refused locks fire, and released locks and a brief outage do not
    interval: 15s
    input_series:
      - series: 'muster_lock_events_total{job="muster", instance="a", event="released"}'
        values: '0+1x20'
      - series: 'muster_lock_failures_total{job="muster", instance="a", reason="unavailable"}'
        values: '0 3x19'
      - series: 'muster_lock_events_total{job="muster", instance="a", event="lost"}'
        values: '0x8 1x11'
      - series: 'muster_lock_failures_total{job="muster", instance="b", reason="refused"}'
        values: '0x8 1x11'
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m15s
        exp_samples:
          - labels: '{alertname="MusterLockLost", instance="a"}'
            value: 1
          - labels: '{alertname="MusterLockRefused", instance="b"}'
            value: 1
