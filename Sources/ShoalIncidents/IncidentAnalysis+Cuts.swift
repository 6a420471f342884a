import ShoalCore

/// Explains misses by members that were cut off.
///
/// At the moment with the most misses, the smallest set of members is named that has an end of each. Each of these
/// members was cut off from its last contact with the others to its next one. The misses of that time are then explained,
/// and the search repeats.
extension IncidentAnalysis {
  private typealias Miss = Reachability.Miss

  /// The time for which one member was cut off from those that are not blamed.
  private struct Cut {
    let name: String
    var start: Double
    var end: Double
    var misses: [Miss]
    /// Whether the member heard no other for most of that time.
    var isAlone = false
    /// Whether the member's record shows that it still heard some member after its probes had begun to fail.
    var keptHearing = false
    var details: [IncidentCause.Detail] = []
  }

  /// Maximum number of misses that are looked at, over all moments. Deaths at further moments stay unexplained.
  private static let workLimit = 20_000_000
  /// Probe periods by which the cuts of one group may seem to begin or end apart.
  private static let groupSpread = 4.0

  mutating func explainCuts() {
    let deaths = Dictionary(grouping: model.take(where: \.isSecondHand).filter(\.isDeath), by: \.subject)
    var work = 0
    while work < Self.workLimit, let moment = busiestMoment {
      work += 10 * model.misses.count
      let active = model.misses.filter { $0.start <= moment && moment <= $0.end }
      guard !explainTotalOutage(at: moment, active) else { continue }
      let links = BrokenLinks(active.map { ($0.observer, $0.subject) })
      let costs = costsOfBlame(at: moment, active)
      let blamed = links.smallestCause { costs[$0] ?? 1 }
      work += blamed.count * model.misses.count / 4
      let earlier = otherCuts(in: (active.first?.start ?? moment) - period...moment, beside: blamed)
      let cuts = blamed.sorted().compactMap { cut(of: $0, among: blamed, active, after: earlier) }
      let spans = Dictionary(uniqueKeysWithValues: cuts.map { ($0.name, $0.start - period...$0.end) })
      model.take { miss in
        miss.start <= moment && moment <= miss.end
          || [miss.observer, miss.subject].contains { spans[$0]?.contains(miss.start) == true }
      }
      let certain = cuts.filter { cut in
        // Of the two ends of a single link, neither is more likely without further evidence.
        let peers = links.peers(of: cut.name)
        let isTie =
          peers.count == 1 && peers.allSatisfy { links.peers(of: $0).count == 1 && costs[$0] == costs[cut.name] }
        return !isTie
      }
      for group in groups(of: certain, links) {
        let died = group.contains { cut in
          cut.misses.contains(where: \.isDeath)
            || deaths[cut.name]?.contains { cut.start <= $0.start && $0.start <= cut.end && $0.isWitnessed } == true
        }
        if isBeyondChance(group, died: died) { add(group, isOnlyBlamed: blamed.count == 1) }
      }
    }
  }

  /// The earliest moment at which the most misses overlap; nil when none is left.
  private var busiestMoment: Double? {
    let ends = model.misses.map(\.end).sorted()
    var (best, ended) = ((count: 0, moment: Double?.none), 0)
    for (place, miss) in model.misses.enumerated() {
      while ended < ends.count, ends[ended] < miss.start { ended += 1 }
      if place + 1 - ended > best.count || best.moment == nil { best = (place + 1 - ended, miss.start) }
    }
    return best.moment
  }

  /// Lowers the cost of blaming a member by the evidence against it. The number of members counts far more.
  private func costsOfBlame(at moment: Double, _ active: [Miss]) -> [String: Double] {
    let hasHelpers = record.setting("detection.indirectProbeCount") != "0" && record.histories.count > 2
    var costs: [String: Double] = [:]
    for miss in active where miss.isWitnessed { costs[miss.subject] = 0.95 }
    for (name, own) in Dictionary(grouping: active, by: \.observer) {
      if hasHelpers, !own.contains(where: \.isWitnessed) { costs[name] = 0.9 }
      if model.silence(of: name, at: moment) != nil { costs[name] = 0.5 }
    }
    costs[IncidentRecord.heir] = .infinity
    return costs
  }

