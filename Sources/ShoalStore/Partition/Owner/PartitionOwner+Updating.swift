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
extension PartitionOwner {
  mutating func enqueue(
    _ update: StoreReadModifyWrite, for call: StoreCall, as id: StoreCallID, _ local: borrowing LocalReplica,
    in context: inout StoreContext
  ) {
    let item = ReadModifyWriteQueue.Item(
      call: id, sending: call.sending, answeredBelow: call.answeredBelow, update: update)
    let isIdle = updates[call.key]?.running.isEmpty ?? true
    updates[call.key, default: ReadModifyWriteQueue()].append(item)
    if isIdle { runUpdates(of: call.key, local, in: &context) }
  }

  private mutating func runUpdates(of key: EntryKey, _ local: borrowing LocalReplica, in context: inout StoreContext) {
    guard var queue = updates[key] else { return }
    queue.running += queue.waiting
    queue.waiting = []
    let entry = local.living(key, at: context.now)
    queue.ticket = context.drawTicket()
    queue.version = entry?.version ?? 0
    queue.begun = context.now
    queue.timeLeft = entry?.end.map { $0 - context.now }
    updates[key] = queue.running.isEmpty ? nil : queue
    guard !queue.running.isEmpty else { return }
    context.observer?.update(
      EntryUpdateBatch(
        ticket: queue.ticket, member: context.nodeID, key: key, value: entry?.value, timeLeft: queue.timeLeft,
        updates: queue.running.map(\.update)))
  }

  /// Takes the result of the application's updates. If another member owns the entry by now, the callers ask that
  /// member.
  mutating func updated(
    _ key: EntryKey, ticket: UInt64, _ result: EntryUpdateResult, _ local: inout LocalReplica,
    in context: inout StoreContext
  ) {
    guard let queue = updates[key], queue.ticket == ticket else { return }
    let entry = local.living(key, at: context.now)
    defer { runUpdates(of: key, local, in: &context) }
    // If the entry has changed meanwhile, the updates are carried out again on its present value.
    guard entry?.version ?? 0 == queue.version, result.replies.count == queue.running.count else { return }
    updates[key]?.running = []
    let isLifeChanged = result.life != queue.timeLeft
    // Updates that cancel each other out count as a change: their results are recorded, so that they are not carried
    // out again.
    let isChanged = result.isChanged || result.value != entry?.value || isLifeChanged
    if isChanged, let refusal = makeRoom(for: result.value, under: key, local, in: &context) {
      for item in queue.running {
        let verdict = StoreVerdict(sending: item.sending)
        answer(item.call, .notApplied(refusal), verdict, needs: .nothing, &local, in: &context)
      }
      return
    }
    var need = AnswerRule.Need.read(local.replica.versionToShow(key))
    if isChanged {
      let end = isLifeChanged ? result.life.map { queue.begun + $0 } : entry?.end
      let life = end.map { $0 - context.now }
      let next = nextEntry(result.value, life: life, traits: entry?.traits ?? [], local, in: context)
      let notes = zip(queue.running, result.replies).compactMap { item, reply in
        reply.map {
          DeduplicatedCallResult(call: item.call, answeredBelow: item.answeredBelow, version: next.version, reply: $0)
        }
      }
      write(next, under: key, for: notes, &local, in: &context)
      need = .write(next.version)
    }
    for (item, reply) in zip(queue.running, result.replies) {
      let outcome = reply.map { StoreOutcome.replied($0) } ?? .notApplied(.notUnderstood)
      let verdict = reply != nil && isChanged ? .ofAllAttempts : StoreVerdict(sending: item.sending)
      let isForMajority = isChanged && item.update.isAnsweredByMajority
      answer(item.call, outcome, verdict, needs: need, isForMajority: isForMajority, &local, in: &context)
    }
  }
}
