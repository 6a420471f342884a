/// Work that a node leaves to its driver: datagrams to send, streams to work on, and events, messages and results of
/// pings to publish.
///
/// One outbox serves one node for life. The driver empties it after every call and keeps the capacity that usual calls
/// need. So a warm node seldom allocates.
package struct Outbox {
  /// One datagram: `bytes[range]` of the outbox, to be encrypted for `receiver` and sent to `endpoint`.
  package struct Transmit: Sendable {
    package var receiver: NodeID
    package var endpoint: Endpoint
    package var range: Range<Int>
  }

  package enum StreamAction: Sendable {
    /// Open a connection. For a seed, `expected` is `.unknown`, because any process with the cluster's key is accepted.
    case dial(StreamID, Endpoint, expected: NodeID)
    /// Send `bytes[range]` as exactly one frame, at most `StreamLimits.frameBytes` long.
    case write(StreamID, Range<Int>)
    /// Send what was written, then close. The engine hears nothing more about this stream.
    case close(StreamID)
    /// Look a host name up; answer with `resolved`.
    case resolve(DNSLookupID, host: String, port: UInt16)
  }

  package var bytes: [UInt8] = []
  package internal(set) var transmits: [Transmit] = []
  package var streamActions: [StreamAction] = []
  package var events: [EngineEvent] = []
  package var handovers: [StreamHandover] = []
  package internal(set) var pingResults: [PingResult] = []
  /// Only the log of observations reads these, so they give the driver no work and do not count for `isEmpty`.
  package internal(set) var linkFindings: [LinkFinding] = []
  /// How long the updates that this call has applied took from their origins. Each comes with an event.
  package internal(set) var updateDelays: [Nanoseconds] = []
  package internal(set) var warnings: [OperatorWarning] = []
  /// Request to look up the address that this machine uses towards an endpoint, and to perform `setEndpoint` with it.
  /// Set when this node hears no other member, or has only a loopback address, because the machine may have another
  /// address by now.
  package internal(set) var addressQuery: Endpoint?
  /// Changed state of coordination that must survive a restart. Write it to disk, then perform `memoryKept` with its
  /// version.
  package internal(set) var memory: (version: UInt64, content: DurableVoteState)?

  /// Changed states of components, which must survive a restart. Write each to disk under its name, then call
  /// `Node.written`.
  package internal(set) var states: [ComponentStateChange] = []
  /// What components have emitted for the application.
  package internal(set) var results: [ComponentResult] = []

  /// Events of the application's messages, and of sessions.
  package internal(set) var messages: [MessengerEvent] = []
  /// Events of publications.
  package internal(set) var publications: [PubSubEvent] = []

  /// Whether `bytes` holds frames with messages. Such frames are long and come in bursts, so more capacity is kept for
  /// them.
  var hasMessageFrames = false
  /// Members to which the engine must open connections for messages.
  package var dials: [NodeID] = []
  /// What the messenger asks of the engine about the ways to members.
  var routeRequests: [RouteRequest] = []
  /// Number of `events`, `handovers` and `messages` that the other parts of the node have handled.
  private var followed = (events: 0, handovers: 0, messages: 0)

  /// Capacity that is kept between calls: for bytes, for bytes with message frames, and for elements. It suffices for
  /// most calls. Memory beyond it is freed, because a node needs hundreds of events only while it joins.
  private static let keptBytes = 4_096
  private static let keptFrameBytes = 524_288
  private static let keptCount = 32

  package init() {}

  package var isEmpty: Bool {
    transmits.isEmpty && streamActions.isEmpty && events.isEmpty && handovers.isEmpty && pingResults.isEmpty
      && memory == nil && states.isEmpty && warnings.isEmpty && addressQuery == nil && messages.isEmpty
      && publications.isEmpty && results.isEmpty
  }

  mutating func found(_ kind: LinkFinding.Kind, about peer: NodeID) {
    linkFindings.append(LinkFinding(peer: peer, kind: kind))
  }

  /// Closes a connection for messages. `fault` is the reason, or nil for a regular close.
  mutating func close(_ stream: StreamID, fault: ChannelFault?) {
    streamActions.append(.close(stream))
    if let fault { messages.append(.closed(stream, fault)) }
  }

  // MARK: Events between the parts of a node

  /// Whether one part of the node has put events here that another part has yet to handle.
  package var hasOutput: Bool {
    hasEngineOutput || followed.messages < messages.count || !dials.isEmpty || !routeRequests.isEmpty
  }
  var hasEngineOutput: Bool { followed.events < events.count || followed.handovers < handovers.count }

  /// The events that `nextEvent` has yet to return.
  var newEvents: ArraySlice<EngineEvent> { events[followed.events...] }

  mutating func nextEvent() -> EngineEvent? {
    guard followed.events < events.count else { return nil }
    defer { followed.events += 1 }
    return events[followed.events]
  }

  mutating func nextHandover() -> StreamHandover? {
    guard followed.handovers < handovers.count else { return nil }
    defer { followed.handovers += 1 }
    return handovers[followed.handovers]
  }

  /// Adds an event for the driver. The other parts of the node have handled it already.
  mutating func leave(_ event: MessengerEvent) {
    messages.insert(event, at: followed.messages)
    followed.messages += 1
  }

  /// Takes out the events that other parts of the node have to handle: see `MessengerEvent.isForNode`.
  mutating func takeForNode() -> [MessengerEvent] {
    guard followed.messages < messages.count else { return [] }
    let new = followed.messages..<messages.count
    defer { followed.messages = messages.count }
    guard messages[new].contains(where: \.isForNode) else { return [] }
    guard followed.messages > 0 || !messages.allSatisfy(\.isForNode) else {
      defer { messages = [] }
      return messages
    }
    let taken = messages[new].filter(\.isForNode)
    let kept = messages[new].filter { !$0.isForNode }
    messages.replaceSubrange(new, with: kept)
    return taken
  }

  /// Passes a part of the outbox's bytes to `body`, without a copy.
  package func withBytes<Result>(_ range: Range<Int>, _ body: (RawSpan) -> Result) -> Result {
    body(bytes.rawSpan.extracting(range))
  }

  /// Takes back the memory of `messages` after they were handled.
  package mutating func reuse(_ handled: consuming [MessengerEvent]) {
    guard messages.capacity == 0, handled.capacity <= Self.keptCount else { return }
    messages = consume handled
    messages.removeAll(keepingCapacity: true)
  }

  package mutating func removeAll() {
    // Frames with messages come in bursts, so keep more capacity for them.
    bytes.removeAll(keepingCapacity: bytes.capacity <= (hasMessageFrames ? Self.keptFrameBytes : Self.keptBytes))
    hasMessageFrames = false
    Self.clear(&transmits)
    Self.clear(&streamActions)
    Self.clear(&handovers)
    Self.clear(&pingResults)
    Self.clear(&linkFindings)
    Self.clear(&updateDelays)
    // The driver may still hold these, so no capacity is kept.
    Self.clear(&events, keeping: 0)
    Self.clear(&warnings, keeping: 0)
    Self.clear(&states, keeping: 0)
    Self.clear(&results, keeping: 0)
    Self.clear(&messages, keeping: 0)
    Self.clear(&publications, keeping: 0)
    addressQuery = nil
    if memory != nil { memory = nil }
    followed = (0, 0, 0)
  }

  @inline(__always)
  private static func clear<Element>(_ array: inout [Element], keeping capacity: Int = keptCount) {
    guard !array.isEmpty else { return }
    if array.capacity <= capacity { array.removeAll(keepingCapacity: true) } else { array = [] }
  }
}