  /// Adds a cut of all links if nearly all members heard no other at that moment.
  private mutating func explainTotalOutage(at moment: Double, _ active: [Miss]) -> Bool {
    let running = record.histories.filter { $0.started <= moment }
    let silences = running.compactMap { model.silence(of: $0.name, at: moment) }
    guard silences.count > 1, 5 * silences.count > 4 * running.count else { return false }
    let start = silences.map(\.start).sorted()[silences.count - 1 - silences.count / 4]
    let end = silences.map(\.end).sorted()[silences.count / 4]
    model.take { $0.start <= moment && moment <= $0.end || start - period <= $0.start && $0.start <= end + period }
    let evidence = "\(silences.count) members heard no other, and none recorded a stall"
    causes.append(IncidentCause(.partition, [], start, end, as: "cut", evidence: evidence))
    return true
  }

  /// The times in which members that are not blamed were cut off themselves, as far as these times touch a window.
  private func otherCuts(in window: ClosedRange<Double>, beside blamed: Set<String>) -> [String: [ClosedRange<Double>]]
  {
    var spans: [String: [ClosedRange<Double>]] = [:]
    let misses = model.misses.filter {
      $0.start <= window.upperBound && $0.end >= window.lowerBound && !blamed.contains($0.observer)
        && !blamed.contains($0.subject)
    }
    let links = BrokenLinks(misses.map { ($0.observer, $0.subject) })
    // A single link does not tell which of its ends had the fault.
    let suspects = links.smallestCause { _ in 1 }.filter { links.peers(of: $0).count > 1 }
    for miss in misses {
      for name in [miss.observer, miss.subject] where suspects.contains(name) {
        spans[name, default: []].append(miss.start...max(miss.start, miss.last))
      }
    }
    return spans
  }

  /// Finds when and how a blamed member was cut off from the members that are not blamed.
  private func cut(
    of name: String, among blamed: Set<String>, _ active: [Miss], after earlier: [String: [ClosedRange<Double>]]
  ) -> Cut? {
    func crosses(_ miss: Miss) -> Bool { miss.peer(of: name).map { !blamed.contains($0) } ?? false }
    guard let moment = active.last(where: crosses)?.start else { return nil }
    let (crossing, silences) = (model.misses.filter(crosses), model.silences[name] ?? [])
    // A datagram shows only one direction, so it is no contact while probes keep failing.
    let contacts =
      crossing.filter(\.isAnswered).map(\.end)
      + silences.filter { silence in
        silence.endedBy.map { !blamed.contains($0) } == true
          && !crossing.contains { $0.last > silence.end && $0.start < silence.end + 1.2 * period }
      }.map(\.end)
    let (before, after) = (
      contacts.filter { $0 < moment }.max() ?? -.infinity, contacts.filter { $0 > moment }.min() ?? .infinity
    )
    var chain: [Miss] = []
    var reach = -Double.infinity
    for miss in crossing where miss.start >= before && miss.start < after {
      if miss.start > reach + period {
        guard miss.start <= moment else { break }
        chain = []
      }
      chain.append(miss)
      reach = max(reach, miss.end)
    }
    // A miss that began in a fault of the other member may last into the cut, but does not tell its beginning.
    let stalls = causes.filter { [.pause, .freeze].contains($0.kind) }
    let opening = chain.first { miss in
      // This miss may be the first sign of the other member's cut, so only the end of that cut counts.
      let wasCutOff = earlier[miss.peer(of: name) ?? name]?.contains { miss.start - period <= $0.upperBound }
      return wasCutOff != true
        && (miss.subject == name
          || !stalls.contains { $0.touches(miss.subject, from: miss.start, to: miss.start + period) })
    }
    guard let first = (opening ?? chain.first)?.start, let last = chain.map(\.last).max() else { return nil }
    let silence = silences.filter { $0.start <= last && $0.end >= first }
    let back = max(chain.map(\.end).filter { $0 > last }.min() ?? last, silence.last?.end ?? 0)
    var cut = Cut(name: name, start: onset(first), end: min(after, back), misses: chain)
    if let began = silence.first?.start, began <= first {
      cut.start = max(before, (began + min(first, began + period)) / 2)
    }
    let end = min(cut.end, record.seconds)
    cut.isAlone = silence.reduce(0) { $0 + min($1.end, end) - max($1.start, cut.start) } > 0.8 * (end - cut.start)
    cut.keptHearing =
      last > first + 2 * period && silence.allSatisfy { $0.start > first + period / 4 }
      && record.histories.contains { $0.name == name && $0.hasProbes == true }
    let passed = (model.heard[name] ?? []).filter {
      first < $0.time && $0.time < min(last, cut.end - period / 2)
    }
    let sends = passed.contains { $0.sender == name && !blamed.contains($0.receiver) }
    let hears = passed.contains { $0.receiver == name && !blamed.contains($0.sender) }
    if sends != hears { cut.details = [sends ? .inbound : .outbound] }
    if chain.contains(where: { $0.subject == name && $0.paths.contains(.refused) }) { cut.details.append(.rejecting) }
    return cut
  }

