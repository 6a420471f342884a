import Foundation
import ShoalCore

/// Explains lost pings, and probes that only a detour got through.
extension IncidentAnalysis {
  private typealias Ping = (time: Double, prober: String, target: String?)

  /// Lost pings belong to one series if at most this many seconds lie between two of them.
  private static let lossGap = 30.0
  /// Fewer lost pings, or a lower share of lost packets, are no fault.
  private static let (fewestLosses, lowestShare) = (5, 0.005)
  /// Fewest detours in a row that show a broken link, and blocked UDP.
  private static let (fewestDetours, fewestWithoutUDP) = (3, 5)
  /// Logarithm of the factor by which a member's loss, or a change of the loss, must be more likely than chance.
  private static let certainty = 9.0

  /// The estimated share of a member's packets that were lost at some time from `start` to `end`.
  func lossShare(at name: String, from start: Double, to end: Double) -> Double {
    losses.filter { $0.cause.touches(name, from: start - 5 * period, to: end + 5 * period) }.map(\.share).max() ?? 0
  }

  mutating func explainLoss() {
    var series: [[Ping]] = []
    for ping in lostPings {
      if ping.time - (series.last?.last?.time ?? -.infinity) > Self.lossGap * max(1, period) { series.append([]) }
      series[series.count - 1].append(ping)
    }
    for var pings in series {
      while explainLossyMember(&pings) {}
      for part in steadyParts(of: pings[...]) { addLoss(Array(part), of: [], probers: Double(record.histories.count)) }
    }
    causes += losses.map(\.cause)
  }

  /// The lost pings that no process and no lasting detour explains, earliest first.
  private var lostPings: [Ping] {
    var excused: [String: [(times: ClosedRange<Double>, peer: String?)]] = [:]
    for cause in causes {
      for name in cause.members {
        excused[name, default: []].append((cause.start - period...(cause.end ?? cause.start) + 3 * period, nil))
      }
    }
    for (kind, fewest) in [
      (MemberObservation.Kind.bypassed, Self.fewestDetours), (.withoutUDP, 2 * Self.fewestWithoutUDP),
    ] {
      for (name, seen) in observations(kind) where seen.count ?? 0 >= fewest {
        excused[name, default: []].append((seen.time - period...seen.time + (seen.seconds ?? 0) + period, seen.name))
      }
    }
    func isExcused(_ name: String?, with peer: String?, at time: Double) -> Bool {
      name.flatMap { excused[$0] }?.contains { $0.times.contains(time) && ($0.peer == nil || $0.peer == peer) } == true
    }
    return observations(.lostPings).flatMap { prober, seen -> [Ping] in
      // Release 0.5 only counts the pings.
      let count = min(seen.count ?? 0, 100)
      return seen.losses?.map { (seen.time + $0.after, prober, $0.name) }
        ?? (0..<count).map { (seen.time + ObservationLog.countingSpan * Double($0) / Double(count), prober, nil) }
    }
    .filter {
      !isExcused($0.prober, with: $0.target, at: $0.time) && !isExcused($0.target, with: $0.prober, at: $0.time)
    }
    .sorted { $0.time < $1.time }
  }

