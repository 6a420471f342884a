# Prometheus alerts for the metrics that agents serve at /metrics. Each annotation says what to do first.
groups:
  - name: shoal
    rules:
      - alert: ShoalMemberDied
        expr: max by (job) (increase(shoal_members_died_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A member of the cluster has died.
          action: Run "shoal members --all" on any machine to see which one, and "shoal why NAME" for the evidence.
      - alert: ShoalAgentNotReached
        expr: up{job="shoal"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          action: Check that the machine and its agent are running; "shoal members" on another machine shows the member's status.
      - alert: ShoalNotJoined
        expr: shoal_admitted == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not joined its cluster."
          action: Run "shoal members" on that machine; it says why the join fails.
      - alert: ShoalIsolated
        expr: shoal_isolated == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach any other member."
          action: Check its network and firewall; its port must be open for UDP and TCP in both directions.
      - alert: ShoalViewsDiffer
        expr: shoal_converged == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and its peers have not converged on one member list."
          action: Compare "shoal members" on two machines; the usual cause is a link that works in only one direction.
      - alert: ShoalNoCoordinator
        expr: max by (job) (shoal_coordinator_known) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster has no coordinator (leader).
          action: Run "shoal coordinator"; with a quorum, a majority of the voters must be reachable.
      - alert: ShoalTwoCoordinators
        expr: sum by (job) (shoal_coordinating) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster has more than one coordinator (split brain).
          action: Repair the network partition, or configure voters, so that only the majority side has a coordinator.
      - alert: ShoalCertificateEnds
        expr: shoal_admin_certificate_end_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The HTTP API certificate of {{ $labels.instance }} expires within 14 days.
          action: Replace the certificate file; the agent reloads it automatically.
      - alert: ShoalIdentityEnds
        expr: >-
          shoal_certificate_remaining_seconds < 14 * 86400
          unless shoal_certificate_remaining_seconds > shoal_certificate_validity_seconds / 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The identity of {{ $labels.instance }} expires within 14 days, and is in the last fifth of its validity.
          action: Issue a new identity and replace its file; the agent reloads it automatically.
      - alert: ShoalForgedPackets
        expr: rate(shoal_rejected_forged_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives packets that fail authentication."
          action: Look for an agent with the same key and another --cluster; if there is none, this may be an attack.
      - alert: ShoalOtherKey
        expr: rate(shoal_rejected_unknown_key_total[5m]) + rate(shoal_handshakes_failed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives packets that are encrypted with an unknown key."
          action: Look for an agent or a service with an old key file, and give it the current cluster key.
      - alert: ShoalSlow
        expr: rate(shoal_timer_lag_seconds_total[5m]) / rate(shoal_timers_total[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The event loop of {{ $labels.instance }} lags by more than 50 ms."
          action: The machine is overloaded, or application code blocks the loop; other members may declare the node dead.
      - alert: ShoalFailing
        expr: max by (job) (shoal_health) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster's health is failing.
          action: Run "shoal status" at any agent; it names the cause and the next step.
      - alert: ShoalEntriesLost
        expr: max by (job) (shoal_partitions_restarted) > 0 or max by (job) (shoal_store_set_aside_files) > 0
        labels: {severity: critical}
        annotations:
          summary: Stores may have lost entries.
          action: Run "shoal recover"; it lists the partitions, and the files with entries that an agent has set aside.
      - alert: ShoalPartitionsIncomplete
        expr: max by (job) (shoal_partitions_incomplete) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Some partitions are under-replicated.
          action: Run "shoal placement"; the coordinator's log names the members that fail to copy their partitions.
      - alert: ShoalDegraded
        expr: max by (job) (shoal_health) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The cluster's health has been degraded for 15 minutes.
          action: Run "shoal status" at any agent; it names the cause and the next step.
      - alert: ShoalVoterMarginLost
        expr: >-
          max by (job) (shoal_voters_alive) < max by (job) (shoal_voters)
          and max by (job) (shoal_voters_alive) - 1 <= max by (job) (shoal_voters) / 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Voters are down, and the quorum would not survive another failure.
          action: Run "shoal coordinator" to see which ones, and start them. Restart no other server meanwhile.
      - alert: ShoalStoreNearlyFull
        expr: shoal_store_bytes / shoal_store_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The stores of {{ $labels.instance }} use over 90 % of their memory.
          action: Run "shoal stores" to see the largest, then remove entries, raise --store-limit or add members. A cache that evicts may stay full.
      - alert: ShoalStoreFull
        expr: sum by (job) (increase(shoal_store_call_errors_total{reason="full"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Writes are refused, because a member's memory for stores is full.
          action: Run "shoal stores" to see the largest, then remove entries, raise --store-limit or add members.
      - alert: ShoalStoreCallsFail
        expr: >-
          sum by (job) (rate(shoal_store_call_errors_total{operation!="list",reason=~"unavailable|timeout"}[5m]))
          > 0.01 * sum by (job) (rate(shoal_store_call_seconds_count{operation!="list"}[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Over 1 % of reads and writes get no answer from the key's owner.
          action: Run "shoal status", and "shoal incident" for the cause.
      - alert: ShoalDiskSlow
        expr: histogram_quantile(0.99, rate(shoal_disk_sync_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The p99 of disk syncs at {{ $labels.instance }} is above 0.5 s.
          action: Check its disk and what else uses it. Writes wait for it, and after 2 s the disk counts as failed.
