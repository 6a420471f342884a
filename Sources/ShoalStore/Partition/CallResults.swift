import DequeModule
import ShoalCore

/// The results of calls, kept while their callers may repeat them, so that a repeated call is carried out once.
struct CallResults {
  /// Maximum size of all kept replies together, in bytes: a member that gets a replica gets them in one message. Beyond
  /// it, the older half is dropped. A caller that still repeats its call then learns that its update was made, but not
  /// what it returned.
  private static let replyLimit = 1 << 20

  /// The results of each caller's calls, by rising number. New results belong at the end, and answered ones at the start.
  private var results: [NodeID: Deque<DeduplicatedCallResult>] = [:]
  private var replyBytes = 0

  subscript(call: StoreCallID) -> DeduplicatedCallResult? {
    guard let notes = results[call.caller] else { return nil }
    let place = Self.place(of: call.number, in: notes)
    return place < notes.count && notes[place].call == call ? notes[place] : nil
  }

  mutating func note(_ note: DeduplicatedCallResult) {
    replyBytes += Self.insert(note, into: &results[note.call.caller, default: []], dropsAnswered: true)
    if replyBytes > Self.replyLimit { dropOldReplies() }
  }

  /// Adds or replaces a result. Returns the growth of the replies, in bytes.
  private static func insert(
    _ note: DeduplicatedCallResult, into notes: inout Deque<DeduplicatedCallResult>, dropsAnswered: Bool
  ) -> Int {
    var growth = note.reply?.count ?? 0
    // Replies may be long, so results that the caller has received are dropped at once.
    if dropsAnswered, note.reply != nil || notes.count >= 16 {
      for _ in 0..<place(of: note.answeredBelow, in: notes) { growth -= notes.removeFirst().reply?.count ?? 0 }
    }
    let place = place(of: note.call.number, in: notes)
    if place < notes.count, notes[place].call == note.call { growth -= notes.remove(at: place).reply?.count ?? 0 }
    notes.insert(note, at: place)
    return growth
  }

  /// The place of the first result whose call has at least this number.
  private static func place(of number: UInt64, in notes: Deque<DeduplicatedCallResult>) -> Int {
    var (low, high) = (0, notes.count)
    if high > 0, notes[high - 1].call.number < number { return high }
    while low < high {
      let middle = (low + high) / 2
      if notes[middle].call.number < number { low = middle + 1 } else { high = middle }
    }
    return low
  }

  private mutating func dropOldReplies() {
    let notes = all.filter { $0.reply?.isEmpty == false }.sorted { $0.version < $1.version }
    for var note in notes {
      note.reply = nil
      replyBytes += Self.insert(note, into: &results[note.call.caller, default: []], dropsAnswered: false)
      if replyBytes <= Self.replyLimit / 2 { return }
    }
  }

  /// Drops the results of calls from a member that is gone for good.
  mutating func forget(_ caller: NodeID) {
    replyBytes -= results.removeValue(forKey: caller)?.reduce(0) { $0 + ($1.reply?.count ?? 0) } ?? 0
    // A dictionary keeps the capacity that its most callers have needed.
    if results.capacity > 8 * results.count + 16 { results = Dictionary(uniqueKeysWithValues: Array(results)) }
  }

  /// Drops the results of the writes after a version.
  mutating func forget(after version: UInt64) {
    guard results.values.contains(where: { $0.contains { $0.version > version } }) else { return }
    let kept = all.filter { $0.version <= version }
    self = CallResults()
    for result in kept {
      replyBytes += Self.insert(result, into: &results[result.call.caller, default: []], dropsAnswered: false)
    }
  }

  var callers: some Sequence<NodeID> { results.keys }

  /// All recorded results of calls, in an order that is the same in each run.
  var all: [DeduplicatedCallResult] {
    results.sorted { $0.key < $1.key }.flatMap(\.value)
  }
}
