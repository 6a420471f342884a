import ShoalCore
import Synchronization

/// Passes messages from any task to the event loop, and outcomes and replies back to the tasks.
///
/// Accepting a message takes one lock, and no switch of threads. The event loop wakes up once for all messages that
/// gather meanwhile. The gate also enforces the limits of the outbox: a message counts from its acceptance until its
/// outcome. Successive small messages with the same peer, kind, name and timeout are packed into batches.
final class MessageGate: Sendable {
  typealias Reply = Result<[UInt8], MessageError>

  private struct PendingRequest {
    let peer: NodeID
    let timeout: Duration
    let correlation: CorrelationID
    /// Whether the node has made the request itself, and not the application.
    let isInternal: Bool
    let continuation: CheckedContinuation<Reply, Never>
    /// Whether the peer has acknowledged the request.
    var isDelivered = false
  }

  private typealias Publishing = CheckedContinuation<Result<BroadcastReceipt, MessageError>, Never>

  private struct PendingPublication {
    let timeout: Duration
    let continuation: Publishing
  }

  private struct Waiter {
    let number: UInt64
    let peer: NodeID
    let continuation: CheckedContinuation<Void, Never>
  }

  private struct State {
    var intake = Intake()
    var isScheduled = false
    var isClosed = false
    /// Whether the application has published to a topic that numbers its publications, and whether it still may.
    var topics = (areUsed: false, areClosed: false)
    /// The next message number. It is even, because the broadcaster gives odd numbers to its own messages.
    var nextNumber: UInt64 = 2
    var random: PRNG
    var waiting: [NodeID: Int] = [:]
    var waitingInAll = 0
    var waiters: [Waiter] = []
    /// Tasks that wait until the outbox is empty.
    var flushers: [UInt64: CheckedContinuation<Void, Never>] = [:]
    var receipts: [UInt64: CheckedContinuation<MessageError?, Never>] = [:]
    var requests: [SerialNumber: PendingRequest] = [:]
    var publications: [UInt64: PendingPublication] = [:]
    var unhandled: UInt64 = 0
    /// Packs the messages that follow the latest submission, which goes to `route`.
    var packer = MessagePacker()
    var route = (peer: NodeID.unknown, lane: MessageLane.messages)

    /// Adds a message to the intake, and takes its room in the outbox.
    ///
    /// - Parameter drawn: the number of a message that is traced, or that a task waits for; nil to draw one.
    mutating func accept(_ draft: Draft, number drawn: UInt64?, timeout: Duration?, deadline: Instant?) {
      let cost = ChunkLimits.cost(of: draft.payload.count)
      waiting[draft.peer, default: 0] += cost
      waitingInAll += cost
      let number = drawn ?? nextNumber
      if drawn == nil { nextNumber += 2 }
      if let deadline { intake.deadlines.append((number, deadline)) }
      let correlation = draft.correlation ?? CorrelationID(high: random.next(), low: random.next())
      let milliseconds = timeout.map { UInt32(clamping: Nanoseconds($0) / 1_000_000) } ?? 0
      // Only requests have outcomes of their own within a batch.
      let mayBePacked = draft.topic == nil && draft.context.isEmpty && (drawn == nil || draft.kind == .request)
      if mayBePacked, !draft.isPressing, route == (draft.peer, draft.lane),
        packer.accepts(draft.kind, name: draft.name, timeoutMilliseconds: milliseconds, bytes: draft.payload.count)
      {
        if packer.isFull { finishBatch() }
        return packer.append(draft.payload, number: number, correlation: correlation, request: draft.request)
      }
      let message = Message(
        draft.kind, number: number, correlation: correlation, request: draft.request, timeoutMilliseconds: milliseconds,
        name: draft.name, context: draft.context, payload: draft.payload)
      finishBatch()
      packer.follow(mayBePacked ? message : nil)
      route = (draft.peer, draft.lane)
      intake.submissions.append(
        Submission(
          message: message, peer: draft.peer, lane: draft.lane, isPressing: draft.isPressing, topic: draft.topic))
    }

    /// Submits the packed messages.
    mutating func finishBatch() {
      guard let batch = packer.take() else { return }
      intake.submissions.append(Submission(message: batch, peer: route.peer, lane: route.lane, isPressing: false))
    }

    mutating func takeIntake() -> Intake {
      finishBatch()
      packer.follow(nil)
      return exchange(&intake, with: Intake())
    }
  }

