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
  /// The absences without a cause yet, earliest first.
  private var absences: [Absence]

  init(_ histories: [ObservationHistory], probeInterval: Double) {
    (self.histories, self.probeInterval) = (histories, probeInterval)
    absences = histories.flatMap(Self.absences).sorted { $0.start < $1.start }
    for history in histories { explainStalls(of: history) }
    explainEndedProcesses()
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
  private mutating func explainEndedProcesses() {
    var ended: Set<NodeID> = []
    for (_, seen) in observations(.left) {
      guard let id = seen.id, let name = seen.name, ended.insert(id).inserted else { continue }
      _ = take { $0.id == id && $0.end.isInfinite }
      add(.leave, [name], seen.time, as: "leave", "it left gracefully, or was evicted")
    }
    // What an isolated member misses says nothing about the others.
    let isolated = Set(observations(.isolated).map(\.observer))
    let isAlone = histories.count == 1 && !isolated.isEmpty
    for absence in absences where !isAlone && !histories.contains(where: { $0.id == absence.id }) {
      guard absence.end.isInfinite || absence.paths.contains(.stalled) else { continue }
      let missed = take {
        $0.id == absence.id && $0.start < absence.end && $0.end > absence.start && $0.start >= absence.start
      }
      guard !missed.isEmpty else { continue }
      let (paths, start) = (Evidence.Paths(missed.map(\.paths)), onset(absence.start))
      let (names, witnesses) = ([absence.name], Self.witnesses(of: missed))
      if paths.contains(.refused) {
        add(.crash, names, start, as: "kill", "\(witnesses) missed it, and its machine refused connections")
      } else if paths.contains(.stalled) {
        add(.pause, names, start, absence.end, as: "pause", "\(witnesses) missed it, but its machine answered")
      } else if histories.contains(where: { $0.name == absence.name }) {
        add(.crash, names, start, as: "crash", "\(witnesses) missed it, and a new process has its name")
      } else {
        add(
          .unknown, names, start, as: "crash",
          "\(witnesses) missed it, and its machine is still silent: it is down, frozen or cut off")
      }
    }
    for history in histories where history.started > 0 {
      // A new process that comes before its predecessor is missed must follow that in a replay.
      guard let place = causes.lastIndex(where: { $0.members == [history.name] && $0.end == nil }) else { continue }
      causes[place].start = min(causes[place].start, max(0, history.started - 0.1))
      add(.restart, [history.name], history.started, as: "start", "a new process started")
    }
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
      if let sides = Self.sides(of: missed),
        !isolated.isEmpty || sides.allSatisfy({ side in missed.contains { side.contains($0.observer) } })
      {
        add(
          .partition, sides[0].sorted(), onset(first.start), end, as: "cut",
          "lost contact with \(sides[1].count) of the other members, and no member recorded a stall")
      } else {
        unknown.append(
          IncidentCause(
            kind: .unknown, members: Set(missed.map(\.name)).sorted(), start: onset(first.start),
            end: end.isFinite ? end : nil,
            evidence: "missed by \(Self.witnesses(of: missed)), without a sign of a stall, a partition or loss",
            fault: "cut"))
      }
    }
    return unknown
  }

  /// Splits members into two groups, the smaller first, so that each absence is between the groups. Nil if there is no
  /// such split, or more than one.
  private static func sides(of absences: [Absence]) -> [Set<String>]? {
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
