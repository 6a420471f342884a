import ShoalCore

/// Relates the causes of an incident to its outage: which of them overlap it, and which part of it none explains.
struct OutageCauses {
  private let record: IncidentRecord
  private let outage: OutageReport
  private let causes: [IncidentCause]
  private let period: Double
  private let workers: Set<String>
  /// The times at which new processes took each name, earliest first.
  private let restarts: [String: [Double]]

  /// - Parameter causes: earliest first.
  init(_ causes: [IncidentCause], of outage: OutageReport, in record: IncidentRecord) {
    (self.causes, self.outage, self.record) = (causes, outage, record)
    (period, workers) = (record.probeInterval, record.workers)
    restarts = Dictionary(grouping: causes.filter { $0.kind == .restart }) { $0.members.first ?? "" }
      .mapValues { $0.map(\.start) }
  }

  /// Seconds within which a healthy cluster has a coordinator again, once it has noticed a failure.
  private var recovery: Double { 4 * period + 2 * (record.seconds(of: "coordination.leaseTime") ?? 2) }

  /// The time from the end of a member's process until its next one.
  private func downtime(of name: String, from start: Double) -> ClosedRange<Double> {
    start...(restarts[name]?.first { $0 >= start } ?? .infinity)
  }

  /// The times in which so many servers were down that the others could not elect a coordinator.
  private var lostQuorum: [ClosedRange<Double>] {
    let downtimes = causes.filter(\.endsProcess).flatMap { cause in
      cause.members.filter { !workers.contains($0) && (record.voters.isEmpty || record.voters.contains($0)) }
        .map { downtime(of: $0, from: cause.start) }
    }
    let eligible = Set((record.processes ?? []).filter { $0.role == nil }.map(\.name)).count
    let fatal = record.voterCount > 0 ? (record.voterCount + 1) / 2 : max(1, eligible)
    return downtimes.compactMap { latest in
      let ends = downtimes.filter { $0.contains(latest.lowerBound) }.map(\.upperBound).sorted(by: >)
      return ends.count < fatal ? nil : latest.lowerBound...ends[fatal - 1] + recovery
    }
  }

  /// For each cause, the times in which it can have had an effect. The end of a process has one until the cluster has
  /// recovered from it, and while the quorum is lost.
  private var effects: [[ClosedRange<Double>]] {
    let lostQuorum = lostQuorum
    let deaths = Dictionary(grouping: outage.deaths, by: \.name)
    return causes.map { cause in
      let start = cause.start - period
      guard cause.endsProcess else {
        let end = cause.kind == .restart ? cause.start : cause.end ?? .infinity
        return [start...end + (cause.kind == .restart || cause.isAbsence ? recovery : period)]
      }
      return cause.members.flatMap { name -> [ClosedRange<Double>] in
        let down = downtime(of: name, from: cause.start)
        let noticed = deaths[name]?.first { down.contains($0.time) }?.time ?? cause.start
        guard workers.contains(name) else { return [start...noticed + recovery] + lostQuorum.intersection([down]) }
        return [start...noticed + (cause.isPlanned ? period : recovery)]
      }
    }
  }

  private var emptyPools: [ClosedRange<Double>] {
    causes.filter { $0.has(.pool) }.map { $0.start...($0.end ?? max($0.start, record.seconds)) }
  }

  /// All times in which users could notice the incident.
  private var noticeable: [ClosedRange<Double>] {
    let moments = (outage.deaths + outage.failovers).map { $0.time...$0.time }
    return (outage.withoutCoordinator + outage.withTwoCoordinators + outage.wrongViews).times + emptyPools + moments
  }

  /// The causes, each marked with whether it overlaps the outage.
  ///
  /// A slow process overlaps only the parts that no other cause does. Otherwise it is harmless, and is left out of a
  /// replay that has other faults.
  var marked: [IncidentCause] {
    let effects = effects
    let noticeable = noticeable.merged()
    let ofOthers = zip(causes, effects).filter { !$0.0.has(.slow) }.flatMap(\.1)
    let leftOver = noticeable.subtracting(ofOthers)
    let hasOtherFaults = causes.contains { !$0.has(.slow) && !$0.fault.isEmpty }
    // Whether the latest end of each member's process overlaps the outage. Its restart is listed with it.
    var ends: [String: Bool] = [:]
    return zip(causes, effects).map { cause, effect in
      var cause = cause
      var overlaps = !effect.intersection(cause.has(.slow) ? leftOver : noticeable).isEmpty
      if cause.endsProcess { for name in cause.members { ends[name] = overlaps } }
      if cause.kind == .restart { overlaps = cause.members.contains { ends[$0] ?? overlaps } }
      if cause.has(.slow), !overlaps, hasOtherFaults { cause.fault = "" }
      cause.overlapsOutage = overlaps
      return cause
    }
  }

  /// The times without a coordinator in which no cause had an effect on the servers. Short ones are handovers.
  var unexplained: [OutageReport.Span] {
    let explained = zip(causes, effects).filter { cause, _ in
      let hitsServers = cause.members.isEmpty || !workers.isSuperset(of: cause.members)
      return hitsServers && (!cause.fault.isEmpty || cause.has(.mismatch))
    }
    return outage.withoutCoordinator.times.subtracting(explained.flatMap(\.1))
      .filter { $0.upperBound - $0.lowerBound > 2 * period }
      .map { OutageReport.Span(start: $0.lowerBound, end: $0.upperBound) }
  }

  /// The place of the cause that a reader should look at first; nil without causes.
  ///
  /// An empty pool is an effect of other causes. Among the rest, a failure goes before a planned restart, and a
  /// member's own finding before an estimate. Then the longest overlap with the outage counts.
  var main: Int? {
    let (effects, noticeable) = (effects, noticeable)
    let vacancies = outage.withoutCoordinator.times + emptyPools
    let ranks = zip(causes, effects).map { cause, effect -> [Double] in
      let vacancy = effect.intersection(vacancies).seconds
      let traits = [
        !cause.has(.pool), cause.overlapsOutage == true, vacancy > 0, !cause.has(.slow), !cause.isPlanned,
        cause.isFinding,
      ]
      let overlap = effect.intersection(noticeable).seconds
      return traits.map { $0 ? 1 : 0 } + [vacancy, overlap, -cause.start]
    }
    return ranks.indices.max { ranks[$0].lexicographicallyPrecedes(ranks[$1]) }
  }
}
