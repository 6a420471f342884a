/// The membership part of a `Node`: a member's `Engine`, or a client's `ClientEngine`.
package protocol NodeEngine: ~Copyable {
  /// The instant at which `advance` is due; nil while the engine waits for nothing.
  var nextDeadline: Instant? { get }
  /// Whether messages can be sent to a process.
  func canSend(to peer: NodeID) -> Bool
  /// Whether a process is a member, or was one and is remembered.
  func knows(_ id: NodeID) -> Bool
  /// Whether messages of the broadcaster are accepted from a process. Clients may not send them.
  func takesBroadcasts(from peer: NodeID) -> Bool
  /// Epoch of this member as coordinator; nil when it does not coordinate at that instant.
  func ownEpoch(at instant: Instant) -> UInt64?
  /// All living members except this one, sorted by NodeID.
  func livingPeers() -> [NodeID]
  /// Whether `livingPeers()` lists a process.
  func isOtherLiving(_ id: NodeID) -> Bool
  /// Members that vote for coordinators; nil without a quorum.
  var seatHolders: SeatHolders? { get }
  /// Changes when a vote goes to another member, or to another state file.
  var voterChanges: UInt32 { get }
  /// Whether this member is a voter that has lost its state file, and no coordinator has accepted its vote since.
  var hasBlankVote: Bool { get }
  /// Whether a majority of the voters had lost their state files when they elected this member.
  var isElectedByBlankMajority: Bool { get }
  /// What this member asks of its election strategy; nil with the built-in rule.
  var candidacy: Candidacy? { get }

  mutating func advance(to now: Now, into outbox: inout Outbox)
  mutating func streamReceived(
    _ id: StreamID, frame: RawSpan, now: Now, into outbox: inout Outbox)
  mutating func streamClosed(
    _ id: StreamID, failure: StreamFailure, now: Now, into outbox: inout Outbox)
  /// Connects to a member for messages. `Outbox.handovers` gets the result.
  mutating func openChannel(to peer: NodeID, now: Now, into outbox: inout Outbox)
  mutating func perform(_ request: RouteRequest, now: Now, into outbox: inout Outbox)
  mutating func perform(_ request: ComponentRequest, now: Now, into outbox: inout Outbox)
  mutating func streamWritable(_ id: StreamID, _ isWritable: Bool)
  /// Whether this member suspects that it has lost TCP.
  var doubtsStreams: Bool { get }
  /// Until when this member's own network counts as working, after a `ComponentRequest.proveNetwork`.
  var networkProvenUntil: Instant { get }
  /// Notes that a frame has arrived from a member.
  mutating func noteWorkingStream()
  /// Handles the end of a client's session.
  mutating func clientGone(_ peer: NodeID)
}

extension Engine: NodeEngine {
  package func canSend(to peer: NodeID) -> Bool { isLivingPeer(peer) || isClient(peer) }

  package func takesBroadcasts(from peer: NodeID) -> Bool { knows(peer) }

  package func livingPeers() -> [NodeID] {
    let me = context.members.me.id
    return context.members.table.sortedByID(context.members.living[...]).compactMap { $0.id == me ? nil : $0.id }
  }

  package func isOtherLiving(_ id: NodeID) -> Bool { id != context.members.me.id && context.members.isLiving(id) }

  package var voterChanges: UInt32 {
    (coordination.votes.list?.change ?? 0) &+ (coordination.lease?.ownerChanges ?? 0)
  }
  package var hasBlankVote: Bool { coordination.votes.hasBlankVote }
  package var isElectedByBlankMajority: Bool { coordination.lease?.hasBlankMajority ?? false }

  package var seatHolders: SeatHolders? {
    guard let seats = coordination.seats(in: context) else { return nil }
    let living = seats.names.compactMap { name in
      name == context.members.me.nameHash
        ? context.members.me.id : context.members.table.livingHolder(ofName: name).map { context.members.id($0) }
    }
    let counted = coordination.lease.map { seats.livingRecords(in: context).filter($0.hasVote).map(\.id) }
    return SeatHolders(living: living, majority: seats.majority, names: seats.names, counted: counted ?? [])
  }
}

/// A client takes no part in broadcasts, uses no helpers, and has no clients of its own.
extension ClientEngine: NodeEngine {
  package func knows(_ id: NodeID) -> Bool { false }
  package func takesBroadcasts(from peer: NodeID) -> Bool { false }
  package func ownEpoch(at instant: Instant) -> UInt64? { nil }
  package func livingPeers() -> [NodeID] { [] }
  package func isOtherLiving(_ id: NodeID) -> Bool { false }
  package var seatHolders: SeatHolders? { nil }
  package var voterChanges: UInt32 { 0 }
  package var hasBlankVote: Bool { false }
  package var isElectedByBlankMajority: Bool { false }
  package var candidacy: Candidacy? { nil }
  package mutating func perform(_ request: ComponentRequest, now: Now, into outbox: inout Outbox) {}
  package mutating func clientGone(_ peer: NodeID) {}
  package var doubtsStreams: Bool { false }
  package var networkProvenUntil: Instant { .zero }
  package mutating func noteWorkingStream() {}
  package mutating func perform(_ request: RouteRequest, now: Now, into outbox: inout Outbox) {}
  package mutating func streamWritable(_ id: StreamID, _ isWritable: Bool) {}

  package mutating func advance(to now: Now, into outbox: inout Outbox) {
    advance(to: now.monotonic, into: &outbox)
  }

  package mutating func streamReceived(
    _ id: StreamID, frame: RawSpan, now: Now, into outbox: inout Outbox
  ) {
    streamReceived(id, frame: frame, now: now.monotonic, into: &outbox)
  }

  package mutating func streamClosed(
    _ id: StreamID, failure: StreamFailure, now: Now, into outbox: inout Outbox
  ) {
    streamClosed(id, failure: failure, now: now.monotonic, into: &outbox)
  }

  package mutating func openChannel(to peer: NodeID, now: Now, into outbox: inout Outbox) {
    openChannel(to: peer, now: now.monotonic, into: &outbox)
  }
}
