/// Compares what callers were told with what the journals contain after the last call.
///
/// The versions of entries in the store keep outdated instances of an actor from changing its state. If that fails, the
/// entries of two instances alternate, or calls stand in another order than they were made.
package struct JournalJudge {
  private let calls: [Int: LoggedCall]
  private let journals: [String: [JournalEntry]]

  package init(_ calls: some Sequence<LoggedCall>, _ journals: [String: [JournalEntry]]) {
    self.calls = Dictionary(calls.map { ($0.id, $0) }) { $1 }
    self.journals = journals
  }

  /// A sentence for each broken promise.
  package var findings: [String] {
    let places = journals.mapValues { entries in
      Dictionary(grouping: entries.indices) { entries[$0].call }
    }
    return calls.values.compactMap { call in
      Self.judge(call, at: places[call.journal]?[call.id] ?? []).map { "call \(call.id) of \(call.caller) \($0)" }
    } + journals.flatMap { name, entries in judge(entries).map { "\(name): \($0)" } }
  }

  /// Compares the outcome of a call with its places in the journal.
  private static func judge(_ call: LoggedCall, at places: [Int]) -> String? {
    switch call.outcome {
    case _ where places.count > 1: "was made once, and has run \(places.count) times"
    case .added where places.isEmpty: "was acknowledged, and is lost"
    case .added(let place) where places != [place]: "was told place \(place), and stands at \(places[0])"
    case .refused where !places.isEmpty: "has run, although its caller was told that it has not"
    case .added, .refused, .unknown, nil: nil
    }
  }

  /// Checks that one instance after the other has written a journal, and in the order in which the calls were made.
  private func judge(_ entries: [JournalEntry]) -> [String] {
    var findings: [String] = []
    var replaced: Set<Int> = []
    var instance = entries.first?.instance
    var latest: LoggedCall?
    for entry in entries {
      if let former = instance, former != entry.instance { replaced.insert(former) }
      instance = entry.instance
      if replaced.contains(entry.instance) { findings.append("call \(entry.call) was added by a replaced instance") }
      guard let call = calls[entry.call] else {
        findings.append("nothing has made call \(entry.call)")
        continue
      }
      if let end = call.end, call.isAdded, let latest, end < latest.begin {
        findings.append("call \(call.id) had ended when call \(latest.id) began, and stands behind it")
      }
      if latest.map({ $0.begin < call.begin }) ?? true { latest = call }
    }
    return findings
  }
}
