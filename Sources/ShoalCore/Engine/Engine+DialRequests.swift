/// Reversed connections: a member behind a firewall or an address translator accepts no connections. So this member
/// asks it to connect itself.
///
/// ```
/// this member ── dial ──────────▶ ✗ member      nothing for half a second, or an error
/// this member ── dialRequest ─────▶ member      a datagram with the number of the dial
/// this member ◀── dial ──────────── member
/// this member ◀── reversed ──────── member      the same number; then as if this member had dialled
/// ```
/// Whichever connection is ready first is used.
extension Engine {
  /// Asks a member that has not accepted this member's connection to connect to this one instead. Returns false when
  /// that member is not alive, or when this kind of connection cannot be reversed.
  @discardableResult
  mutating func requestDial(for id: StreamID) -> Bool {
    guard context.phase == .admitted, let role = context.streams[id], role.isReversible,
      let index = context.members.find(role.peer),
      context.members.status(index).isLiving, let endpoint = context.members.endpoint(index)
    else { return false }
    context.counters.dialRequestsSent += 1
    let start = context.outbox.bytes.count
    DatagramHeader(bare: .dialRequest, sequence: UInt32(truncatingIfNeeded: id.raw)).write(to: &context.outbox.bytes)
    context.endDatagram(from: start, receiver: role.peer, endpoint: endpoint)
    return true
  }

  /// Connects to a member at its request, because that member could not connect to this one. Requests over the limit
  /// are ignored.
  mutating func dialRequested(_ request: UInt32, by index: SlotIndex) {
    let peer = context.members.id(index)
    guard context.phase == .admitted, context.members.status(index).isLiving,
      let endpoint = context.members.endpoint(index),
      context.streams.count < context.settings.streamLimit, dialRequestLimit.take(at: context.now)
    else { return }
    _ = context.dial(
      peer, at: endpoint, for: .answeringRequest(request, peer: peer), patience: context.settings.joinTimeout)
  }

  /// This member has connected to another one at its request. Tells the other member to use the connection as if it had
  /// made the connection itself.
  mutating func requestAnswered(
    _ id: StreamID, _ request: UInt32, peer: NodeID
  ) {
    context.write(.reversed(request: request), on: id)
    context.streams[id] = .accepted(peer: peer)
    context.timers.set(.stream, key: id.raw, at: context.now + context.settings.joinTimeout)
  }

  /// Takes over a connection that another member has made on request, because this member could not connect to it.
  mutating func reversed(
    _ request: UInt32, on id: StreamID, by peer: NodeID
  ) {
    guard let attempt = context.streams.entries.first(where: { UInt32(truncatingIfNeeded: $0.id.raw) == request }),
      attempt.role.isReversible, attempt.role.peer == peer
    else {
      context.drop(id)
      return
    }
    reverseRoutes.note(peer, via: nil, wallMilliseconds: context.time.wallMilliseconds)
    context.counters.dialsReversed += 1
    context.streams[attempt.id] = .overtaken(peer: peer)
    context.streams[id] = attempt.role
    if case .dialingMetadata(let owner, _) = attempt.role { metadata.reversed(owner, on: id) }
    antiEntropy.reversed(attempt.id, on: id)
    dialled(id, peer: peer)
  }

  /// How long this member waits for another one to connect to it on request. After that, the attempt to connect has
  /// failed.
  static let dialRequestPatience = Nanoseconds.seconds(1)
  /// The most connections per second that this member makes because others have asked for them. Further requests are
  /// ignored.
  static let dialRequestsPerSecond: UInt64 = 16
}

extension StreamFailure {
  /// Whether a firewall may have caused the failed connection, so that the peer may still be running.
  var mayBeFirewall: Bool {
    switch self {
    case .refused, .timedOut, .unreachable: true
    case .unknownKey, .wrongCluster, .noCommonVersion, .identity, .wrongPeer, .closedByPeer, .reset, .overloaded: false
    }
  }
}