  /// Names the member that is most clearly in more lost pings than the others, and removes those. Returns whether there
  /// is one. A member takes part in two probes of each period: its own, and one of another member.
  private mutating func explainLossyMember(_ pings: inout [Ping]) -> Bool {
    let count = Double(record.histories.count)
    guard count > 2, let first = pings.first?.time, let last = pings.last?.time else { return false }
    var byMember: [String: [Ping]] = [:]
    for ping in pings {
      for name in [ping.prober, ping.target].compactMap(\.self) { byMember[name, default: []].append(ping) }
    }
    let times = pings.map(\.time)
    var best: (odds: Double, name: String, pings: [Ping])?
    for (name, all) in byMember.sorted(by: { $0.key < $1.key }) where all.count >= Self.fewestLosses {
      let usual = max(0.005, Double(pings.count - all.count) * period / (count - 2) / max(period, last - first))
      let own = Array(Self.burst(in: all, usual: 2 * usual / period, raised: 2 * max(0.15, 2.5 * usual) / period))
      guard let from = own.first?.time, let to = own.last?.time else { continue }
      let total = Double(times.place { $0 > to } - times.place { $0 >= from })
      let (mine, others, expected) = (Double(own.count), max(0, total - Double(own.count)), 2 / count)
      let odds = mine * log(mine / total / expected) + (others > 0 ? others * log(others / total / (1 - expected)) : 0)
      if mine / 2 > 2 * others / (count - 2), odds > best?.odds ?? Self.certainty + log(count) {
        best = (odds, name, own)
      }
    }
    guard let (_, name, own) = best else { return false }
    let peers = Dictionary(grouping: own) { $0.prober == name ? $0.target : $0.prober }
    if case (let peer?, let shared)? = peers.first(where: { 10 * $0.value.count > 9 * own.count }) {
      addLoss(shared, of: [name, peer].sorted(), probers: 2 / (count - 1))
    } else {
      addLoss(own, of: [name], probers: 2.0)
    }
    let span = own[0].time...own[own.count - 1].time
    pings.removeAll { span.contains($0.time) && ($0.prober == name || $0.target == name) }
    return true
  }

  /// The stretch of pings that a raised rate explains best, as against the usual one. Rates are per second.
  private static func burst(in pings: [Ping], usual: Double, raised: Double) -> ArraySlice<Ping> {
    var (best, start, score) = ((score: 0.0, places: 0..<0), 0, 0.0)
    for place in pings.indices {
      if place > 0 { score -= (raised - usual) * (pings[place].time - pings[place - 1].time) }
      if score <= 0 { (start, score) = (place, 0) }
      score += log(raised / usual)
      if score > best.score { best = (score, start..<place + 1) }
    }
    return pings[best.places]
  }

  /// Splits a series where its rate clearly changes.
  private func steadyParts(of pings: ArraySlice<Ping>, depth: Int = 5) -> [ArraySlice<Ping>] {
    func fit(_ part: ArraySlice<Ping>, until end: Double) -> Double {
      Double(part.count) * log(Double(part.count) / max(period, end - (part.first?.time ?? end)))
    }
    guard depth > 0, pings.count >= 4 * Self.fewestLosses, let end = pings.last?.time else { return [pings] }
    let gains = pings.indices.dropFirst(Self.fewestLosses).dropLast(Self.fewestLosses).map { place in
      (
        gain: fit(pings[..<place], until: pings[place].time) + fit(pings[place...], until: end)
          - fit(pings, until: end), place: place
      )
    }
    guard let best = gains.max(by: { $0.gain < $1.gain }), best.gain > 1.5 * Self.certainty else { return [pings] }
    return steadyParts(of: pings[..<best.place], depth: depth - 1)
      + steadyParts(of: pings[best.place...], depth: depth - 1)
  }

  /// - Parameter probers: the number of probes in a period that the loss can hit.
  private mutating func addLoss(_ pings: [Ping], of members: [String], probers: Double) {
    guard pings.count >= Self.fewestLosses, let first = pings.first?.time, let last = pings.last?.time else { return }
    // Pings that are lost within a moment show the beginning or the end of another fault.
    guard last - first >= 3 * period else { return }
    let margin = (last - first) / Double(pings.count - 1) / 2
    let probes = (last - first + 2 * margin) / period * probers
    // A probe takes two packets.
    let share = 1 - (1 - min(0.99, Double(pings.count) / probes)).squareRoot()
    guard share >= Self.lowestShare else { return }
    let percent = max(1, Int((share * 100).rounded()))
    let evidence =
      "\(pings.count) pings had to be repeated, which suggests that about \(percent) % of the packets were lost"
    let cause = IncidentCause(
      .loss, members, first - margin, min(record.seconds, last + margin), as: "lose \(percent)%",
      members.count == 2 ? [.link] : [], evidence: evidence)
    losses.append((cause, share))
  }

