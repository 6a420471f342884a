/// The ways by which datagrams about coordination reach other members. A member that has not answered the last request
/// directly also gets the next one through a helper, and answers the same way.
///
/// ```
/// candidate ── leaseRequest ──────────────────────▶ ✗ voter
/// candidate ── relayed ──▶ helper ── relayed ─────▶   voter      the next request, beside the direct one
/// candidate ◀── relayed ── helper ◀── relayed ─────   voter      the answer
/// ```
struct ElectionMessageRoutes {
  private struct Route {
    let id: NodeID
    /// Requests in a row that the member has not answered directly.
    var misses = 0
    /// The helper that brought the member's latest datagram; nil when the next request has to draw one.
    var helper: NodeID?
  }

  /// Capacity, enough for all voters and the members that confirm a view. When it is full, the oldest route is dropped.
  private static let limit = 48
  /// Requests in a row that a voter must have missed before its link is doubted: those of one whole lease.
  static let missLimit = 5
  private var routes: [Route] = []

  /// Number of requests in a row that a member has not answered directly.
  func misses(of id: NodeID) -> Int { routes.first { $0.id == id }?.misses ?? 0 }

  /// Whether a member has answered the last requests neither directly nor through a helper.
  func isSilent(_ id: NodeID) -> Bool {
    routes.contains { $0.id == id && $0.misses > Self.missLimit && $0.helper == nil }
  }

  /// Notes by which way a member's datagram has come. `helper` is nil for the direct way.
  mutating func heard(_ id: NodeID, via helper: NodeID?) {
    if let helper { routes[place(of: id)].helper = helper } else { routes.removeAll { $0.id == id } }
  }

  /// Sends the datagram that begins at `start` in the outbox: directly, and through a helper where that seems needed.
  mutating func send(
    from start: Int, to index: SlotIndex, isRequest: Bool, in context: inout EngineContext
  ) {
    guard let endpoint = context.members.endpoint(index) else { return context.outbox.bytes.removeSubrange(start...) }
    let (id, range) = (context.members.id(index), start..<context.outbox.bytes.count)
    context.endDatagram(from: start, receiver: id, endpoint: endpoint)
    var helper = routes.first { $0.id == id }?.helper
    if isRequest {
      let position = place(of: id)
      if helper == nil, routes[position].misses > 0 { helper = drawHelper(for: index, in: &context) }
      routes[position].misses += 1
      routes[position].helper = nil
    }
    guard let helper = helper.flatMap({ context.members.find($0) }), let via = context.members.endpoint(helper) else {
      return
    }
    let sealed = context.proofs?.seal(
      relayed: Array(context.outbox.bytes[range]), for: context.members.record(index), now: context.time)
    guard context.proofs == nil || sealed != nil else { return }
    let relayed = context.outbox.bytes.count
    DatagramHeader(bare: .relayed, sequence: 0).write(to: &context.outbox.bytes)
    context.outbox.bytes.write(context.members.me.id)
    context.outbox.bytes.write(id)
    if let sealed {
      context.outbox.bytes += sealed
    } else {
      // A slice would share the array's memory, so that appending would first copy all of it.
      for position in range { context.outbox.bytes.append(context.outbox.bytes[position]) }
    }
    context.endDatagram(from: relayed, receiver: context.members.id(helper), endpoint: via)
  }

  /// Draws a helper, and prefers members that answer directly.
  private func drawHelper(for target: SlotIndex, in context: inout EngineContext) -> NodeID? {
    var best: NodeID?
    for _ in 0..<8 {
      guard let helper = context.drawHelper(for: target) else { continue }
      if best.map({ misses(of: helper) < misses(of: $0) }) ?? true { best = helper }
    }
    return best
  }

  private mutating func place(of id: NodeID) -> Int {
    if let position = routes.firstIndex(where: { $0.id == id }) { return position }
    if routes.count == Self.limit { routes.removeFirst() }
    routes.append(Route(id: id))
    return routes.count - 1
  }
}
