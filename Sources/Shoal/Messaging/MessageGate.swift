import ShoalCore
import Synchronization

/// Passes messages from any task to the event loop, and outcomes and replies back to the tasks.
///
/// Accepting a message takes one lock, and no switch of threads. The event loop wakes up once for all messages that
/// gather meanwhile. The gate also enforces the limits of the outbox: a message counts from its acceptance until its
/// outcome. Successive small messages with the same peer, kind, name and timeout are packed into batches.
final class MessageGate: Sendable {
  typealias Reply = Result<[UInt8], MessageError>

  let runtime: any NodeRuntime
  let state: Mutex<State>
  private let messageLimit: Int
  let outboxLimit: Int
  let outboxLimitInAll: Int
  /// Makes the event loop call `takeIntake` soon.
  let wake: @Sendable () -> Void

  init(
    _ configuration: MessagingConfiguration, runtime: any NodeRuntime, wake: @escaping @Sendable () -> Void
  ) {
    self.runtime = runtime
    state = Mutex(State(random: PRNG(seed: runtime.randomNumber())))
    messageLimit = configuration.messageLimit
    outboxLimit = configuration.outboxLimit
    outboxLimitInAll = configuration.outboxLimitInAll
    self.wake = wake
  }

  // MARK: Sending messages from any task

  /// Accepts a message for sending, or throws the reason against it. `.outboxFull` may pass, so the caller can try
  /// again.
  ///
  /// - Parameter handled: messages that handlers have finished, to report in the same step if the new message is
  ///   accepted.
  func submit(_ draft: Draft, handled: Handled = Handled()) throws(MessageError) {
    if let error = enqueue(draft, accepted: { if !handled.isEmpty { $0.intake.handled.add(handled) } }) { throw error }
  }

  /// Accepts a small one-way message if it can join the batch behind the latest submission. That submission has passed
  /// all checks a moment ago, and has woken the event loop.
  func pack(_ payload: [UInt8], to peer: NodeID, lane: MessageLane, name: String, correlation: CorrelationID?) -> Bool {
    let cost = payload.count + ChunkLimits.overhead
    return state.withLock { state in
      guard state.route == (peer, lane), state.packer.accepts(.send, name: name, bytes: payload.count),
        state.waitingInAll + cost <= outboxLimitInAll, let place = state.waiting.index(forKey: peer),
        state.waiting.values[place] + cost <= outboxLimit
      else { return false }
      state.waiting.values[place] += cost
      state.waitingInAll += cost
      if state.packer.isFull { state.finishBatch() }
      let correlation = correlation ?? CorrelationID(high: state.random.next(), low: state.random.next())
      state.packer.append(payload, number: state.nextNumber, correlation: correlation)
      state.nextNumber += 2
      return true
    }
  }

