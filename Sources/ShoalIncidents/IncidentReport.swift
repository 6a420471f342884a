package import ShoalCore

/// `GET /v1/incident`: a record of what members have seen, with the outage and its likely causes.
@dynamicMemberLookup
package struct IncidentReport: Codable, Sendable, Hashable {
  /// Probe intervals within which members must have fallen silent to count as one side of a partition.
  private static let episodeLength = 60.0

  package private(set) var record: IncidentRecord
  /// The names of the members of that time: the coordinators in their order, then the others by seniority.
  package private(set) var names: [String] = []
  package private(set) var causes: [IncidentCause]
  /// Nil if the reporting member reaches neither a quorum nor most members, whose view is then not known.
  package private(set) var outage: OutageReport?
  /// The times without a coordinator that no cause explains.
  package private(set) var unexplained: [OutageReport.Span] = []
  /// The members that may still run, but could not be asked.
  package private(set) var unreached: [String]
  /// The end of the time that `causes` and `outage` cover.
  package let until: Double

  /// The members that most others held dead, and the coordinators that took over.
  package var deaths: [String] { outage?.dead ?? [] }
  package var failovers: [String] { outage?.failovers.map(\.name) ?? [] }

  package subscript<Value>(dynamicMember path: KeyPath<IncidentRecord, Value>) -> Value { record[keyPath: path] }

  /// Analyses a record. Later observations count too, since they may tell how a fault has ended.
  package init(_ given: IncidentRecord, until: Double = .infinity) {
    var record = given.bounded
    record.missing.removeAll { $0.reason == .dead }
    (self.record, self.until) = (record, max(0, min(until, record.seconds)))
    let analysis = IncidentAnalysis(record)
    causes = analysis.causes
    // Machines that fell silent long before the last ones did not take a majority with them.
    let silences = causes.filter { $0.kind == .unknown && $0.endsProcess }
    let episode = (silences.map(\.start).max() ?? 0) - Self.episodeLength * record.probeInterval
    let silent = silences.filter { $0.start >= episode }.flatMap(\.members)
    var unreached = Set(record.missing.filter { $0.reason == .noAnswer }.map(\.name) + silent)
    if record.histories.count == 1, !analysis.observations(.isolated).isEmpty {
      unreached.formUnion((record.processes ?? []).filter { $0.status == MemberStatus.dead.name }.map(\.name))
      unreached.remove(record.histories[0].name)
    }
    self.unreached = unreached.sorted()
    let others = (record.processes ?? []).filter(\.isLiving).map(\.name) + record.missing.map(\.name)
    let reached = Set(record.histories.map(\.name) + others).subtracting(unreached)
    if record.holdsQuorum || unreached.count < reached.count {
      outage = measureOutage()
      addUnexplained()
    } else {
      blameOwnSide(since: episode)
    }
    causes = causes.filter { $0.start <= self.until }.sorted { $0.start < $1.start }
    outage?.cut(at: self.until)
    if let outage {
      let related = OutageCauses(causes, of: outage, in: record)
      (causes, unexplained) = (related.marked, related.unexplained)
    }
    listMembers()
  }

  /// The cause that a reader should look at first; nil if no fault was recorded.
  package var mainCause: IncidentCause? {
    OutageCauses(causes, of: outage ?? OutageReport(), in: record).main.map { causes[$0] }
  }

  /// All observations in the order of their times, each with its observer.
  package var timeline: [(observer: String, observation: MemberObservation)] {
    record.allHistories.flatMap { history in history.observations.map { (history.name, $0) } }.sorted {
      $0.1.time < $1.1.time
    }
  }

  private func measureOutage() -> OutageReport {
    var changes: [(time: Double, name: String, change: OutageMeter.Change)] = []
    for cause in causes {
      if cause.isMoment {
        changes += cause.members.map { (cause.start, $0, cause.endsProcess ? .ends : .starts) }
      } else if cause.isAbsence {
        let change = cause.fault == "cut" ? OutageMeter.Change.isCutOff : OutageMeter.Change.isStalled
        for name in cause.members.isEmpty ? record.histories.map(\.name) : cause.members {
          changes += [(cause.start, name, change(true)), (cause.end ?? record.seconds, name, change(false))]
        }
      }
    }
    let histories = record.allHistories
    changes += histories.map { (Self.admission(in: $0), $0.name, .observes(true)) }
    changes += histories.map { (Self.admission(in: $0), $0.name, .follows($0.coordinator)) }
    if histories.count > record.histories.count {
      changes.append((record.histories.map(Self.admission).min() ?? 0, IncidentRecord.heir, .observes(false)))
    }
    // A member that was missed before the examined time had been declared dead by then, unless that comes later.
    for subject in causes.filter({ $0.start == 0 && ($0.isAbsence || $0.endsProcess) }).flatMap(\.members) {
      for history in histories where history.name != subject {
        let first = history.observations.first {
          $0.name == subject && [.suspected, .died, .cleared].contains($0.kind)
        }
        if first?.kind == .cleared { changes.append((0, history.name, .holdsLeft(subject))) }
      }
    }
    for (name, seen) in timeline {
      switch (seen.kind, seen.name) {
      case (.coordinator, let next): changes.append((seen.time, name, .follows(next)))
      case (.died, let subject?): changes.append((seen.time, name, .holdsDead(subject)))
      case (.left, let subject?): changes.append((seen.time, name, .holdsLeft(subject)))
      case (.cleared, let subject?), (.restarted, let subject?): changes.append((seen.time, name, .holdsAlive(subject)))
      default: break
      }
    }
    var meter = OutageMeter(
      hasCoordination: record.setting("coordination.isEnabled") != "false",
      isForming: !histories.contains { $0.name != IncidentRecord.heir && $0.started == 0 })
    for (time, name, change) in changes.sorted(by: { $0.time < $1.time }) { meter.note(change, at: name, time: time) }
    return meter.result(at: record.seconds)
  }

  /// When a member's beliefs begin to count. A new process learns of the coordinator a moment after its start.
  private static func admission(in history: ObservationHistory) -> Double {
    let start = max(history.started, history.completeFrom)
    guard history.started > 0, let first = history.observations.first(where: { $0.kind == .coordinator }) else {
      return start
    }
    return max(start, min(first.time, history.started + 5))
  }

  /// Names the deaths that have no cause, and the members that answer probes but not the question.
  private mutating func addUnexplained() {
    let lead = 5 * record.probeInterval
    var victims: [Int: Set<String>] = [:]
    for death in outage?.deaths ?? [] {
      let isExplained = causes.contains {
        $0.endsProcess
          ? $0.members.contains(death.name) && $0.start <= death.time
          : ($0.isAbsence || $0.kind == .loss || $0.has(.slow))
            && $0.touches(death.name, from: death.time - lead, to: death.time)
      }
      guard !isExplained else { continue }
      // The members of a cut-off side have declared others dead, and may still spread that when they return.
      let healed = causes.firstIndex { cause in
        cause.kind == .partition && cause.isAbsence && cause.members.count > 1
          && cause.end.map { abs(death.time - $0) < lead } == true
      }
      if let healed {
        victims[healed, default: []].insert(death.name)
        continue
      }
      let evidence = "a majority declared it dead, and nothing in the records explains that"
      causes.append(IncidentCause(.unknown, [death.name], death.time, death.time, as: "", evidence: evidence))
    }
    for (place, names) in victims {
      causes[place].evidence +=
        "; on their return, their verdicts made a majority hold \(names.count) of the others dead"
    }
    for gap in record.missing where gap.reason == .noAnswer {
      let isExplained = causes.contains { cause in
        let goesOn = cause.end == nil && !cause.isFinding && !cause.has(.pool)
        return cause.members.contains(gap.name) && (cause.endsProcess || goesOn)
      }
      guard !isExplained else { continue }
      let evidence =
        "no member misses it, but it did not answer this question; TCP or large packets may not reach it"
      causes.append(IncidentCause(.unknown, [gap.name], record.seconds, as: "", evidence: evidence))
    }
  }

  /// Replaces the causes that blame an unreached majority by a partition of the members that have answered.
  private mutating func blameOwnSide(since episode: Double) {
    let own = record.histories.map(\.name)
    func isCurrent(_ cause: IncidentCause) -> Bool {
      cause.end == nil && cause.start >= episode && !cause.isFinding
        && (cause.kind == .unknown || cause.kind == .partition && cause.isAbsence)
    }
    guard let start = causes.filter(isCurrent).map(\.start).min() else { return }
    causes.removeAll(where: isCurrent)
    let evidence =
      "\(own.count == 1 ? "it reaches" : "they reach") none of the other \(unreached.count), which may also be down"
    causes.append(IncidentCause(.partition, own, start, as: "cut", evidence: evidence))
  }

  private mutating func listMembers() {
    let first = outage?.terms.first?.name ?? record.histories.compactMap(\.coordinator).first
    let subjects = Set(record.allHistories.flatMap(\.observations).filter { $0.id != nil }.compactMap(\.name))
    let known = record.processes?.filter { $0.isLiving || subjects.contains($0.name) }.map(\.name)
    var seen: Set<String> = []
    names =
      ([first].compactMap(\.self) + failovers + (known ?? []) + record.histories.map(\.name)
      + record.missing.map(\.name)
      + subjects.sorted() + record.voters).filter { seen.insert($0).inserted }
    let asked = Set(record.histories.map(\.name) + record.missing.map(\.name))
    let living = Set((record.processes ?? []).filter(\.isLiving).map(\.name))
    record.missing += Set(deaths + unreached).subtracting(asked).subtracting(living).sorted().map {
      .init(name: $0, reason: .dead)
    }
  }

  // MARK: JSON

  private enum Key: String, CodingKey { case names, causes, outage, unexplained, unreached, until, deaths, failovers }

  /// Reads the record of a report or of `Mesh.incidentRecord`, also of release 0.5, and analyses it anew.
  package init(from decoder: any Decoder) throws {
    let until = try decoder.container(keyedBy: Key.self).decodeIfPresent(Double.self, forKey: .until)
    self.init(try IncidentRecord(from: decoder), until: until ?? .infinity)
  }

  package func encode(to encoder: any Encoder) throws {
    try record.encode(to: encoder)
    var container = encoder.container(keyedBy: Key.self)
    try container.encode(names, forKey: .names)
    try container.encode(causes.map(\.withPlainFault), forKey: .causes)
    try container.encodeIfPresent(outage, forKey: .outage)
    try container.encode(unexplained, forKey: .unexplained)
    try container.encode(unreached, forKey: .unreached)
    try container.encode(until, forKey: .until)
    try container.encode(deaths, forKey: .deaths)
    try container.encode(failovers, forKey: .failovers)
  }
}

