#if Bench
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// One kind of wait on the critical path to the last member. The phases of a run add up to its time.
package struct Phase: Codable, Sendable, Equatable {
  package let name: String
  /// The setting or option that lengthens the phase; nil where the protocol's wait is fixed.
  package let setting: String?
  package private(set) var seconds = 0.0
  /// When the path was in this phase. Reports leave it out.
  private var spans: [ClosedRange<Double>] = []

  private enum CodingKeys: String, CodingKey { case name, setting, seconds }

  private init(_ name: String, _ setting: String? = nil) { (self.name, self.setting) = (name, setting) }

  /// Sums up the waits of a path by their kinds, in the order of their first appearance.
  static func phases(of path: [(wait: CausalLog.Wait, length: Duration)], in plan: ClusterPlan) -> [Phase] {
    var (phases, time) = ([Phase](), 0.0)
    func add(_ phase: Phase, _ length: Duration) {
      guard length > .zero else { return }
      let place = phases.firstIndex { $0.name == phase.name } ?? phases.count
      if place == phases.count { phases.append(phase) }
      let (seconds, goesOn) = (length / .seconds(1), phases[place].spans.last?.upperBound == time)
      let start = goesOn ? phases[place].spans.removeLast().lowerBound : time
      time += seconds
      phases[place].seconds += seconds
      phases[place].spans.append(start...time)
    }
    let network = plan.conditions
    let longestTrip =
      network.latency + network.jitter
      + (network.topology.map { $0.regionLatencies?.upperBound ?? $0.zoneLatency } ?? .zero)
    for (wait, length) in withWholeSuspicions(path) {
      add(Phase(wait, in: plan), wait == .network ? min(length, longestTrip) : length)
      if wait == .network { add(Phase(.redial, in: plan), length - longestTrip) }
    }
    return phases
  }

  /// Counts the pings between two steps of a suspicion as part of the suspicion, whose length they do not change.
  private static func withWholeSuspicions(_ path: [(wait: CausalLog.Wait, length: Duration)]) -> [(
    CausalLog.Wait, Duration
  )] {
    var (path, last) = (path, Int?.none)
    for place in path.indices {
      let wait = path[place].wait
      if wait == .timer(.suspicion) || wait == .purpose(.pause) {
        for between in (last ?? place)..<place { path[between].wait = wait }
        last = place
      } else if wait != .network, wait != .timer(.probeStep) {
        last = nil
      }
    }
    return path
  }

  private init(_ wait: CausalLog.Wait, in plan: ClusterPlan) {
    let (features, network) = (plan.configuration.features, plan.conditions)
    let isLossy = network.lossPerMillion > 0 || plan.fault != nil
    let loss = isLossy ? "--loss" : network.topology?.lossPerMillion ?? 0 > 0 ? "--region-loss" : nil
    // On a near network, a ping waits for the shortest timeout whatever the latency is.
    let isNear =
      network.topology?.regionLatencies == nil
      && Nanoseconds(network.latency * 2 + network.jitter * 3) < RoundTripEstimate.floor
    self =
      switch wait {
      case .network:
        Phase("packets in flight", network.topology?.regionLatencies == nil ? "--latency" : "--region-latency")
      case .redial:
        network.bytesPerSecond != nil
          ? Phase("packets wait for a busy link or a retransmission", "--bandwidth")
          : Phase(loss == nil ? "packets wait for a stalled or cut-off member" : "TCP retransmits lost packets", loss)
      case .disk: Phase("a vote is written to disk")
      case .scenario: Phase("a step of the scenario, such as a restart")
      case .pingOfDead, .timer(.heal): Phase("until a dead member is pinged again")
      case .purpose(.pause): Phase("suspicion of a paused process", "detection.toleratedPause")
      case .purpose(.lossTest): Phase("a member tests whether it still loses packets", "detection.probeInterval")
      case .purpose(.settling): Phase("the next coordinator waits for a stable list", "coordination.settleTime")
      case .purpose(.lease): Phase("a lease runs out or is renewed", "coordination.leaseTime")
      case .purpose(.missingVoter): Phase("a dead voter keeps its vote", "coordination.voterTimeout")
      case .timer(.suspicion):
        Phase("suspicion", features.contains(.shortWindow) ? "detection.toleratedFreeze" : "detection.probeInterval")
      case .timer(.probe), .timer(.ringChange), .timer(.reap): Phase("until the next probe", "detection.probeInterval")
      case .timer(.standIn), .timer(.sweep): Phase("until an extra probe")
      case .timer(.probeStep), .timer(.pendingPing), .timer(.dialRequest):
        Phase(
          "pings time out", features.contains(.adaptiveTimeout) ? isNear ? nil : "--latency" : "detection.probeInterval"
        )
      case .timer(.cut): Phase("a silent region is awaited", "detection.crossRegionTimeout")
      case .timer(.comeback): Phase("a returning member proves its link", "detection.returnProof")
      case .timer(.gossip), .timer(.farewell): Phase("until the next round of gossip", "gossip.interval")
      case .timer(.news), .timer(.catchUp): Phase("updates are batched")
      case .timer(.treeForward): Phase("unacknowledged gossip is repeated", loss)
      case .timer(.compare): Phase("until anti-entropy compares member lists")
      case .timer(.metadata): Phase("random wait before metadata is fetched")
      case .timer(.seeds): Phase("until the next attempt to join", "membership.joinRetryInterval")
      case .timer(.stream): Phase("a connection times out", "membership.joinTimeout")
      case .timer(.cohort), .timer(.checkRound): Phase("the seed node gathers joiners")
      case .timer(.redial), .timer(.joiner), .timer(.check):
        Phase("a step of a join is repeated", loss)
      case .timer(.coordination), .purpose(.usual): Phase("a step of an election is repeated")
      }
  }

  /// A table with a row for each phase, and a column for each run.
  static func table(of runs: [(title: String, phases: [Phase])]) -> String? {
    let runs = runs.filter { !$0.phases.isEmpty }
    guard !runs.isEmpty else { return nil }
    func times(_ seconds: ([Phase]) -> Double?) -> [String] {
      runs.map { seconds($0.phases).map { ChartTextFormatter.figure($0, unit: "s") } ?? "-" }
    }
    var seen: Set<String> = []
    let rows = runs.flatMap(\.phases).filter { seen.insert($0.name).inserted }.map { phase in
      [phase.name] + times { $0.first { $0.name == phase.name }?.seconds } + [phase.setting ?? "none"]
    }
    return ChartTextFormatter.table(
      [["where the time went"] + runs.map(\.title) + ["setting"]] + rows + [["until the last member"] + times(\.total)],
      leftAligned: [runs.count + 1])
  }

  static func waterfall(of run: (title: String, phases: [Phase])) -> Waterfall {
    Waterfall(
      "Where the time went: \(run.title)", length: run.phases.total,
      rows: run.phases.map { phase in
        Waterfall.Row(
          "\(ChartTextFormatter.figure(phase.seconds, unit: "s")): \(phase.name)", spans: phase.spans,
          note: phase.setting ?? "")
      })
  }
}

extension [Phase] {
  package var total: Double { reduce(0) { $0 + $1.seconds } }
}
#endif