  /// Submits a message, and waits until the peer has acknowledged it or will never get it.
  func submitAwaitingReceipt(_ draft: Draft) async throws(MessageError) {
    let number = draft.number ?? drawNumber()
    let error = await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<MessageError?, Never>) in
        let error = enqueue(draft, number: number) { state in state.receipts[number] = continuation }
        if let error { continuation.resume(returning: error) }
        // If the task was cancelled before it began to wait, that had no effect yet. So the wait is cancelled here.
        if Task.isCancelled { cancelReceipt(number) }
      }
    } onCancel: {
      cancelReceipt(number)
    }
    if let error { throw error }
  }

  /// Whether messages to a peer have no outcome yet. If so, the peer was reachable a moment ago. Takes no lock that the
  /// event loop holds for long.
  func isSending(to peer: NodeID) -> Bool { state.withLock { $0.waiting[peer] != nil } }

  /// Whether the messages that wait for the receiver of a message leave no room for it.
  func isFull(for draft: Draft) -> Bool {
    state.withLock { $0.waiting[draft.peer] }.map { $0 + ChunkLimits.cost(of: draft.payload.count) > outboxLimit }
      ?? false
  }

  /// The number of the application's requests that wait for a peer's reply. O(waiting requests).
  func requestCount(to peer: NodeID) -> Int {
    state.withLock { $0.requests.values.count { $0.peer == peer && !$0.isInternal } }
  }

  /// Sends a request and waits for its reply.
  func ask(_ draft: Draft, timeout: Duration) async throws(MessageError) -> [UInt8] {
    let number = draft.number ?? drawNumber()
    let deadline = runtime.monotonic + Nanoseconds(timeout)
    let reply = await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<Reply, Never>) in
        let error = enqueue(draft, number: number, timeout: timeout, deadline: deadline) { state in
          state.requests[SerialNumber(number)] = PendingRequest(
            peer: draft.peer, timeout: timeout, correlation: draft.correlation ?? CorrelationID(high: 0, low: number),
            isInternal: Draft.isInternal(draft.name), continuation: continuation)
        }
        if let error { continuation.resume(returning: .failure(error)) }
        if Task.isCancelled { abandon(number) { _ in .cancelled } }
      }
    } onCancel: {
      abandon(number) { _ in .cancelled }
    }
    return try reply.get()
  }

  /// Publishes a message, and waits until all members have it or the timeout has passed.
  ///
  /// - Parameter deadline: the end of `timeout`.
  func publish(_ draft: Draft, timeout: Duration, until deadline: Instant) async throws(MessageError)
    -> BroadcastReceipt
  {
    let number = draft.number ?? drawNumber()
    let result = await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: Publishing) in
        let error = enqueue(draft, number: number, deadline: deadline) { state in
          state.publications[number] = PendingPublication(timeout: timeout, continuation: continuation)
        }
        if let error { continuation.resume(returning: .failure(error)) }
        if Task.isCancelled { abandonPublication(number) }
      }
    } onCancel: {
      abandonPublication(number)
    }
    return try result.get()
  }

  /// Refuses further publications of the application, except in total order. Returns whether it has made any.
  func closeTopics() -> Bool {
    state.withLock { state in
      state.topics.areClosed = true
      return state.topics.areUsed
    }
  }

  private func abandonPublication(_ number: UInt64) {
    let wakes = state.withLock { state in
      guard !state.isClosed, state.publications[number] != nil else { return false }
      state.intake.abandoned.append(number)
      defer { state.isScheduled = true }
      return !state.isScheduled
    }
    if wakes { wake() }
  }

  /// Waits until the outbox has room for a message to this peer, this member stops, or the task is cancelled.
  func waitForRoom(_ draft: Draft) async {
    let number = drawNumber()
    await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
        let waits = state.withLock { state in
          guard !state.isClosed, !Task.isCancelled, !hasRoom(state, draft) else { return false }
          state.waiters.append(Waiter(number: number, peer: draft.peer, continuation: continuation))
          return true
        }
        if !waits { continuation.resume() }
      }
    } onCancel: {
      let waiter = state.withLock { state -> Waiter? in
        guard let position = state.waiters.firstIndex(where: { $0.number == number }) else { return nil }
        return state.waiters.remove(at: position)
      }
      waiter?.continuation.resume()
    }
  }

  /// Waits until every accepted message has its outcome. Returns early when this member stops or the task is cancelled.
  func waitUntilEmpty() async {
    let number = drawNumber()
    await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
        let waits = state.withLock { state in
          guard !state.isClosed, !Task.isCancelled, state.waitingInAll > 0 else { return false }
          state.flushers[number] = continuation
          return true
        }
        if !waits { continuation.resume() }
      }
    } onCancel: {
      state.withLock { $0.flushers.removeValue(forKey: number) }?.resume()
    }
  }

  /// Waits until nothing is left to send, for `limit` at most.
  func waitUntilEmpty(for limit: Duration) async {
    await runtime.clock.limit(to: limit) { await self.waitUntilEmpty() }
  }

  /// Draws an ID that all messages of one cause share.
  func drawCorrelation() -> CorrelationID {
    state.withLock { CorrelationID(high: $0.random.next(), low: $0.random.next()) }
  }

  func drawNumber() -> UInt64 {
    state.withLock { state in
      defer { state.nextNumber += 2 }
      return state.nextNumber
    }
  }

  /// Puts a message into the outbox. Returns nil, or the reason why the outbox does not take it.
  /// - Parameter accepted: called under the lock if the message is accepted.
  func enqueue(
    _ draft: Draft, number: UInt64? = nil, timeout: Duration? = nil, deadline: Instant? = nil,
    accepted: (inout State) -> Void = { _ in }
  ) -> MessageError? {
    guard draft.payload.count <= messageLimit else { return .tooLong }
    guard Message.isValid(name: draft.name) else { return .badName(draft.name) }
    let (error, wakes) = state.withLock { state -> (MessageError?, Bool) in
      guard !state.isClosed else { return (.stopped, false) }
      if let topic = draft.topic, topic.order != .total, !topic.isInternal {
        guard !state.topics.areClosed else { return (.stopped, false) }
        state.topics.areUsed = true
      }
      guard hasRoom(state, draft) else { return (.outboxFull(draft.peer), false) }
      state.accept(draft, number: number ?? draft.number, timeout: timeout, deadline: deadline)
      accepted(&state)
      defer { state.isScheduled = true }
      return (nil, !state.isScheduled)
    }
    if wakes { wake() }
    return error
  }

  private func hasRoom(_ state: borrowing State, _ draft: Draft) -> Bool {
    let cost = ChunkLimits.cost(of: draft.payload.count)
    let waiting = state.waiting[draft.peer] ?? 0
    return (waiting == 0 || waiting + cost <= outboxLimit)
      && (state.waitingInAll == 0 || state.waitingInAll + cost <= outboxLimitInAll)
  }

  private func cancelReceipt(_ number: UInt64) {
    state.withLock { $0.receipts.removeValue(forKey: number) }?.resume(returning: .cancelled)
  }

  // MARK: Reporting handled and unhandled messages

  /// Counts a message that had no handler, or whose handler could not read it.
  func noteUnhandled() { state.withLock { $0.unhandled += 1 } }

  /// The number of messages that had no handler, or whose handler could not read them.
  var unhandled: UInt64 { state.withLock(\.unhandled) }

  func report(_ handled: Handled) {
    guard !handled.isEmpty else { return }
    let wakes = state.withLock { state in
      guard !state.isClosed else { return false }
      state.intake.handled.add(handled)
      defer { state.isScheduled = true }
      return !state.isScheduled
    }
    if wakes { wake() }
  }

}
