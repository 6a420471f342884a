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
  /// The causes of processes without a record, by their places in `causes`, with the misses that date them.
  var datedByMisses: [(place: Int, misses: [Reachability.Miss])] = []

  init(_ record: IncidentRecord) {
    (self.record, histories, period) = (record, record.allHistories, record.probeInterval)
    model = Reachability(histories, period: period)
    for history in record.histories {
      explainStalls(of: history)
      explainLateness(of: history)
    }
    explainEndedProcesses()
    explainDelay()
    explainLoss()
    explainBlockedUDP()
    explainCuts()
    correctBeginnings()
    explainDetours()
    addFindings()
    mergeCauses()
    addEmptyPools()
  }

  /// When a fault began that a probe first met at `time`. The next probe comes after half an interval on average.
  func onset(_ time: Double) -> Double { time - period / 2 }

  func observations(_ kind: MemberObservation.Kind) -> [(observer: String, seen: MemberObservation)] {
    histories.flatMap { history in history.observations.filter { $0.kind == kind }.map { (history.name, $0) } }
      .sorted { $0.1.time < $1.1.time }
  }

  /// When a new process took a member's name, from a time on; nil if none did.
  func restart(of name: String, after time: Double) -> Double? {
    causes.lazy.filter { $0.kind == .restart && $0.start >= time && $0.members == [name] }.map(\.start).min()
  }

  /// The times in which the other members could not reach a member, because it was down, stalled or cut off.
  func absences(of name: String) -> [(cause: IncidentCause, times: ClosedRange<Double>)] {
    causes.filter { ($0.endsProcess || $0.isAbsence) && $0.members.contains(name) }.map { cause in
      let end = cause.endsProcess ? restart(of: name, after: cause.start) : cause.end
      return (cause, cause.start...(end ?? .infinity))
    }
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

  /// The value of a setting in seconds; nil for the default.
  func seconds(of name: String) -> Double? {
    setting(name).flatMap { Double($0.dropLast()) }.flatMap { (0.001...3_600).contains($0) ? $0 : nil }
  }

  /// The probe interval in seconds.
  package var probeInterval: Double { seconds(of: "detection.probeInterval") ?? 1 }

  /// The number of voters; 0 without a quorum.
  var voterCount: Int {
    let size = setting("coordination.quorum").flatMap { Int($0.trimmingPrefix("expectedSize:")) }
    return min(max(0, size ?? voters.count), Quorum.seatLimit)
  }

  /// Whether a member that has answered holds a term under a quorum. It then reaches a majority of the voters.
  var holdsQuorum: Bool {
    voterCount > 0
      && histories.contains { history in
        let latest = history.observations.last { $0.kind == .coordinator }
        return (latest.map(\.name) ?? history.coordinator) == history.name
      }
  }

  /// The names of the workers.
  var workers: Set<String> {
    let known = processes ?? []
    let seen = allHistories.flatMap(\.observations).filter { $0.isWorker == true }.compactMap(\.name)
    return Set(seen).subtracting(known.map(\.name)).union(known.filter { $0.role == "worker" }.map(\.name))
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
