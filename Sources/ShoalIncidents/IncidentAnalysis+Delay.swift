import ShoalCore

/// Explains slow answers, and the probes that failed because their answers came too late.
extension IncidentAnalysis {
  private typealias Answer = (time: Double, prober: String, target: String, seconds: Double)

  /// Slow answers belong to one series if at most this many probe periods lie between two of them.
  private static let answerGap = 5.0
  /// Fewest answers and probe periods of a series that is a fault.
  private static let (fewestAnswers, fewestPeriods) = (5, 3.0)
  /// Smallest share of the probes on the affected links whose answers must be slow.
  private static let lowestSlowShare = 0.35

  mutating func explainDelay() {
    for answers in series(of: slowAnswers) {
      // In each period, every member begins one probe, and is the target of another.
      let (everyone, perMember) = (Double(record.histories.count), 2.0)
      let blamed = BrokenLinks(answers.map { ($0.prober, $0.target) }).smallestCause { _ in 1 }
      let isWidespread = blamed.count > 1 && 2 * blamed.count > record.histories.count
      if isWidespread, addDelay(answers, of: [], probes: everyone) { continue }
      for name in blamed.sorted() {
        for own in series(of: answers.filter { $0.prober == name || $0.target == name }) {
          let ends = Set(own.flatMap { [$0.prober, $0.target] })
          if ends.count > 2 {
            addDelay(own, of: [name], probes: perMember)
          } else {
            addDelay(own, of: ends.sorted(), probes: perMember / max(1, everyone - 1))
          }
        }
      }
    }
  }

  /// The slow answers that no stall and no late process explains, earliest first.
  private var slowAnswers: [Answer] {
    var excuses: [String: [(times: ClosedRange<Double>, upTo: Double)]] = [:]
    for cause in causes where [.pause, .freeze].contains(cause.kind) {
      for name in cause.members {
        excuses[name, default: []].append((cause.start...(cause.end ?? .infinity), .infinity))
      }
    }
    for (name, stall) in observations(.stalled) {
      excuses[name, default: []].append((stall.time - (stall.seconds ?? 0)...stall.time, .infinity))
    }
    for (name, late) in observations(.late) {
      // Both ends may be late, each when it receives and when it sends.
      excuses[name, default: []].append(
        (late.time - period...late.time + ObservationLog.countingSpan, 4 * (late.seconds ?? 0)))
    }
    func isExcused(_ answer: Answer, by name: String) -> Bool {
      let flight = answer.time - answer.seconds...answer.time
      return excuses[name, default: []].contains { $0.times.overlaps(flight) && answer.seconds <= $0.upTo }
    }
    return observations(.slowAnswers).flatMap { prober, seen -> [Answer] in
      (seen.losses ?? []).map { (seen.time + $0.after, prober, $0.name, $0.seconds ?? 0) }
    }
    .filter { !isExcused($0, by: $0.prober) && !isExcused($0, by: $0.target) }
    .sorted { $0.time < $1.time }
  }

  private func series(of answers: [Answer]) -> [[Answer]] {
    answers.reduce(into: []) { series, answer in
      if answer.time - (series.last?.last?.time ?? -.infinity) > Self.answerGap * period { series.append([]) }
      series[series.count - 1].append(answer)
    }
  }

  /// Adds a cause if enough answers were slow for long enough, and returns whether it did.
  ///
  /// - Parameter probes: the number of probes in a period that the delay can hit.
  @discardableResult
  private mutating func addDelay(_ answers: [Answer], of members: [String], probes: Double) -> Bool {
    guard answers.count >= Self.fewestAnswers, let first = answers.first, let last = answers.last else { return false }
    let periods = (last.time - first.time) / period
    guard periods >= Self.fewestPeriods, Double(answers.count) >= Self.lowestSlowShare * periods * probes else {
      return false
    }
    let times = answers.map(\.seconds).sorted()
    let (median, longest) = (times[times.count / 2], times[times.count - 1])
    let (start, end) = (onset(first.time - first.seconds), min(record.seconds, last.time))
    model.take(beginning: start - period...max(start, end) + period) { miss in
      let isAffected = members.isEmpty || members.contains { miss.peer(of: $0) != nil }
      return isAffected && miss.end - miss.start <= longest + 2 * period
    }
    let evidence =
      "\(answers.count) pings were answered late, after a median of \(Int(median * 1_000)) ms and up to \(Int(longest * 1_000)) ms"
    // A replay delays both directions.
    let fault = "delay \(Int(median * 500))ms"
    causes.append(
      IncidentCause(
        .loss, members, start, end, as: fault, members.count == 2 ? [.delay, .link] : [.delay], evidence: evidence))
    return true
  }
}
