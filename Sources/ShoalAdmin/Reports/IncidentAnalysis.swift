#if Tools
import Shoal
import ShoalCore

/// Finds the likely causes of what members have seen.
///
/// Each suspicion or death is an absence of one member in the eyes of another. The strongest evidence explains
/// absences first: a member's own stall, then a process that has ended, then two groups that have missed each other.
/// What is left is unknown.
struct IncidentAnalysis {
  private struct Absence {
    let observer: String
    let id: NodeID
    let name: String
    let start: Double
    /// When the subject answered again; infinite if it never did.
    var end = Double.infinity
    var paths: Evidence.Paths = []
    var isDeath = false
    /// Whether a helper has confirmed the absence.
    var isWitnessed = false
  }

  /// Seconds within which the effects of one fault begin, or die down after its end.
  private static let aftermath = 3.0
  /// Shortest suspicion that needs a cause, in seconds. A few lost packets explain shorter ones.
  private static let shortestAbsence = 0.7
  /// Lost pings count as packet loss if at least this many come with gaps of at most `lossGap` seconds.
  private static let (fewestLosses, lossGap) = (5, 30.0)

  private(set) var causes: [IncidentCause] = []
  private let histories: [ObservationHistory]
  private let probeInterval: Double
  /// Whether a prober can ask other members for help.
  private let hasHelpers: Bool
  /// The absences without a cause yet, earliest first.
  private var absences: [Absence]

  /// - Parameter living: the living members, each with the time since which it has been alive.
  init(
    _ histories: [ObservationHistory], living: [(member: Member, since: Double)],
    detection: FailureDetectionConfiguration
  ) {
    (self.histories, probeInterval) = (histories, detection.probeInterval / .seconds(1))
    hasHelpers = detection.indirectProbeCount > 0 && histories.count > 2
    absences = histories.flatMap(Self.absences).sorted { $0.start < $1.start }
    for history in histories { explainStalls(of: history) }
    explainEndedProcesses(living: living)
    let unknown = explainPartitions()
    explainLoss()
    causes += unknown.filter { cause in
      !causes.contains { $0.kind == .loss && $0.start - Self.lossGap < cause.start && cause.start < $0.end ?? 0 }
    }
    mergeCauses()
  }

  private static func absences(in history: ObservationHistory) -> [Absence] {
    var (all, open, known) = ([Absence](), [NodeID: Int](), Set<NodeID>())
    for seen in history.observations {
      guard let id = seen.id, let name = seen.name, seen.kind != .left, seen.kind != .other else { continue }
      let isFirst = known.insert(id).inserted
      if open[id] == nil, seen.kind != .cleared || isFirst {
        open[id] = all.count
        // An absence that ends without a beginning is older than the history.
        let start = seen.kind == .cleared ? max(history.started, history.completeFrom) : seen.time
        all.append(Absence(observer: history.name, id: id, name: name, start: start))
      }
      guard let place = open[id] else { continue }
      all[place].paths.formUnion(Evidence.Paths(rawValue: seen.paths ?? 0))
      if seen.kind == .died { all[place].isDeath = true }
      if seen.witnesses ?? 0 > 0 { all[place].isWitnessed = true }
      if seen.kind == .cleared { (all[place].end, open[id]) = (seen.time, nil) }
    }
    return all
  }

  /// Removes the absences that have found their cause, and returns them.
  private mutating func take(where isExplained: (Absence) -> Bool) -> [Absence] {
    defer { absences.removeAll(where: isExplained) }
    return absences.filter(isExplained)
  }

  /// When a fault began that was first noticed at `time`. The next probe comes after half an interval on average.
  private func onset(_ time: Double) -> Double { max(0, time - 0.6 * probeInterval) }

  private func observations(_ kind: MemberObservation.Kind) -> [(observer: String, seen: MemberObservation)] {
    histories.flatMap { history in history.observations.filter { $0.kind == kind }.map { (history.name, $0) } }
      .sorted { $0.1.time < $1.1.time }
  }

  private static func witnesses(of absences: [Absence]) -> String {
    let count = Set(absences.map(\.observer)).count
    return count == 1 ? "1 member" : "\(count) members"
  }

  private mutating func add(
    _ kind: IncidentCause.Kind, _ members: [String], _ start: Double, _ end: Double? = nil, as fault: String,
    _ evidence: String
  ) {
    let end = end.flatMap { $0.isFinite ? $0 : nil }
    causes.append(IncidentCause(kind: kind, members: members, start: start, end: end, evidence: evidence, fault: fault))
  }

  // MARK: Processes

