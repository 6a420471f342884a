import ShoalCore

/// The data that the gate's lock protects.
extension MessageGate {
  struct PendingRequest {
    let peer: NodeID
    let timeout: Duration
    let correlation: CorrelationID
    /// Whether the node has made the request itself, and not the application.
    let isInternal: Bool
    let continuation: CheckedContinuation<Reply, Never>
    /// Whether the peer has acknowledged the request.
    var isDelivered = false
  }

  typealias Publishing = CheckedContinuation<Result<BroadcastReceipt, MessageError>, Never>

  struct PendingPublication {
    let timeout: Duration
    let continuation: Publishing
  }

  struct Waiter {
    let number: UInt64
    let peer: NodeID
    let continuation: CheckedContinuation<Void, Never>
  }

  struct State {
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
}
