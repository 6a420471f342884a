/// This member's publications to totally ordered topics whose outcome is not known yet.
///
/// ```
/// waiting ── sent to the sequencer, or again to the next ──▶ has its place ── all members have it ──▶ settled
/// ```
/// This member numbers its publications. The sequencer accepts each number once, in order, so it recognises
/// repetitions.
struct Submissions {
  private struct Item {
    let entry: TotalOrderPublication
    let recipients: [NodeID]
  }

  private struct Placed {
    let number: UInt64
    let message: UInt64
    let payloadBytes: Int
    let recipients: [NodeID]
  }

  /// One of this member's totally ordered publications, with its outcome.
  struct Settled {
    let message: UInt64
    let payloadBytes: Int
    let progress: BroadcastProgress
  }

  /// Bytes that may be sent to the sequencer before they get a place in the order. A larger publication is sent alone.
  static let window = 262_144

  private let limit: Int
  /// Publications that have no place in the order yet, by number. Never iterated, because a dictionary's order differs
  /// from run to run.
  private var waiting: [UInt64: Item] = [:]
  private var waitingCost = 0
  /// Numbers of this member's publications: `first` is the lowest that may wait, `cursor` is the next to send, and
  /// `next` is for the next new publication.
  private var first: UInt64 = 1
  private var cursor: UInt64 = 1
  private var next: UInt64 = 1
  /// All publications below this number were sent to a sequencer once, and may have a place in the order.
  private var handedOver: UInt64 = 1
  /// Number of the last publication sent to the present sequencer; 0 for none.
  private var previous: UInt64 = 0
  private var inFlight = 0
  private var placed = Fifo<Placed>()
  private var recipients: [UInt64: [NodeID]] = [:]
  private var numberOfMessage: [UInt64: UInt64] = [:]

  init(limit: Int) { self.limit = limit }

  var isEmpty: Bool { recipients.isEmpty }
  var isWaiting: Bool { !waiting.isEmpty }
  /// Whether publications have yet to be sent to the present sequencer.
  var hasUnsent: Bool { cursor < next }
  /// Place in the order of the first publication that has a place, but no outcome yet.
  var firstPlaced: UInt64? { placed.first?.number }

  /// Adds a new publication of this member.
  ///
  /// - Returns: the number of the publication; nil when too many bytes wait already.
  mutating func add(
    message: UInt64, to topic: Topic, by publisher: NodeID, correlation: CorrelationID, context: MessageTraceContext,
    payload: [UInt8], recipients: [NodeID]
  ) -> UInt64? {
    let entry = TotalOrderPublication(
      publisher: publisher, publisherNumber: next, message: message, correlation: correlation, topicName: topic.name,
      context: context, payload: payload)
    guard waitingCost == 0 || waitingCost + entry.cost <= limit else { return nil }
    waiting[next] = Item(entry: entry, recipients: recipients)
    waitingCost += entry.cost
    self.recipients[message] = recipients
    numberOfMessage[message] = next
    next += 1
    return entry.publisherNumber
  }

  /// Takes the next publication to send, with the number of the publication before it. Nil when none waits, or `window`
  /// bytes are on their way.
  mutating func takeNext() -> (entry: TotalOrderPublication, previous: UInt64)? {
    while cursor < next {
      guard let entry = waiting[cursor]?.entry else {
        cursor += 1
        continue
      }
      guard inFlight == 0 || inFlight + entry.cost <= Self.window else { return nil }
      defer { previous = entry.publisherNumber }
      inFlight += entry.cost
      cursor += 1
      handedOver = max(handedOver, cursor)
      return (entry, previous)
    }
    return nil
  }

  /// Starts over: all publications without a place in the order will be sent to the coordinator again.
  mutating func rewind() {
    cursor = first
    previous = 0
    inFlight = 0
  }

  /// Notes a publication's place in the order. Earlier publications without a place never get any, so they fail.
  mutating func place(_ publisherNumber: UInt64, at number: UInt64, into settled: inout [Settled]) {
    while first < min(publisherNumber, next) { settle(first, .orderBroken, into: &settled) }
    guard first == publisherNumber, let item = remove(first) else { return }
    placed.append(
      Placed(
        number: number, message: item.entry.message, payloadBytes: item.entry.payload.count,
        recipients: item.recipients))
  }

  private mutating func remove(_ number: UInt64) -> Item? {
    defer {
      if number == first { first += 1 }
      cursor = max(cursor, first)
    }
    guard let item = waiting.removeValue(forKey: number) else { return nil }
    waitingCost -= item.entry.cost
    if number < cursor { inFlight = max(0, inFlight - item.entry.cost) }
    numberOfMessage[item.entry.message] = nil
    return item
  }

  private mutating func settle(_ number: UInt64, _ failure: BroadcastFailure, into settled: inout [Settled]) {
    guard let item = remove(number) else { return }
    recipients[item.entry.message] = nil
    settled.append(
      Settled(
        message: item.entry.message, payloadBytes: item.entry.payload.count,
        progress: BroadcastProgress(failed: item.recipients.map { ($0, failure) })))
  }

  /// Reports the outcome of this member's publications up to `number` in the total order. `holders` are the members
  /// that have them.
  mutating func settle(upTo number: UInt64, holders: [TotalOrderLogHolder], into settled: inout [Settled]) {
    guard let first = placed.first, first.number <= number else { return }
    let begins = Dictionary(holders.map { ($0.id, $0.begin) }) { first, _ in first }
    while let one = placed.first, one.number <= number {
      _ = placed.popFirst()
      var progress = BroadcastProgress()
      for id in one.recipients {
        if let begin = begins[id], begin <= one.number {
          progress.acknowledged.append(id)
        } else {
          progress.failed.append((id, .gone))
        }
      }
      recipients[one.message] = nil
      settled.append(Settled(message: one.message, payloadBytes: one.payloadBytes, progress: progress))
    }
  }

  /// Ends all publications that were sent to a sequencer, because this member has fallen out of the order. Their
  /// outcome stays unknown.
  mutating func breakOff(into settled: inout [Settled]) {
    while let one = placed.popFirst() {
      recipients[one.message] = nil
      settled.append(
        Settled(
          message: one.message, payloadBytes: one.payloadBytes,
          progress: BroadcastProgress(failed: one.recipients.map { ($0, .orderBroken) })))
    }
    while first < handedOver { settle(first, .orderBroken, into: &settled) }
    rewind()
  }

  /// Cancels a publication that was never sent to a sequencer. Returns false for other publications.
  mutating func withdraw(message: UInt64, into settled: inout [Settled]) -> Bool {
    guard let number = numberOfMessage[message], number >= handedOver else { return false }
    settle(number, .noSequencer, into: &settled)
    return true
  }

  /// Receivers of a publication whose outcome is not known yet; nil for others.
  func recipients(ofMessage message: UInt64) -> [NodeID]? { recipients[message] }
}
