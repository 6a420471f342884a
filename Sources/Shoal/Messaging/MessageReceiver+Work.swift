import ShoalCore

/// The messages that wait for handlers, and the flows that keep them in order.
extension MessageReceiver {
  struct Item: Sendable {
    let message: Message
    let origin: MessengerEvent.Origin
  }

  /// A publication that is ready for its handler. `cost` is the room that it takes up in the flow-control window of its
  /// sender.
  struct Published: Sendable {
    let publication: Publication
    var missed: UInt64 = 0
    /// The number of the publisher's previous publication that this member has got in the topic; 0 if it is unknown.
    var previous: UInt64 = 0
    let cost: Int
    let origin: MessengerEvent.Origin?
  }

  enum Work: Sendable {
    case message(Item)
    // `indirect` keeps values of this enum small, because a publication is far larger than the other cases.
    indirect case published(Published)
    case orderBroken(TopicPosition)
    indirect case gap(TopicGap)
    /// The publications that wait in `SlowSubscriberBuffers`.
    indirect case buffered(Flow)

    var gap: TopicGap? { if case .gap(let gap) = self { gap } else { nil } }

    var request: Item? {
      if case .message(let item) = self, item.message.kind == .request { item } else { nil }
    }
  }

  /// Received messages in order, grouped into runs of messages that are handled one at a time.
  struct Arrivals {
    var runs: [(flow: Flow, hasRequests: Bool, works: [Work])] = []

    var isEmpty: Bool { runs.isEmpty }

    mutating func append(_ work: Work) {
      let (flow, isRequest) = (Flow(work), work.request != nil)
      if let last = runs.indices.last, runs[last].flow == flow {
        runs[last].hasRequests = runs[last].hasRequests || isRequest
        runs[last].works.append(work)
      } else {
        runs.append((flow, isRequest, [work]))
      }
    }
  }

  /// A sequence of messages that are handled one at a time.
  enum Flow: Hashable {
    case lane(NodeID, MessageLane)
    case publisher(NodeID, Topic)
    /// The publications of all members to one causal topic, because its order covers all publishers.
    case topic(Topic)
    /// The publications to all topics of order `.total`, because these topics share one order.
    case ordered
    case gaps

    init(_ work: Work) {
      switch work {
      case .message(let item): self = .lane(item.origin.peer, item.origin.lane)
      case .published(let published):
        let topic = published.publication.topic
        switch topic.order {
        case .fifo, .latest: self = .publisher(published.publication.key.publisher, topic)
        case .causal: self = .topic(topic)
        case .total: self = .ordered
        }
      case .orderBroken: self = .ordered
      case .gap: self = .gaps
      case .buffered(let flow): self = flow
      }
    }
  }
}