  let runtime: any NodeRuntime
  private let state: Mutex<State>
  private let messageLimit: Int
  private let outboxLimit: Int
  private let outboxLimitInAll: Int
  /// Makes the event loop call `takeIntake` soon.
  private let wake: @Sendable () -> Void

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
  private func enqueue(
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

  // MARK: Calls from the event loop

  /// Returns all messages that tasks have submitted, and reports of handled messages, and removes them from the gate.
  func takeIntake() -> Intake {
    state.withLock { state in
      state.isScheduled = false
      return state.takeIntake()
    }
  }

  /// Keeps newly submitted messages from waking the event loop, because `takeHeldIntake` follows at once. False when
  /// the loop has been woken already.
  func holdIntake() -> Bool {
    state.withLock { state in
      defer { state.isScheduled = true }
      return !state.isScheduled
    }
  }

  /// Returns the messages and reports that tasks have submitted since `holdIntake`. Publications whose publishers no
  /// longer wait stay for the next intake.
  func takeHeldIntake() -> Intake {
    let (intake, wakes) = state.withLock { state in
      var intake = state.takeIntake()
      swap(&intake.abandoned, &state.intake.abandoned)
      state.isScheduled = !state.intake.abandoned.isEmpty
      return (intake, state.isScheduled)
    }
    if wakes { wake() }
    return intake
  }

  /// Records the outcomes of messages: frees their room in the outbox, and resumes the tasks that wait for them.
  func finish(_ finished: [Finished]) {
    var receipts: [(CheckedContinuation<MessageError?, Never>, MessageError?)] = []
    var failedRequests: [(CheckedContinuation<Reply, Never>, MessageError)] = []
    var roomy: [Waiter] = []
    var flushers: [CheckedContinuation<Void, Never>] = []
    state.withLock { state in
      // Successive outcomes mostly belong to one peer, so the room that they free is subtracted once for all of them.
      var freed = 0
      for (position, one) in finished.enumerated() {
        freed += one.cost
        if position + 1 == finished.count || finished[position + 1].peer != one.peer {
          state.waitingInAll -= freed
          let waiting = (state.waiting[one.peer] ?? 0) - freed
          state.waiting[one.peer] = waiting == 0 ? nil : waiting
          freed = 0
        }
        if !state.receipts.isEmpty, let receipt = state.receipts.removeValue(forKey: one.number) {
          receipts.append((receipt, one.error))
        }
        if let error = one.error {
          if let request = state.requests.removeValue(forKey: SerialNumber(one.number)) {
            failedRequests.append((request.continuation, error))
          }
        } else if let place = state.requests.index(forKey: SerialNumber(one.number)) {
          state.requests.values[place].isDelivered = true
        }
      }
      if state.waitingInAll == 0, !state.flushers.isEmpty {
        flushers = state.flushers.valuesInOrder
        state.flushers = [:]
      }
      guard !state.waiters.isEmpty, state.waitingInAll <= outboxLimitInAll / 4 * 3 else { return }
      state.waiters.removeAll { waiter in
        guard state.waiting[waiter.peer] ?? 0 <= outboxLimit / 4 * 3 else { return false }
        roomy.append(waiter)
        return true
      }
    }
    for (continuation, error) in receipts { continuation.resume(returning: error) }
    for (continuation, error) in failedRequests { continuation.resume(returning: .failure(error)) }
    for waiter in roomy { waiter.continuation.resume() }
    for flusher in flushers { flusher.resume() }
  }

  /// Fails the requests that a peer received before its session ended, because their replies cannot come any more.
  func sessionEnded(with peer: NodeID) {
    let lost = state.withLock { state in
      let numbers = state.requests.filter { $0.value.peer == peer && $0.value.isDelivered }.keys.sorted()
      return numbers.compactMap { state.requests.removeValue(forKey: $0) }
    }
    for request in lost { request.continuation.resume(returning: .failure(.unknown(peer))) }
  }

  /// Resumes the task that waits for a reply.
  ///
  /// - Returns: false when no task waits for the reply, or another member was asked. The reply is ignored then.
  func answer(_ number: UInt64, from peer: NodeID, _ reply: Reply) -> Bool {
    let request = state.withLock { state -> PendingRequest? in
      guard let place = state.requests.index(forKey: SerialNumber(number)), state.requests.values[place].peer == peer
      else { return nil }
      return state.requests.remove(at: place).value
    }
    request?.continuation.resume(returning: reply)
    return request != nil
  }

  /// Resumes the publisher of a publication that is complete, overdue or cancelled.
  ///
  /// - Parameter isOverdue: false when the publisher's task was cancelled before the timeout.
  func finishPublication(_ number: UInt64, _ progress: BroadcastProgress, isOverdue: Bool = true) {
    guard let publication = state.withLock({ $0.publications.removeValue(forKey: number) }) else { return }
    publication.continuation.resume(
      returning: .success(BroadcastReceipt(progress, timeout: isOverdue ? publication.timeout : nil)))
  }

  /// Fails a publication that was sent to no member before its timeout.
  func failPublication(_ number: UInt64, _ error: (Duration) -> MessageError) {
    guard let publication = state.withLock({ $0.publications.removeValue(forKey: number) }) else { return }
    publication.continuation.resume(returning: .failure(error(publication.timeout)))
  }

  /// Fails a request whose timeout has passed.
  func expire(_ number: UInt64) { abandon(number) { .timedOut($0.peer, $0.timeout) } }

  /// Stops waiting for a reply, and tells the peer to cancel its handler.
  private func abandon(_ number: UInt64, _ error: (PendingRequest) -> MessageError) {
    guard let request = state.withLock({ $0.requests.removeValue(forKey: SerialNumber(number)) }) else { return }
    request.continuation.resume(returning: .failure(error(request)))
    // If the outbox is full, the cancellation is lost. The peer's handler then runs to its end, and its reply is
    // ignored.
    _ = enqueue(
      Draft(
        kind: .cancellation, peer: request.peer, correlation: request.correlation, request: number, payload: []))
  }

  /// Resumes all waiting tasks and refuses new messages, because this member has stopped.
  func close() {
    let (receipts, requests, publications, waiters, flushers) = state.withLock { state in
      state.isClosed = true
      defer {
        state.receipts = [:]
        state.requests = [:]
        state.publications = [:]
        state.waiters = []
        state.flushers = [:]
        _ = state.takeIntake()
      }
      return (
        state.receipts.valuesInOrder, state.requests.valuesInOrder, state.publications.valuesInOrder, state.waiters,
        state.flushers.valuesInOrder
      )
    }
    for receipt in receipts { receipt.resume(returning: .stoppedMeanwhile) }
    for request in requests { request.continuation.resume(returning: .failure(.stoppedMeanwhile)) }
    for publication in publications { publication.continuation.resume(returning: .failure(.stoppedMeanwhile)) }
    for waiter in waiters { waiter.continuation.resume() }
    for flusher in flushers { flusher.resume() }
  }
}
