import ShoalCore

/// Explains misses by processes that stood still or have ended.
extension IncidentAnalysis {
  /// Smallest share of probe periods with a late timer, for a process to count as slow.
  private static let slowShare = 0.5

  mutating func explainStalls(of history: ObservationHistory) {
    for stall in history.observations where stall.kind == .stalled {
      let (start, end) = (max(0, stall.time - (stall.seconds ?? 0)), stall.time)
      let window = start - period...end + 1.5 * period
      // A member that is cut off as well is still missed after its stall.
      let missed = model.take(beginning: window) { $0.id == history.id && $0.last <= end + period / 2 }
      model.take(beginning: window) { $0.observer == history.name && $0.end < end + 3 * period }
      guard !missed.isEmpty || end - start >= 1 else { continue }
      let isFrozen = missed.paths.contains(.stream) && !missed.paths.contains(.stalled)
      let machine =
        isFrozen
        ? ", and its machine did not answer" : missed.paths.contains(.stalled) ? ", but its machine answered" : ""
      let others = missed.isEmpty ? "no other member noticed" : "\(missed.observers) missed it\(machine)"
      causes.append(
        IncidentCause(
          isFrozen ? .freeze : .pause, [history.name], start, end, as: isFrozen ? "freeze" : "pause",
          evidence: "its own timers were late; \(others)"))
    }
  }

  /// Finds the times in which most timers of a process were a little late.
  mutating func explainLateness(of history: ObservationHistory) {
    let span = ObservationLog.countingSpan
    var series: [[MemberObservation]] = []
    for late in history.observations
    where late.kind == .late && Double(late.count ?? 0) >= Self.slowShare * span / period {
      if late.time - (series.last?.last?.time ?? -.infinity) > 2 * span { series.append([]) }
      series[series.count - 1].append(late)
    }
    for lates in series {
      let (start, end) = (lates[0].time, min(record.seconds, lates[lates.count - 1].time + span))
      let (count, most) = (
        lates.compactMap(\.count).reduce(0, +), Int(min(60, lates.compactMap(\.seconds).max() ?? 0) * 1_000)
      )
      model.take {
        $0.peer(of: history.name) != nil && start - period < $0.start && $0.end < min(end + span, $0.start + 2 * period)
      }
      causes.append(
        IncidentCause(
          .pause, [history.name], start, end, as: "slow \(most * 3 / 4)ms", [.slow],
          evidence: "\(count) of its timers were late by up to \(most) ms, as under a CPU limit"))
    }
  }

  /// Explains the misses of processes that have not reported: they have ended, or do not answer now.
  mutating func explainEndedProcesses() {
    // What an isolated member misses says nothing about the others.
    guard record.histories.count > 1 || observations(.isolated).isEmpty else { return }
    let mentions = histories.flatMap(\.observations).filter { $0.id != nil }.sorted { $0.time < $1.time }
    let byProcess = Dictionary(grouping: mentions, by: \.id)
    let reported = Dictionary(record.histories.map { ($0.id, $0.started) }) { first, _ in first }
    for (name, line) in successions(mentions).sorted(by: { $0.key < $1.key }) {
      for (place, process) in line.enumerated() where reported[process.id] == nil {
        explainPauses(of: process.id, name)
        let (own, next) = (byProcess[process.id] ?? [], line.dropFirst(place + 1).first)
        let restart = next.flatMap { next in
          reported[next.id] ?? byProcess[next.id]?.first { $0.kind == .restarted }?.time
            ?? own.first { $0.kind == .replaced }?.time ?? (next.isLiving ? next.time : nil)
        }
        guard let ended = explainEnd(of: process.id, name, seen: own, hasSuccessor: next != nil, restart: restart),
          let next
        else { continue }
        // A process that is known only from its end is taken to have started halfway.
        let started = max(ended, restart ?? (ended + next.time) / 2)
        causes.append(IncidentCause(.restart, [name], started, as: "start", evidence: "a new process has its name"))
      }
    }
  }

  /// The processes of each name, oldest first, each with the first time at which it is known to have run.
  private func successions(_ mentions: [MemberObservation]) -> [String: [(id: NodeID, time: Double, isLiving: Bool)]] {
    var living = (record.processes ?? []).filter(\.isLiving).map { (name: $0.name, id: $0.id, time: $0.since) }
    if record.processes == nil { living = record.histories.map { ($0.name, $0.id, $0.started) } }
    var (known, lines) = (Set(living.map(\.id)), [String: [(id: NodeID, time: Double, isLiving: Bool)]]())
    for seen in mentions {
      guard let id = seen.id, let name = seen.name, known.insert(id).inserted else { continue }
      lines[name, default: []].append((id, seen.time, false))
    }
    for (name, id, time) in living where lines[name] != nil || record.missing.contains(where: { $0.name == name }) {
      lines[name, default: []].append((id, time, true))
    }
    return lines
  }