  /// Groups the members that were cut off alike. Those that missed each other form several groups, unless each was alone.
  private func groups(of cuts: [Cut], _ links: BrokenLinks) -> [[Cut]] {
    func isNear(_ one: Double, _ other: Double) -> Bool {
      one == other || abs(one - other) <= Self.groupSpread * period
    }
    var groups: [[Cut]] = []
    for cut in cuts.sorted(by: { ($0.start, $0.name) < ($1.start, $1.name) }) {
      let place = groups.firstIndex { group in
        group.contains { isNear($0.start, cut.start) } && group.contains { isNear($0.end, cut.end) }
          && group[0].details == cut.details
          && group.allSatisfy { $0.isAlone && cut.isAlone || !links.peers(of: cut.name).contains($0.name) }
      }
      if let place { groups[place].append(cut) } else { groups.append([cut]) }
    }
    return groups
  }

  /// Whether more probes have failed than lost packets explain.
  private func isBeyondChance(_ group: [Cut], died: Bool) -> Bool {
    let failed = group.flatMap(\.misses).reduce(0) { $0 + $1.failedProbes }
    let length = (group.map(\.end).min() ?? 0) - group[0].start
    let loss = group.map { lossShare(at: $0.name, from: $0.start, to: $0.end) }.max() ?? 0
    // Without UDP, a probe has one attempt over TCP, so a single lost packet can fail it.
    let lacksUDP = group.allSatisfy { cut in
      causes.contains { $0.has(.udp) && $0.touches(cut.name, from: cut.start - 2 * period, to: cut.end + 2 * period) }
    }
    guard loss < 0.15, !lacksUDP || died else { return failed >= 6 * group.count && length >= 4 * period }
    return died || failed >= max(group.count, loss > 0 ? 3 : 2) && length >= period
  }

  /// - Parameter isOnlyBlamed: whether no other member was cut off at that time, whose packets it could have heard.
  private mutating func add(_ group: [Cut], isOnlyBlamed: Bool) {
    let (names, misses) = (group.map(\.name).sorted(), group.flatMap(\.misses))
    // Some members may have missed each other before, for another cause.
    let (start, end) = (group[(group.count - 1) / 3].start, group.map(\.end).min())
    let isAlone = group.allSatisfy(\.isAlone)
    let (subject, object) = names.count == 1 ? ("it", "it") : ("they", "them")
    let peers = Set(misses.flatMap { [$0.observer, $0.subject] }).subtracting(names).count
    let recorded = Set(record.histories.filter { max($0.started, $0.completeFrom) <= max(0, start) }.map(\.name))
    guard names.contains(where: recorded.contains) else {
      let evidence = "\(misses.observers) missed \(object), and \(subject) kept no record of that time"
      return causes.append(IncidentCause(.unknown, names, start, end, as: "cut", evidence: evidence))
    }
    var details = group[0].details + (isAlone && names.count > 1 ? [.separately] : [])
    if details.isEmpty, isOnlyBlamed, group[0].keptHearing { details = [.outbound] }
    let finding =
      details.contains(.inbound)
      ? "the others heard \(object), but \(subject) did not hear them"
      : details.contains(.outbound)
        ? "\(subject) heard the others, but got no answer"
        : isAlone ? "\(subject) heard no other member" : "\(subject) lost contact with \(peers) of the other members"
    let refusal = details.contains(.rejecting) ? "; connections were refused" : ""
    causes.append(
      IncidentCause(
        .partition, names, start, end, as: "cut", details, evidence: "\(finding), and recorded no stall\(refusal)"))
  }
}
