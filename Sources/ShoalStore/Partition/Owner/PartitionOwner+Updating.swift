import ShoalCore

/// The updates of one entry that wait or run at its owner.
struct ReadModifyWriteQueue {
  struct Item {
    let call: StoreCallID
    /// Number of the call's latest attempt that has arrived. The result answers this attempt and all before it.
    var sending: UInt64
    let answeredBelow: UInt64
    let update: StoreReadModifyWrite
  }

  var ticket: UInt64 = 0
  /// When the application got the entry. Lifetimes that the application sets count from then.
  var begun = Duration.zero
  /// The entry's version when the application began to update it; 0 if there was no entry.
  var version: UInt64 = 0
  /// Time that the entry had left when the application began to update it; nil if it did not expire.
  var timeLeft: Duration?
  /// Updates that the application is carrying out.
  var running: [Item] = []
  var waiting: [Item] = []

  /// Adds an update. A repeated call keeps its place in the queue.
  mutating func append(_ item: Item) {
    if let place = running.firstIndex(where: { $0.call == item.call }) {
      running[place].sending = item.sending
    } else if let place = waiting.firstIndex(where: { $0.call == item.call }) {
      waiting[place].sending = item.sending
    } else {
      waiting.append(item)
    }
  }
}

/// How an owner has the application change entries. Updates that arrive meanwhile are carried out together afterwards,
/// and make one change.
extension LocalPartition {
  mutating func wait(_ item: ReadModifyWriteQueue.Item, of key: EntryKey, in context: inout StoreContext) {
    owner?.append(item, for: key)
    if owner?.updates[key]?.running.isEmpty == true { runUpdates(of: key, in: &context) }
  }

  private mutating func runUpdates(of key: EntryKey, in context: inout StoreContext) {
    guard var queue = owner?.updates[key] else { return }
    queue.running += queue.waiting
    queue.waiting = []
    let entry = living(key, at: context.now)
    queue.ticket = context.drawTicket()
    queue.version = entry?.version ?? 0
    queue.begun = context.now
    queue.timeLeft = entry?.end.map { $0 - context.now }
    owner?.setUpdates(queue.running.isEmpty ? nil : queue, of: key)
    guard !queue.running.isEmpty else { return }
    context.observer?.update(
      EntryUpdateBatch(
        ticket: queue.ticket, member: context.nodeID, key: key, value: entry?.value, timeLeft: queue.timeLeft,
        updates: queue.running.map(\.update)))
  }

  /// Takes the result of the application's updates. If another member owns the entry by now, the callers ask that
  /// member.
  mutating func updated(_ key: EntryKey, ticket: UInt64, _ result: EntryUpdateResult, in context: inout StoreContext) {
    guard let queue = owner?.updates[key], queue.ticket == ticket else { return }
    let entry = living(key, at: context.now)
    defer { runUpdates(of: key, in: &context) }
    // If the entry has changed meanwhile, the updates are carried out again on its present value.
    guard entry?.version ?? 0 == queue.version, result.replies.count == queue.running.count else { return }
    owner?.endUpdates(of: key)
    let isLifeChanged = result.life != queue.timeLeft
    // Updates that cancel each other out count as a change: their results are recorded, so that they are not carried
    // out again.
    let isChanged = result.isChanged || result.value != entry?.value || isLifeChanged
    if isChanged, let refusal = refusal(of: result.value, for: key, in: &context) {
      for item in queue.running {
        let verdict = StoreVerdict(sending: item.sending)
        answer(item.call, .notApplied(refusal), verdict, after: 0, isReading: false, in: &context)
      }
      return
    }
    let version = nextVersion(in: context)
    let notes = zip(queue.running, result.replies).compactMap { item, reply in
      reply.map {
        DeduplicatedCallResult(call: item.call, answeredBelow: item.answeredBelow, version: version, reply: $0)
      }
    }
    let after = isChanged ? version : observed(key, in: context)
    if isChanged {
      let life =
        isLifeChanged ? result.life.map { queue.begun + $0 - context.now } : entry?.end.map { $0 - context.now }
      change(key, to: result.value, life: life, traits: entry?.traits ?? [], for: notes, in: &context)
    }
    for (item, reply) in zip(queue.running, result.replies) {
      let outcome = reply.map { StoreOutcome.replied($0) } ?? .notApplied(.notUnderstood)
      let verdict = reply != nil && isChanged ? .ofAll : StoreVerdict(sending: item.sending)
      answer(
        item.call, outcome, verdict, after: after, isReading: !isChanged,
        isForMajority: isChanged && item.update.isAnsweredByMajority, in: &context)
    }
  }
}