/// What the membership engine tells the messenger about a connection. Usually, the messenger takes over the connection.
///
/// The messenger handles this after the events in the same outbox, so that it knows the members first.
package enum StreamHandover: Sendable, Equatable {
  /// The connection that `openChannel` has dialled is ready. `via` is the helper that relays it.
  case opened(StreamID, NodeID, via: NodeID? = nil)
  /// The connection that `openChannel` has dialled failed.
  case failed(NodeID)
  /// A member, or a client, has connected for messages; its first frame is `bytes[hello]`.
  case accepted(StreamID, NodeID, hello: Range<Int>, isClient: Bool, via: NodeID? = nil)
  /// A helper reaches a member that this one does not, or with `isGuess` is worth a try.
  case detour(NodeID, via: NodeID, isGuess: Bool = false)
  /// For clients: the dialled member refuses this client.
  case refused(NodeID, Refusal)
  /// For clients: a member is gone or out of reach, and is forgotten.
  case gone(NodeID)
}

/// What the messenger asks of the membership engine, or tells it, about the ways to members.
package enum RouteRequest: Sendable, Equatable {
  /// Probe a silent member. `StreamHandover.detour` follows if it answers only through a helper.
  case check(NodeID)
  /// Connect to a member through a helper.
  case dial(NodeID, via: NodeID)
  case report(hasBrokenLink: Bool)
}
