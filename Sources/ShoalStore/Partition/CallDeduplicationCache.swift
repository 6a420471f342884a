import ShoalCore

/// The results of calls, kept while their callers may repeat them, so that a repeated call is carried out once.
struct CallDeduplicationCache {
  /// Maximum size of all kept replies together, in bytes: a member that gets a copy gets them in one message. Beyond
  /// it, the older half is dropped. A caller that still repeats its call then learns that its update was made, but not
  /// what it returned.
  private static let replyLimit = 1 << 20

  private var results: [NodeID: [UInt64: DeduplicatedCallResult]] = [:]
  private var replyBytes = 0

  subscript(call: StoreCallID) -> DeduplicatedCallResult? { results[call.caller]?[call.number] }

  mutating func note(_ note: DeduplicatedCallResult) {
    let caller = note.call.caller
    // Replies may be long, so results that the caller has received are dropped at once.
    if note.reply != nil || results[caller, default: [:]].count >= 16 {
      let answered = results[caller]?.keys.filter { $0 < note.answeredBelow } ?? []
      for number in answered { set(nil, for: StoreCallID(caller: caller, number: number)) }
    }
    set(note, for: note.call)
    if replyBytes > Self.replyLimit { dropOldReplies() }
  }

  private mutating func set(_ note: DeduplicatedCallResult?, for call: StoreCallID) {
    replyBytes += (note?.reply?.count ?? 0) - (self[call]?.reply?.count ?? 0)
    results[call.caller, default: [:]][call.number] = note
  }

  private mutating func dropOldReplies() {
    let notes = all.filter { $0.reply?.isEmpty == false }.sorted { $0.version < $1.version }
    for var note in notes {
      note.reply = nil
      set(note, for: note.call)
      if replyBytes <= Self.replyLimit / 2 { return }
    }
  }

  /// Drops the results of calls from a member that is gone for good.
  mutating func forget(_ caller: NodeID) {
    replyBytes -= results.removeValue(forKey: caller)?.values.reduce(0) { $0 + ($1.reply?.count ?? 0) } ?? 0
  }

  /// All recorded results of calls, in an order that is the same in each run.
  var all: [DeduplicatedCallResult] {
    results.sorted { $0.key < $1.key }.flatMap { $1.sorted { $0.key < $1.key }.map(\.value) }
  }
}
