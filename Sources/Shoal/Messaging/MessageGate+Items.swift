import ShoalCore

/// The values that pass through the gate, between tasks and the event loop.
extension MessageGate {
  struct Submission: Sendable {
    let message: Message
    let peer: NodeID
    let lane: MessageLane
    let isPressing: Bool
    /// The topic of a publication, whose `peer` is `.unknown`; nil for other messages.
    var topic: Topic?
  }

  /// Messages that tasks have submitted, and reports of handled messages. The event loop takes them over in one step.
  struct Intake {
    var submissions: [Submission] = []
    /// The times at which the senders of requests, and publishers, stop waiting.
    var deadlines: [(number: UInt64, time: Instant)] = []
    var handled = Handled()
    /// Numbers of publications whose publishers no longer wait.
    var abandoned: [UInt64] = []
  }

  /// Messages that handlers have finished, so that their senders may send more.
  struct Handled {
    var consumed: [(origin: MessengerEvent.Origin, cost: Int)] = []
    /// Bytes of handled publications that take up no sender's flow-control window, for instance because they have
    /// waited for earlier publications.
    var publicationCost = 0

    var isEmpty: Bool { consumed.isEmpty && publicationCost == 0 }

    mutating func add(_ cost: Int, from origin: MessengerEvent.Origin?) {
      guard let origin else {
        publicationCost += cost
        return
      }
      if let last = consumed.last, last.origin == origin {
        consumed[consumed.count - 1].cost += cost
      } else {
        consumed.append((origin, cost))
      }
    }

    mutating func add(_ other: Handled) {
      consumed += other.consumed
      publicationCost += other.publicationCost
    }
  }

  /// A message before it is accepted into the outbox.
  struct Draft: Sendable {
    var kind: MessageKind
    /// The message's number, if the sender needs it before acceptance; nil to draw one at acceptance.
    var number: UInt64?
    var peer: NodeID
    var lane = MessageLane.messages
    var isPressing = false
    var correlation: CorrelationID?
    var request: UInt64 = 0
    var name = ""
    var topic: Topic?
    var context = MessageTraceContext()
    var payload: [UInt8]
  }

  struct Finished {
    let number: UInt64
    let peer: NodeID
    /// The room that the message took up in the outbox, and that is free now.
    let cost: Int
    let error: MessageError?
  }
}
