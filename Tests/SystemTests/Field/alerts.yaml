# Cases for the alerts: promtool test rules alerts.yaml
# Each gives 20 minutes of metrics, and names all alerts that fire at their end.
rule_files: [../../../docs/monitoring/alerts.yaml]
tests:
  - name: a member has died
    interval: 1m
    input_series:
      - {series: 'shoal_members_died_total{job="shoal"}', values: 0x16 1x4}
    promql_expr_test: [{expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalMemberDied"}', value: 1}]}]
  - name: an agent does not answer
    interval: 1m
    input_series:
      - {series: 'up{job="shoal"}', values: 0x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalAgentNotReached"}', value: 1}]}]
  - name: an agent has not joined
    interval: 1m
    input_series:
      - {series: 'shoal_admitted{job="shoal"}', values: 0x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalNotJoined"}', value: 1}]}]
  - name: a member is isolated
    interval: 1m
    input_series:
      - {series: 'shoal_isolated{job="shoal"}', values: 1x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalIsolated"}', value: 1}]}]
  - name: member lists differ
    interval: 1m
    input_series:
      - {series: 'shoal_converged{job="shoal"}', values: 0x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalViewsDiffer"}', value: 1}]}]
  - name: there is no coordinator
    interval: 1m
    input_series:
      - {series: 'shoal_coordinator_known{job="shoal"}', values: 0x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalNoCoordinator"}', value: 1}]}]
  - name: there are two coordinators
    interval: 1m
    input_series:
      - {series: 'shoal_coordinating{job="shoal"}', values: 1x20}
      - {series: 'shoal_coordinating{job="shoal",instance="b"}', values: 1x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalTwoCoordinators"}', value: 1}]}]
  - name: the certificate of the HTTP API has a day left
    interval: 1m
    input_series:
      - {series: 'shoal_admin_certificate_end_timestamp_seconds{job="shoal"}', values: 86400x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalCertificateEnds"}', value: 1}]}]
  - name: an identity of 90 days has a day left
    interval: 1m
    input_series:
      - {series: 'shoal_certificate_remaining_seconds{job="shoal"}', values: 86400x20}
      - {series: 'shoal_certificate_validity_seconds{job="shoal"}', values: 7776000x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalIdentityEnds"}', value: 1}]}]
  - name: packets are forged
    interval: 1m
    input_series:
      - {series: 'shoal_rejected_forged_total{job="shoal"}', values: 0+120x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalForgedPackets"}', value: 1}]}]
  - name: packets have another key
    interval: 1m
    input_series:
      - {series: 'shoal_rejected_unknown_key_total{job="shoal"}', values: 0+60x20}
      - {series: 'shoal_handshakes_failed_total{job="shoal"}', values: 0x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalOtherKey"}', value: 1}]}]
  - name: the event loop lags
    interval: 1m
    input_series:
      - {series: 'shoal_timer_lag_seconds_total{job="shoal"}', values: 0+10x20}
      - {series: 'shoal_timers_total{job="shoal"}', values: 0+100x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalSlow"}', value: 1}]}]
  - name: health is failing
    interval: 1m
    input_series:
      - {series: 'shoal_health{job="shoal"}', values: 2x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalFailing"}', value: 1}]}]
  - name: health is degraded
    interval: 1m
    input_series:
      - {series: 'shoal_health{job="shoal"}', values: 1x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalDegraded"}', value: 1}]}]
  - name: partitions have restarted
    interval: 1m
    input_series:
      - {series: 'shoal_partitions_restarted{job="shoal"}', values: 3x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalEntriesLost"}', value: 1}]}]
  - name: entries were set aside
    interval: 1m
    input_series:
      - {series: 'shoal_partitions_restarted{job="shoal"}', values: 0x20}
      - {series: 'shoal_store_set_aside_files{job="shoal"}', values: 1x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalEntriesLost"}', value: 1}]}]
  - name: partitions are under-replicated
    interval: 1m
    input_series:
      - {series: 'shoal_partitions_incomplete{job="shoal"}', values: 3x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalPartitionsIncomplete"}', value: 1}]}]
  - name: two of three voters are up
    interval: 1m
    input_series:
      - {series: 'shoal_voters{job="shoal"}', values: 3x20}
      - {series: 'shoal_voters_alive{job="shoal"}', values: 2x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalVoterMarginLost"}', value: 1}]}]
  - name: three of four voters are up
    interval: 1m
    input_series:
      - {series: 'shoal_voters{job="shoal"}', values: 4x20}
      - {series: 'shoal_voters_alive{job="shoal"}', values: 3x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalVoterMarginLost"}', value: 1}]}]
  - name: four of five voters are up
    interval: 1m
    input_series:
      - {series: 'shoal_voters{job="shoal"}', values: 5x20}
      - {series: 'shoal_voters_alive{job="shoal"}', values: 4x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: []}]
  - name: the only voter is up
    interval: 1m
    input_series:
      - {series: 'shoal_voters{job="shoal"}', values: 1x20}
      - {series: 'shoal_voters_alive{job="shoal"}', values: 1x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: []}]
  - name: the stores are nearly full
    interval: 1m
    input_series:
      - {series: 'shoal_store_bytes{job="shoal"}', values: 95x20}
      - {series: 'shoal_store_limit_bytes{job="shoal"}', values: 100x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalStoreNearlyFull"}', value: 1}]}]
  - name: the stores refuse writes
    interval: 1m
    input_series:
      - {series: 'shoal_store_call_errors_total{job="shoal",reason="full"}', values: 0+1x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalStoreFull"}', value: 1}]}]
  - name: store calls time out
    interval: 1m
    input_series:
      - {series: 'shoal_store_call_errors_total{job="shoal",reason="timeout"}', values: 0+5x20}
      - {series: 'shoal_store_call_seconds_count{job="shoal"}', values: 0+100x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalStoreCallsFail"}', value: 1}]}]
  - name: the disk is slow
    interval: 1m
    input_series:
      - {series: 'shoal_disk_sync_seconds_bucket{job="shoal",le="0.25"}', values: 0+90x20}
      - {series: 'shoal_disk_sync_seconds_bucket{job="shoal",le="1.0"}', values: 0+100x20}
      - {series: 'shoal_disk_sync_seconds_bucket{job="shoal",le="+Inf"}', values: 0+100x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ShoalDiskSlow"}', value: 1}]}]
  - name: the cluster is healthy
    interval: 1m
    input_series:
      - {series: 'up{job="shoal"}', values: 1x20}
      - {series: 'shoal_members_died_total{job="shoal"}', values: 2x20}
      - {series: 'shoal_admitted{job="shoal"}', values: 1x20}
      - {series: 'shoal_isolated{job="shoal"}', values: 0x20}
      - {series: 'shoal_converged{job="shoal"}', values: 1x20}
      - {series: 'shoal_coordinator_known{job="shoal"}', values: 1x20}
      - {series: 'shoal_coordinator_known{job="shoal",instance="b"}', values: 0x20}
      - {series: 'shoal_coordinating{job="shoal"}', values: 1x20}
      - {series: 'shoal_admin_certificate_end_timestamp_seconds{job="shoal"}', values: 7776000x20}
      - {series: 'shoal_certificate_remaining_seconds{job="shoal"}', values: 40000x20}
      - {series: 'shoal_certificate_validity_seconds{job="shoal"}', values: 43200x20}
      - {series: 'shoal_rejected_forged_total{job="shoal"}', values: 0+1x20}
      - {series: 'shoal_rejected_unknown_key_total{job="shoal"}', values: 0+1x20}
      - {series: 'shoal_handshakes_failed_total{job="shoal"}', values: 0x20}
      - {series: 'shoal_timer_lag_seconds_total{job="shoal"}', values: 0+1x20}
      - {series: 'shoal_timers_total{job="shoal"}', values: 0+100x20}
      - {series: 'shoal_health{job="shoal"}', values: 0x10 1x10}
      - {series: 'shoal_partitions_restarted{job="shoal"}', values: 0x20}
      - {series: 'shoal_store_set_aside_files{job="shoal"}', values: 0x20}
      - {series: 'shoal_partitions_incomplete{job="shoal"}', values: 0x17 3x3}
      - {series: 'shoal_voters{job="shoal"}', values: 3x20}
      - {series: 'shoal_voters_alive{job="shoal"}', values: 3x20}
      - {series: 'shoal_store_bytes{job="shoal"}', values: 80x20}
      - {series: 'shoal_store_limit_bytes{job="shoal"}', values: 100x20}
      - {series: 'shoal_store_call_errors_total{job="shoal",reason="full"}', values: 4x20}
      - {series: 'shoal_store_call_errors_total{job="shoal",reason="timeout"}', values: 0+1x20}
      - {series: 'shoal_store_call_seconds_count{job="shoal"}', values: 0+1000x20}
      - {series: 'shoal_disk_sync_seconds_bucket{job="shoal",le="0.25"}', values: 0+100x20}
      - {series: 'shoal_disk_sync_seconds_bucket{job="shoal",le="+Inf"}', values: 0+100x20}
    promql_expr_test: [{expr: *firing, eval_time: 20m, exp_samples: []}]