extension IncidentRecord {
  /// This record with all figures in their ranges, since it may come from a file.
  fileprivate var bounded: IncidentRecord { dropping(first: 0) }

  /// This record without its first seconds.
  package func dropping(first skipped: Double) -> IncidentRecord {
    var record = self
    let whole = min(max(0, seconds), 2 * Double(Self.longestSpan))
    let skipped = min(max(0, skipped), whole)
    record.seconds = whole - skipped
    record.start = min(start, 1 << 46) + UInt64(skipped * 1_000)
    func cut(_ history: ObservationHistory) -> ObservationHistory {
      var history = history
      if let former = history.observations.last(where: { $0.kind == .coordinator && $0.time < skipped }) {
        history.coordinator = former.name
      }
      if skipped > 0 { history.observations.removeAll { $0.lastTime < skipped } }
      history.shift(by: -skipped, within: whole - skipped)
      history.observations.sort { $0.time < $1.time }
      return history
    }
    record.histories = histories.map(cut)
    record.inherited = allHistories.dropFirst(histories.count).first.map { history in
      var history = cut(history)
      if let name = history.coordinator {
        history.observations.insert(MemberObservation(.coordinator, at: 0), at: 0)
        history.observations[0].name = name
      }
      return history.observations
    }
    for place in (record.processes ?? []).indices {
      record.processes?[place].since = min(max(0, (processes?[place].since ?? 0) - skipped), record.seconds)
    }
    return record
  }
}
