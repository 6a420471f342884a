import ShoalCore

/// Which member could not reach which, and when. All causes are derived from this.
struct Reachability {
  /// A time in which one member got no answer from another.
  struct Miss {
    let observer: String
    let subject: String
    let id: NodeID
    let start: Double
    /// When the last failed probe began.
    var last: Double
    /// When the subject was back; infinite if it never was.
    var end = Double.infinity
    /// Whether an answer to the observer has ended the miss, so that both directions worked then.
    var isAnswered = false
    var paths: Evidence.Paths = []
    var failedProbes = 1
    /// Whether a helper has confirmed the miss. The observer then reached at least that helper.
    var isWitnessed = false
    var isDeath = false
    /// Whether this is a suspicion or a death at a member that also records its own probes. It may be hearsay, so it
    /// says nothing about the link between the two.
    var isSecondHand = false

    func peer(of name: String) -> String? { observer == name ? subject : subject == name ? observer : nil }
  }

  /// A time in which a member heard no other.
  struct Silence {
    let start: Double
    let end: Double
    /// The member that was heard first; nil if the silence goes on.
    let endedBy: String?
  }

  /// The misses without a cause yet, earliest first.
  var misses: [Miss] = []
  private(set) var silences: [String: [Silence]] = [:]
  /// The datagrams that came from suspected or dead members, by their senders and by their receivers.
  private(set) var heard: [String: [(sender: String, receiver: String, time: Double)]] = [:]

  /// - Parameter period: the probe interval in seconds.
  init(_ histories: [ObservationHistory], period: Double) {
    for history in histories {
      let verdicts = Self.verdicts(in: history)
      let bySubject = Dictionary(grouping: verdicts, by: \.id)
      misses += verdicts
      for seen in history.observations {
        if seen.kind == .silence {
          let end = seen.name == nil ? .infinity : seen.time + (seen.seconds ?? 0)
          silences[history.name, default: []].append(Silence(start: seen.time, end: end, endedBy: seen.name))
        }
        guard let id = seen.id, let name = seen.name else { continue }
        if seen.kind == .heard {
          for end in [name, history.name] { heard[end, default: []].append((name, history.name, seen.time)) }
        } else if seen.kind == .missed {
          misses.append(
            Self.miss(seen, of: (id, name), by: history.name, verdicts: bySubject[id] ?? [], period: period))
        }
      }
    }
    misses.sort { $0.start < $1.start }
  }

  private static func miss(
    _ seen: MemberObservation, of subject: (id: NodeID, name: String), by observer: String, verdicts: [Miss],
    period: Double
  ) -> Miss {
    let last = seen.time + (seen.seconds ?? 0)
    var miss = Miss(observer: observer, subject: subject.name, id: subject.id, start: seen.time, last: last)
    (miss.paths, miss.failedProbes) = (Evidence.Paths(rawValue: seen.paths ?? 0), seen.count ?? 1)
    (miss.isWitnessed, miss.isAnswered) = (seen.witnesses ?? 0 > 0, seen.isAnswered == true)
    let ended = seen.time + (seen.endedAfter ?? .infinity)
    // Without a suspicion, the observer may not probe the subject again for minutes.
    // On a busy machine, a suspicion follows its probe by several periods.
    let verdict = verdicts.first { $0.start <= max(last + 3 * period, min(ended, last + 6 * period)) && $0.end > last }
    let bound = verdict?.end ?? last + 2 * period
    miss.isAnswered = miss.isAnswered && ended <= bound + period
    miss.end = max(last, miss.isAnswered ? ended : verdict == nil ? min(ended, bound) : bound)
    return miss
  }

  /// The times in which a member suspected others, or held them dead.
  private static func verdicts(in history: ObservationHistory) -> [Miss] {
    var (all, open, known) = ([Miss](), [NodeID: Int](), Set<NodeID>())
    for seen in history.observations where [.suspected, .died, .cleared, .replaced].contains(seen.kind) {
      guard let id = seen.id, let name = seen.name else { continue }
      let isFirst = known.insert(id).inserted
      if open[id] == nil, seen.kind != .cleared || isFirst {
        open[id] = all.count
        // A verdict that ends without a beginning is older than the history.
        let start = seen.kind == .cleared ? max(history.started, history.completeFrom) : seen.time
        all.append(Miss(observer: history.name, subject: name, id: id, start: start, last: start))
        all[all.count - 1].isSecondHand = history.hasProbes == true
      }
      guard let place = open[id] else { continue }
      all[place].paths.formUnion(Evidence.Paths(rawValue: seen.paths ?? 0))
      if seen.kind == .died { all[place].isDeath = true }
      if seen.witnesses ?? 0 > 0 { all[place].isWitnessed = true }
      if seen.kind == .cleared { (all[place].end, open[id]) = (max(all[place].start, seen.time), nil) }
    }
    return all
  }

  /// Removes the misses that have found their cause, and returns them.
  ///
  /// - Parameter window: when they began, if that is known. It spares a pass over all misses.
  @discardableResult
  mutating func take(beginning window: ClosedRange<Double>? = nil, where isExplained: (Miss) -> Bool) -> [Miss] {
    let places =
      window.map { window in
        misses.place { $0.start >= window.lowerBound }..<misses.place { $0.start > window.upperBound }
      } ?? misses.indices
    let taken = misses[places].filter(isExplained)
    if !taken.isEmpty { misses.replaceSubrange(places, with: misses[places].filter { !isExplained($0) }) }
    return taken
  }

  func silence(of name: String, at time: Double) -> Silence? {
    silences[name]?.first { $0.start <= time && time <= $0.end }
  }
}

extension [Reachability.Miss] {
  var paths: Evidence.Paths { Evidence.Paths(map(\.paths)) }

  /// The number of observers, as in `3 members`.
  var observers: String {
    let count = Set(map(\.observer)).count
    return count == 1 ? "1 member" : "\(count) members"
  }
}

extension Array {
  /// The first place at which a condition holds that then holds for the rest.
  func place(where holds: (Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if holds(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
