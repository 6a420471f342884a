import ShoalCore
import Synchronization

/// The event loop's side of the gate: it takes the intake, and resumes tasks with outcomes and replies.
extension MessageGate {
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
  func abandon(_ number: UInt64, _ error: (PendingRequest) -> MessageError) {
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
