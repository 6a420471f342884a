import ShoalCore

/// Lists what members have reported themselves: failing disks, failed checks and rejected peers. With the other causes,
/// these also show when a pool was empty.
extension IncidentAnalysis {
  /// The differences for which members reject a peer. The text of a record is not repeated, since it may be from a file.
  private static let differences = ["key", "cluster id", "protocol version"]
  /// Seconds below which an empty pool is only a change on its way.
  private static let shortestEmptiness = 0.5

  mutating func addFindings() {
    let impairments: [(MemberObservation.Kind, IncidentCause.Detail, fault: String, evidence: String)] = [
      (.diskFailed, .disk, "fill-disk", "writes to the disk failed, or did not end within 2 s"),
      (.checkFailed, .check, "", "the health check of the service failed"),
    ]
    for (kind, detail, fault, evidence) in impairments {
      for (name, spans) in times(of: kind).sorted(by: { $0.key < $1.key }) {
        causes += spans.map {
          IncidentCause(.unknown, [name], $0.lowerBound, $0.upperBound, as: fault, [detail], evidence: evidence)
        }
      }
    }
    addMismatches()
  }

  /// The times in which each member was impaired in one way. Its own record counts as far as it reaches back, because
  /// others may hear of a change late.
  private func times(of kind: MemberObservation.Kind) -> [String: [ClosedRange<Double>]] {
    let starts = Dictionary(record.histories.map { ($0.name, $0.started) }) { first, _ in first }
    var times: [String: [ClosedRange<Double>]] = [:]
    for (observer, seen) in observations(kind) {
      guard let name = seen.name else { continue }
      let span = seen.time...(seen.time + (seen.endedAfter ?? .infinity))
      let ownRecord = starts[name] ?? .infinity
      if observer == name {
        times[name, default: []].append(span)
      } else if seen.time < ownRecord {
        times[name, default: []].append(span.clamped(to: 0...ownRecord))
      }
    }
    return times.mapValues { $0.merged() }
  }

  /// Names the absent members whose packets were rejected. A member with a wrong key rejects the others too, so the
  /// rejections by members that were cut off do not count.
  private mutating func addMismatches() {
    let cuts = causes.filter(\.isAbsence)
    let trusted = observations(.rejected).filter { observer, seen in
      !cuts.contains { $0.touches(observer, from: seen.time, to: seen.time) }
    }
    let byName = Dictionary(grouping: trusted) { $0.seen.name ?? "" }
    for (name, all) in byName.sorted(by: { $0.key < $1.key }) {
      for (_, absence) in absences(of: name) {
        let rejections = all.filter { absence.overlaps($0.seen.time...$0.seen.lastTime) }
        guard let first = rejections.first?.seen, let last = rejections.map(\.seen.lastTime).max() else { continue }
        let times = (first.time...last).clamped(to: absence)
        let count = Set(rejections.map(\.observer)).count
        let difference = Self.differences.first { $0 == first.differs } ?? "configuration"
        let evidence =
          "\(count == 1 ? "1 member" : "\(count) members") rejected packets from its address, because its \(difference) differs"
        causes.append(
          IncidentCause(.unknown, [name], times.lowerBound, times.upperBound, as: "", [.mismatch], evidence: evidence))
      }
    }
  }

  /// Adds the times in which a pool had lost all members that could serve. A pool whose members have all left for
  /// good was ended on purpose.
  mutating func addEmptyPools() {
    let pools = Dictionary(grouping: (record.processes ?? []).filter { $0.pool != nil }) { $0.pool ?? "" }
    let (failing, starting) = (times(of: .checkFailed), times(of: .starting))
    let starts = Dictionary(record.histories.map { ($0.name, $0.started) }) { first, _ in first }
    var found: [IncidentCause] = []
    for (pool, processes) in pools.sorted(by: { $0.key < $1.key }) {
      let names = Set(processes.map(\.name)).sorted()
      var (empty, failures) = ([0...Double.infinity], [ClosedRange<Double>]())
      for name in names where !empty.isEmpty {
        let absences = absences(of: name)
        var idle = failing[name, default: []] + starting[name, default: []] + absences.map(\.times)
        // A new member serves once it has joined, which takes a moment.
        if let start = starts[name], start > 0 {
          let isNew = !absences.contains { $0.cause.endsProcess }
          idle.append((isNew ? 0 : start)...start)
        }
        failures += failing[name, default: []] + absences.filter { !$0.cause.isPlanned }.map(\.times)
        empty = empty.intersection(idle.merged(gap: period))
      }
      for span in empty where min(span.upperBound, record.seconds) - span.lowerBound >= Self.shortestEmptiness {
        let isBetweenServices = span.lowerBound > 0 && span.upperBound.isFinite
        guard isBetweenServices || failures.contains(where: span.overlaps) else { continue }
        let evidence = "each of its members was down, unreachable, or had not passed its health check"
        var cause = IncidentCause(
          .unknown, names, span.lowerBound, span.upperBound, as: "", [.pool], evidence: evidence)
        cause.pool = pool
        found.append(cause)
      }
    }
    causes += found
  }
}
