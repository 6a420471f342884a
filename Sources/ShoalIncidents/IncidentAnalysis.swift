import ShoalCore

/// Finds the likely causes of what members have seen.
///
/// `Reachability` says which member missed which. The strongest evidence explains misses first: a member's own stall,
/// then a process that has ended. For the rest, the smallest set of members or links that explains them is named.
struct IncidentAnalysis {
  let record: IncidentRecord
  /// The members' histories, and the inherited one.
  let histories: [ObservationHistory]
  /// The probe interval in seconds.
  let period: Double
  var model: Reachability
  var causes: [IncidentCause] = []
  /// The estimated share of lost packets, for each cause of the kind `loss`.
  var losses: [(cause: IncidentCause, share: Double)] = []

  init(_ record: IncidentRecord) {
    (self.record, histories, period) = (record, record.allHistories, record.probeInterval)
    model = Reachability(histories, period: period)
    for history in record.histories {
      explainStalls(of: history)
      explainLateness(of: history)
    }
    explainEndedProcesses()
    explainLoss()
    explainBlockedUDP()
    explainCuts()
    explainDetours()
    mergeCauses()
  }

  /// When a fault began that a probe first met at `time`. The next probe comes after half an interval on average.
  func onset(_ time: Double) -> Double { time - period / 2 }

  func observations(_ kind: MemberObservation.Kind) -> [(observer: String, seen: MemberObservation)] {
    histories.flatMap { history in history.observations.filter { $0.kind == kind }.map { (history.name, $0) } }
      .sorted { $0.1.time < $1.1.time }
  }

  /// Sorts the causes by time, makes one of those that hit several members alike, and names their zone.
  private mutating func mergeCauses() {
    causes = causes.sorted { ($0.start, $0.members.first ?? "") < ($1.start, $1.members.first ?? "") }.reduce(into: [])
    {
      merged, cause in
      let like = merged.indices.suffix(20).last {
        let other = merged[$0]
        return (other.kind, other.fault) == (cause.kind, cause.fault) && other.details == cause.details
          && cause.start - other.start < 1.5 * period && abs((other.end ?? -9) - (cause.end ?? -9)) < 0.5
          && Set(other.members).isDisjoint(with: cause.members) && ![.restart, .partition, .loss].contains(cause.kind)
      }
      if let like {
        merged[like].members = (merged[like].members + cause.members).sorted()
      } else {
        merged.append(cause)
      }
    }
    let zones = Dictionary(grouping: record.processes ?? [], by: \.zone).mapValues { Set($0.map(\.name)) }
    for place in causes.indices where causes[place].members.count > 1 && !causes[place].has(.link) && zones.count > 1 {
      causes[place].zone = zones.first { $0.key != nil && $0.value == Set(causes[place].members) }?.key
    }
  }
}

extension IncidentRecord {
  /// The name of the observer that stands for the inherited events. No member has it.
  static let heir = ""

  /// The value of a setting that differs from the default.
  func setting(_ name: String) -> Substring? {
    settings.first { $0.hasPrefix("\(name)=") }?.dropFirst(name.count + 1)
  }

  /// The probe interval in seconds.
  package var probeInterval: Double {
    let given = setting("detection.probeInterval").flatMap { Double($0.dropLast()) }
    return given.flatMap { (0.001...3_600).contains($0) ? $0 : nil } ?? 1
  }

  /// The time from which on at least one member's history is complete.
  package var firstRecorded: Double { histories.map { max($0.started, $0.completeFrom) }.min() ?? 0 }

  /// The members' histories, and the inherited events as that of one more member.
  var allHistories: [ObservationHistory] {
    guard let inherited, !inherited.isEmpty else { return histories }
    var history = ObservationHistory(name: Self.heir, id: .unknown)
    history.observations = inherited
    return histories + [history]
  }
}