  private mutating func explainStalls(of history: ObservationHistory) {
    for stall in history.observations where stall.kind == .stalled {
      let (start, end) = (max(0, stall.time - (stall.seconds ?? 0)), stall.time)
      let window = start - probeInterval...end + Self.aftermath / 2
      let missed = take { $0.id == history.id && window.contains($0.start) }
      _ = take { $0.observer == history.name && window.contains($0.start) && $0.end < end + Self.aftermath }
      guard !missed.isEmpty || end - start >= 1 else { continue }
      let paths = Evidence.Paths(missed.map(\.paths))
      let isFrozen = paths.contains(.stream) && !paths.contains(.stalled)
      let others =
        missed.isEmpty
        ? "no other member noticed"
        : "\(Self.witnesses(of: missed)) missed it"
          + (isFrozen
            ? ", and its machine did not answer" : paths.contains(.stalled) ? ", but its machine answered" : "")
      add(
        isFrozen ? .freeze : .pause, [history.name], start, end, as: isFrozen ? "freeze" : "pause",
        "its own timers were late; \(others)")
    }
  }

  /// Explains the absences of processes that have not reported: they have ended, or do not answer now.
  private mutating func explainEndedProcesses(living: [(member: Member, since: Double)]) {
    let mentions = histories.flatMap(\.observations).sorted { $0.time < $1.time }
    var (known, processes) = (Set(living.map(\.member.id)), [String: [(id: NodeID, time: Double)]]())
    for seen in mentions {
      guard let id = seen.id, let name = seen.name, known.insert(id).inserted else { continue }
      processes[name, default: []].append((id, seen.time))
    }
    for (member, since) in living { processes[member.name, default: []].append((member.id, since)) }
    // What an isolated member misses says nothing about the others.
    guard histories.count > 1 || observations(.isolated).isEmpty else { return }
    for (name, line) in processes.sorted(by: { $0.key < $1.key }) {
      for (place, process) in line.enumerated() where !histories.contains(where: { $0.id == process.id }) {
        explainPauses(of: process.id, name)
        let next = line.dropFirst(place + 1).first
        let own = mentions.filter { $0.id == process.id }
        guard let ended = explainEnd(of: process.id, name, seen: own, hasSuccessor: next != nil), let next else {
          continue
        }
        // A process that has ended, too, is known only from its end. It is taken to have started halfway.
        let isLiving = living.contains { $0.member.id == next.id }
        let started =
          histories.first { $0.id == next.id }?.started ?? own.first { $0.kind == .replaced }?.time
          ?? (isLiving ? next.time : (ended + next.time) / 2)
        causes[causes.count - 1].start = min(ended, max(0, started - 0.1))
        add(.restart, [name], started, as: "start", "a new process has its name")
      }
    }
  }

  /// Explains the absences of a process without a record during which its machine has answered.
  private mutating func explainPauses(of id: NodeID, _ name: String) {
    while let first = absences.first(where: { $0.id == id && $0.paths.contains(.stalled) && $0.end.isFinite }) {
      let missed = take { $0.id == id && $0.start <= first.end && $0.end >= first.start }
      add(
        .pause, [name], onset(first.start), first.end, as: "pause",
        "\(Self.witnesses(of: missed)) missed it, but its machine answered")
    }
  }

  /// Adds the cause for which a process has not answered again, and returns its time; nil if the process has answered.
  private mutating func explainEnd(of id: NodeID, _ name: String, seen: [MemberObservation], hasSuccessor: Bool)
    -> Double?
  {
    let missed = take { $0.id == id && $0.end.isInfinite }
    if let leave = seen.first(where: { $0.kind == .left }) {
      add(.leave, [name], leave.time, as: "leave", "it left gracefully, or was evicted")
      return leave.time
    }
    guard let start = missed.first.map({ onset($0.start) }) else { return nil }
    let (paths, witnesses) = (Evidence.Paths(missed.map(\.paths)), Self.witnesses(of: missed))
    if paths.contains(.refused) {
      add(.crash, [name], start, as: "kill", "\(witnesses) missed it, and its machine refused connections")
    } else if paths.contains(.stalled), !hasSuccessor {
      add(.pause, [name], start, as: "pause", "\(witnesses) missed it, but its machine answered")
    } else if hasSuccessor {
      add(.crash, [name], start, as: "crash", "it was replaced without a graceful leave")
    } else {
      let evidence = "\(witnesses) missed it, and its machine is still silent: it is down, frozen or cut off"
      add(.unknown, [name], start, as: "crash", evidence)
    }
    return start
  }

  // MARK: The network

