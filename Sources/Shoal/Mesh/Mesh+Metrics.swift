import ShoalCore

extension Mesh {
  /// Metrics of this member for a monitoring system. The number of series does not grow with members, peers or
  /// topics. Costs a pass over the members.
  ///
  /// If the process has chosen a backend for swift-metrics, the member reports the same metrics there every five
  /// seconds.
  public var metrics: [MeshMetric] {
    let (living, departed, coordinator) = (members, departed, coordinator)
    let forgottenDead = driver.read { $0.forgottenDeadCount }
    func isSo(_ condition: Bool) -> Double { condition ? 1 : 0 }
    let byStatus = [MemberStatus.alive, .suspect, .dead, .left].map { status in
      MeshMetric(
        "members", .gauge, "Known members by status. Members that died or left are counted for a day.",
        labels: ["status": status.name],
        Double((living + departed).count { $0.status == status } + (status == .dead ? forgottenDead : 0)))
    }
    let (times, counted, faultPrefix) = (observedTimes, counters, "channel_fault_")
    let faults = counted.filter { $0.name.hasPrefix(faultPrefix) }.reduce(0) { $0 + $1.value }
    let distancePrefix = "bytes_to_"
    let byDistance = counted.filter { $0.name.hasPrefix(distancePrefix) }.map { name, value in
      MeshMetric(
        "member_bytes_written", .counter,
        "Encrypted bytes written to other members, by distance: same_zone, same_region or other_region.",
        labels: ["distance": String(name.dropFirst(distancePrefix.count))], Double(value))
    }
    return byStatus + byDistance + loadMetrics + checkMetrics + voterMetrics + poolMetrics
      + layers.all.flatMap(\.metrics)
      + identityMetrics + meters.errors + [
        MeshMetric(
          "members_silent", .gauge, "Live members that are not responding to messages.",
          Double(living.count { $0.status == .alive && !$0.isResponsive })),
        MeshMetric(
          "members_impaired", .gauge, "Live members whose health check, disk or network fails.",
          Double(living.count { !$0.impairments.isEmpty })),
        MeshMetric(
          "health", .gauge, "Cluster health as this member sees it: 0 healthy, 1 degraded, 2 failing.",
          Double(health.level.rawValue)),
        MeshMetric(
          "regions_unreachable", .gauge, "Other regions that this member cannot reach, including those declared dead.",
          Double(driver.read { $0.regionCuts.count } + lostRegions.count)),
        MeshMetric("admitted", .gauge, "1 while this process is a member of its cluster.", isSo(phase == .admitted)),
        MeshMetric("isolated", .gauge, "1 while this member cannot reach any other member.", isSo(isIsolated)),
        MeshMetric(
          "converged", .gauge, "1 while this member has the same member list as the peers it last heard from.",
          isSo(isConverged)),
        MeshMetric(
          "draining", .gauge, "1 while an operator drains this member.", isSo(drainProgress.isDraining)),
        MeshMetric("coordinating", .gauge, "1 while this member is the coordinator (leader).", isSo(isCoordinator)),
        MeshMetric("coordinator_known", .gauge, "1 while this member follows a coordinator.", isSo(coordinator != nil)),
        MeshMetric(
          "coordinator_epoch", .gauge, "Epoch (term number) of the coordinator that this member follows.",
          Double(coordinator?.epoch ?? 0)
        ),
        MeshMetric(
          "local_health", .gauge,
          "Lifeguard's local health score, which rises when this member is slow: 0 is healthy, 8 is worst.",
          Double(localHealthScore)
        ),
        MeshMetric(
          "clients", .gauge, "Clients connected to this member.", Double(driver.read { $0.clientCount })),
        MeshMetric(
          "info", .gauge, "Always 1; the label holds the Shoal version.", labels: ["version": ShoalVersion.current], 1),
        MeshMetric("members_died", .counter, "Member deaths that this member has seen.", Double(times.died)),
        MeshMetric("suspicions_refuted", .counter, "Suspicions that turned out to be wrong.", Double(times.refuted)),
        MeshMetric(
          "verdict_seconds", .counter, "Seconds from suspicion to death, summed over all dead members.",
          times.verdictSeconds),
        MeshMetric(
          "timer_lag_seconds", .counter,
          "Total event loop lag, in seconds. Divide by shoal_timers_total for the mean.", times.lagSeconds
        ),
        MeshMetric(
          "channel_faults", .counter,
          "Message connections closed for a fault, such as invalid data from the peer or both sides connecting at once.",
          Double(faults)
        ),
        MeshMetric(
          "no_coordinator_seconds", .counter, "Seconds for which this member has followed no coordinator.",
          times.secondsWithoutCoordinator(until: meters.now)),
        MeshMetric("timers", .counter, "Timers that fired in this process.", Double(times.timers)),
      ]
      + counted.filter { $0.name != "clients" && !$0.name.hasPrefix(faultPrefix) && !$0.name.hasPrefix(distancePrefix) }
      .map { name, value in
        MeshMetric(name, .counter, MetricHelpTexts.texts[name] ?? name, Double(value))
      }
  }

  /// The durations of store calls, requests, locks, jobs, disk syncs and HTTP requests. `metrics` has their errors.
  ///
  /// If the process has chosen a backend for swift-metrics, each duration also goes to a timer of the same name there.
  public var histograms: [MeshHistogram] { meters.histograms }

  package var meters: CallMeters { driver.reporter.meters }

  private var voterMetrics: [MeshMetric] {
    let seats = seats
    return [
      MeshMetric("voters", .gauge, "Voters of the quorum; 0 without a quorum.", Double(seats.count)),
      MeshMetric(
        "voters_alive", .gauge, "Voters that are up, as this member sees them.", Double(seats.count(where: \.isPresent))
      ),
    ]
  }

  private var poolMetrics: [MeshMetric] {
    let pools = rolePools
    func gauges(_ name: String, _ help: String, _ value: (RolePool) -> Int) -> [MeshMetric] {
      pools.map { MeshMetric(name, .gauge, help, labels: ["role": $0.role], Double(value($0))) }
    }
    return gauges("pool_members", "Members with this tag role that live, have died or are held.", \.size)
      + gauges("pool_available", "Available members with this tag role.", \.available)
      + gauges("pool_held", "1 while too few members with this tag role are available, so that others get calls.") {
        $0.held ? 1 : 0
      }
  }

  private var checkMetrics: [MeshMetric] {
    guard configuration.healthCheck != nil else { return [] }
    let (isHealthy, check) = (myself.impairments.isDisjoint(with: [.service, .starting]), publisher.read { $0.check })
    return [
      MeshMetric("service_healthy", .gauge, "1 while this member's service counts as healthy.", isHealthy ? 1 : 0),
      MeshMetric("health_checks", .counter, "Health checks of this member's service.", Double(check.runs)),
      MeshMetric("health_check_failures", .counter, "Health checks that failed or timed out.", Double(check.failures)),
    ]
  }

  private var loadMetrics: [MeshMetric] {
    let load = facts.load
    return [
      MeshMetric(
        "cpu_cores", .gauge, "CPU use of this process over the last five to ten seconds; 1 is one busy core.",
        load?.cpu ?? 0),
      MeshMetric(
        "open_calls", .gauge, "Requests that this member is handling, and its store calls in flight.",
        Double(load?.openCalls ?? 0)),
      MeshMetric(
        "open_sessions", .gauge, "Members and clients with which this member has an open message channel.",
        Double(driver.loop.read { $0.messenger.sessionCount })),
    ]
  }
}
