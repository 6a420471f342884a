# Alerts for Prometheus, on what agents serve at /metrics. Each annotation says what to do first.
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
          action: Look whether the machine and its agent run; "shoal members" elsewhere tells what the cluster holds of it.
      - alert: ShoalNotJoined
        expr: shoal_admitted == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not joined its cluster."
          action: Run "shoal members" there; it says why the seeds do not let it in.
      - alert: ShoalIsolated
        expr: shoal_isolated == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} hears no other member."
          action: Look at its network and firewall; UDP and TCP of its port must get through both ways.
      - alert: ShoalViewsDiffer
        expr: shoal_converged == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and its peers do not agree on who is there."
          action: Compare "shoal members" on two machines; a link that works one way only is the usual reason.
      - alert: ShoalNoCoordinator
        expr: max by (job) (shoal_coordinator_known) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Nobody coordinates.
          action: Run "shoal coordinator"; with voters, most of them must be reachable.
      - alert: ShoalTwoCoordinators
        expr: sum by (job) (shoal_coordinating) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: More than one member coordinates.
          action: The network is split. Heal it, or use voters, so that only the larger side coordinates.
      - alert: ShoalCertificateEnds
        expr: shoal_admin_certificate_end_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The certificate of the control API of {{ $labels.instance }} expires within 14 days.
          action: Put a new one in its place; the agent reads it by itself.
      - alert: ShoalForgedPackets
        expr: rate(shoal_rejected_forged_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets packets that no member has sealed."
          action: Look for an agent with the same key and another --cluster; if there is none, somebody is trying.
      - alert: ShoalOtherKey
        expr: rate(shoal_rejected_unknown_key_total[5m]) + rate(shoal_handshakes_failed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears from a process with another key."
          action: Look for an agent or a service with an old key file, and give it the cluster's.
      - alert: ShoalSlow
        expr: rate(shoal_timer_lag_seconds_total[5m]) / rate(shoal_timers_total[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The event loop of {{ $labels.instance }} is late by 50 ms and more."
          action: The machine is overloaded, or code of the service blocks the loop; others may take the node for dead.
      - alert: ShoalFailing
        expr: max by (job) (shoal_health) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Something in the cluster does not work.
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
          summary: Some partitions lack a copy.
          action: Run "shoal placement"; the coordinator's log names members that do not copy what they should.