  /// Explains the absences in which two groups have missed each other. Returns the rest as unknown causes.
  private mutating func explainPartitions() -> [IncidentCause] {
    absences.removeAll { !$0.isDeath && $0.end - $0.start < Self.shortestAbsence }
    var unknown: [IncidentCause] = []
    while let first = absences.first {
      // The first answer ends a fault. Absences that begin shortly after it are rumours from its time.
      let end = absences.reduce(first.end) { $1.start < $0 ? min($0, $1.end) : $0 }
      let missed = take { $0.start < end + Self.aftermath }.filter { $0.start <= end }
      let isolated = observations(.isolated).filter {
        first.start - Self.aftermath < $0.seen.time && $0.seen.time < end
      }
      // A member whose probes no helper has answered was probably cut off itself.
      let helped = missed.filter(\.isWitnessed).map(\.observer)
      let unhelped = Set(missed.map(\.observer)).subtracting(helped)
      if let sides = Self.sides(of: missed, cutOff: unhelped.union(isolated.map(\.observer))),
        !isolated.isEmpty || sides.allSatisfy({ side in missed.contains { side.contains($0.observer) } })
      {
        add(
          .partition, sides[0].sorted(), onset(first.start), end, as: "cut",
          "lost contact with \(sides[1].count) of the other members, and no member recorded a stall")
      } else {
        var (members, evidence) = (Set(missed.map(\.name)).sorted(), "missed by \(Self.witnesses(of: missed))")
        if hasHelpers, unhelped == [first.observer], helped.isEmpty {
          (members, evidence) = ([first.observer], "missed \(members.count) of the others, and reached no helper")
        }
        unknown.append(
          IncidentCause(
            kind: .unknown, members: members, start: onset(first.start), end: end.isFinite ? end : nil,
            evidence: "\(evidence), without a sign of a stall, a partition or loss", fault: "cut"))
      }
    }
    return unknown
  }

  /// Splits members into two groups, the smaller first, so that each absence is between the groups. Nil if there is no
  /// such split, or more than one. Of two equal groups, the only one with a member of `cutOff` is first.
  private static func sides(of absences: [Absence], cutOff: Set<String>) -> [Set<String>]? {
    guard let first = absences.first else { return nil }
    var (sides, rest) = ([Set([first.name]), Set([first.observer])], absences)
    while !rest.isEmpty {
      let count = rest.count
      rest.removeAll { absence in
        for (one, other) in [(absence.observer, absence.name), (absence.name, absence.observer)] {
          guard let side = sides.firstIndex(where: { $0.contains(one) }) else { continue }
          sides[1 - side].insert(other)
          return true
        }
        return false
      }
      guard rest.count < count, sides[0].isDisjoint(with: sides[1]) else { return nil }
    }
    if sides[0].isDisjoint(with: cutOff), !sides[1].isDisjoint(with: cutOff) { sides.reverse() }
    return sides.sorted { $0.count < $1.count }
  }

  private mutating func explainLoss() {
    var series: [[(observer: String, seen: MemberObservation)]] = []
    for loss in observations(.lostPings)
    where !causes.contains(where: {
      $0.start - 1 < loss.seen.time && loss.seen.time < ($0.end ?? $0.start) + Self.aftermath
    }) {
      if loss.seen.time - (series.last?.last?.seen.time ?? -.infinity) > Self.lossGap { series.append([]) }
      series[series.count - 1].append(loss)
    }
    for losses in series {
      let counts = Dictionary(losses.map { ($0.observer, $0.seen.count ?? 0) }, uniquingKeysWith: +)
      let (total, start) = (counts.values.reduce(0, +), losses[0].seen.time)
      guard total >= Self.fewestLosses else { continue }
      // A member on a bad link counts half of the losses itself, and the others count the rest.
      let culprit = counts.first { counts.count >= 5 && total >= 20 && $0.value * 5 > total * 2 }
      let end = losses[losses.count - 1].seen.time + 5
      let probes = (end - start) / probeInterval * Double(culprit == nil ? histories.count : 1)
      // A probe takes two packets.
      let share = 1 - (1 - min(0.9, Double(culprit?.value ?? total) / probes)).squareRoot()
      let percent = max(1, Int((share * 100).rounded()))
      add(
        .loss, culprit.map { [$0.key] } ?? [], start, end, as: "lose \(percent)%",
        "\(total) pings had to be repeated, which suggests that about \(percent) % of the packets were lost")
    }
  }

  /// Sorts the causes by time, and makes one of those that hit several members alike.
  private mutating func mergeCauses() {
    causes = causes.sorted { $0.start < $1.start }.reduce(into: []) { merged, cause in
      let like = merged.lastIndex {
        ($0.kind, $0.fault) == (cause.kind, cause.fault) && cause.start - $0.start < Self.aftermath / 2
          && abs(($0.end ?? -9) - (cause.end ?? -9)) < 0.5 && Set($0.members).isDisjoint(with: cause.members)
          && cause.kind != .restart
      }
      if let like {
        merged[like].members = (merged[like].members + cause.members).sorted()
      } else {
        merged.append(cause)
      }
    }
  }
}
#endif