  // MARK: Detours

  /// When the fault behind a series of observations has ended; nil if it goes on.
  private func end(of seen: MemberObservation) -> Double? {
    let end = seen.time + (seen.seconds ?? 0) + period / 2
    return end + period < record.seconds ? end : nil
  }

  /// Explains connections that could not be opened, and probes of one link that only helpers or TCP got through.
  mutating func explainDetours() {
    for (name, seen) in observations(.withoutTCP) {
      guard
        !causes.contains(where: {
          $0.isAbsence && $0.touches(name, from: seen.time - period, to: end(of: seen) ?? .infinity)
        })
      else { continue }
      let evidence = "it could open no connection, although its datagrams were answered"
      causes.append(IncidentCause(.partition, [name], seen.time, end(of: seen), as: "cut", [.tcp], evidence: evidence))
    }
    explainBrokenLinks()
  }

  /// Explains the members whose probes only helpers or TCP got through.
  mutating func explainBlockedUDP() {
    for (name, seen) in observations(.withoutUDP) {
      let (count, last) = (seen.count ?? 0, seen.time + (seen.seconds ?? 0))
      guard count >= Self.fewestWithoutUDP,
        areDetoursBeyondChance(count, between: [name], from: seen.time, to: last)
      else { continue }
      let evidence = "\(count) of its probes in a row were answered only over TCP or through helpers"
      causes.append(
        IncidentCause(.partition, [name], onset(seen.time), end(of: seen), as: "cut", [.udp], evidence: evidence))
    }
  }

  private mutating func explainBrokenLinks() {
    let detours = observations(.bypassed).filter { name, seen in
      let last = seen.time + (seen.seconds ?? 0)
      return ![name, seen.name ?? ""].contains { end in
        causes.contains { $0.has(.udp) && $0.touches(end, from: seen.time, to: last) }
      }
    }
    let links = Dictionary(grouping: detours) { [$0.observer, $0.seen.name ?? ""].sorted() }
    for (ends, all) in links.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      var spells: [(start: Double, last: Double, end: Double, count: Int)] = []
      for (_, seen) in all {
        let (last, end) = (seen.time + (seen.seconds ?? 0), seen.time + (seen.endedAfter ?? .infinity))
        if let spell = spells.last, seen.time < spell.end {
          spells[spells.count - 1] = (
            spell.start, max(spell.last, last), min(spell.end, end), spell.count + (seen.count ?? 0)
          )
        } else {
          spells.append((seen.time, last, end, seen.count ?? 0))
        }
      }
      for (start, last, end, count) in spells
      where count >= Self.fewestDetours && areDetoursBeyondChance(count, between: ends, from: start, to: last) {
        let evidence = "\(count) probes between them in a row were answered only through helpers or over TCP"
        causes.append(
          IncidentCause(
            .partition, ends, onset(start), (last + max(last, end)) / 2, as: "cut", [.link], evidence: evidence))
      }
    }
  }

  /// Whether the known loss and stalls would hardly ever cause this many detours in a row.
  private func areDetoursBeyondChance(_ count: Int, between names: [String], from start: Double, to end: Double) -> Bool
  {
    let isSlow = causes.contains { cause in
      cause.has(.slow) && names.contains { cause.touches($0, from: start, to: end) }
    }
    let loss = names.map { lossShare(at: $0, from: start, to: end) }.max() ?? 0
    // Helpers are asked after two pings, and the estimate of the loss may be too low.
    let chance = pow(1 - pow(1 - min(0.9, 1.3 * loss), 2), 2)
    return !isSlow && pow(chance, Double(count)) < 1e-6
  }
}