  /// Explains the misses of a process without a record during which its machine has answered.
  private mutating func explainPauses(of id: NodeID, _ name: String) {
    while let first = model.misses.first(where: { $0.id == id && $0.paths.contains(.stalled) && $0.end.isFinite }) {
      let missed = model.take { $0.id == id && $0.start <= first.end && $0.end >= first.start }
      let evidence = "\(missed.observers) missed it, but its machine answered"
      causes.append(IncidentCause(.pause, [name], onset(missed[0].start), first.end, as: "pause", evidence: evidence))
    }
  }

  /// Dates the fault of a process without a record anew, if the members that missed it first were cut off themselves.
  mutating func correctBeginnings() {
    let cuts = causes.filter { $0.kind == .partition && $0.isAbsence && !$0.members.isEmpty }
    func isCutOff(_ miss: Reachability.Miss) -> Bool {
      cuts.contains { $0.touches(miss.observer, from: miss.start, to: miss.start + period) }
    }
    for (place, misses) in datedByMisses where misses.first.map(isCutOff) == true {
      guard let first = misses.first(where: { !isCutOff($0) && !$0.isSecondHand }) else { continue }
      let cause = causes[place]
      let latest = cause.end ?? restart(of: cause.members[0], after: cause.start).map { $0 - 0.1 } ?? .infinity
      causes[place].start = max(cause.start, min(onset(first.start), latest))
    }
  }

  /// Whether only members that held a process dead have seen it leave.
  private func isEvictedAfterDeath(_ id: NodeID, _ missed: [Reachability.Miss]) -> Bool {
    let judges = Set(missed.filter(\.isDeath).map(\.observer))
    return histories.allSatisfy { history in
      judges.contains(history.name) || !history.observations.contains { $0.kind == .left && $0.id == id }
    }
  }

  /// Adds the cause for which a process has not answered again, and returns its time; nil if the process has answered.
  ///
  /// - Parameter restart: when the next process of its name started, if that is known.
  private mutating func explainEnd(
    of id: NodeID, _ name: String, seen: [MemberObservation], hasSuccessor: Bool, restart: Double?
  ) -> Double? {
    let latest = restart.map { $0 - 0.1 } ?? .infinity
    func add(_ kind: IncidentCause.Kind, at time: Double, as fault: String, _ evidence: String) -> Double {
      causes.append(IncidentCause(kind, [name], min(time, latest), as: fault, evidence: evidence))
      return min(time, latest)
    }
    var missed = model.take { $0.id == id && $0.end.isInfinite }
    if let leave = seen.first(where: { $0.kind == .left }), !isEvictedAfterDeath(id, missed) {
      model.take { $0.id == id && $0.end > leave.time - period }
      return add(.leave, at: leave.time, as: "leave", "it left gracefully, or was evicted")
    }
    // A member that was cut off itself may have missed the process before its end.
    guard let first = missed.first(where: { $0.isWitnessed || $0.paths.contains(.refused) }) ?? missed.first else {
      return nil
    }
    missed += model.take { $0.id == id && $0.last >= first.start }
    let start = onset(first.start)
    datedByMisses.append((causes.count, missed.filter { $0.start >= first.start }.sorted { $0.start < $1.start }))
    if missed.paths.contains(.stalled) {
      let evidence = "\(missed.observers) missed it, but its machine answered"
      guard hasSuccessor || missed.paths.contains(.refused) else {
        return add(.pause, at: start, as: "pause", evidence)
      }
      let refusal = missed.filter { $0.paths.contains(.refused) }.map(\.last).min()
      let end = max(start, min(latest, refusal ?? (restart == nil ? missed.map(\.last).max() ?? start : latest)))
      causes.append(IncidentCause(.pause, [name], start, end, as: "pause", evidence: evidence))
      return add(.crash, at: end, as: "kill", "it ended while it hung, as when a liveness probe kills it")
    }
    if missed.paths.contains(.refused) {
      return add(.crash, at: start, as: "kill", "\(missed.observers) missed it, and its machine refused connections")
    }
    if hasSuccessor { return add(.crash, at: start, as: "crash", "it was replaced without a graceful leave") }
    let evidence = "\(missed.observers) missed it, and its machine is still silent: it is down, frozen or cut off"
    return add(.unknown, at: start, as: "crash", evidence)
  }
}

extension IncidentRecord.Process {
  var isLiving: Bool { status == MemberStatus.alive.name || status == MemberStatus.suspect.name }
}
