/// The steps before a member claims to coordinate: it waits until the candidates have settled, and then asks others to
/// confirm its view.
struct ClaimAttempt {
  /// The earliest time for the next attempt to get a lease.
  private(set) var notBefore = Instant.zero
  /// The hash of all members that may coordinate. It has not changed since `unchangedSince`.
  private var fingerprint: UInt64 = 0
  private var unchangedSince = Instant.zero
  /// Since when this member has wanted to claim without a break; nil while it does not.
  private var wantedSince: Instant?
  /// The pending question to other members whether they have the same view of the cluster.
  private var query: ViewQuery?

  var isAsking: Bool { query != nil }

  /// Restarts the wait and drops the pending question, if the candidates for coordinator have changed.
  mutating func noteCandidates(in context: borrowing EngineContext) {
    let current = context.members.table.coordination.fingerprint.value
    guard current != fingerprint else { return }
    (fingerprint, unchangedSince, query) = (current, context.now, nil)
  }

  /// Pauses for a random time, so that other candidates get their turn.
  mutating func backOff(in context: inout EngineContext) {
    notBefore = context.now + context.random.jitter(context.settings.leaseTime)
  }

  /// Returns the time until which this member must wait; nil if it may claim now.
  ///
  /// - Parameter isFailover: whether there has been a coordinator. Its successor does not wait for a deploy to end.
  mutating func wait(isFailover: Bool, in context: borrowing EngineContext) -> Instant? {
    let since = wantedSince ?? context.now
    wantedSince = since
    guard context.now >= notBefore else { return notBefore }
    var settledAt = unchangedSince + context.settings.coordinationSettleTime
    if isFailover { settledAt = min(settledAt, since + context.settings.coordinationSettleLimit) }
    return context.now < settledAt ? settledAt : nil
  }

  /// Ends the attempt, because this member has no reason to claim, or cannot.
  mutating func end() { (query, wantedSince) = (nil, nil) }

  /// Returns the pending question, and whether it is to be sent now. After a few attempts, it goes to other members.
  mutating func advanceQuery(besides paused: [NodeID], in context: inout EngineContext) -> (
    query: ViewQuery, isDue: Bool
  ) {
    if let query, query.againAt > context.now { return (query, false) }
    var next =
      query.flatMap { $0.attempts < ViewQuery.attemptLimit ? $0 : nil } ?? Self.drawQuery(besides: paused, in: &context)
    next.againAt =
      context.now
      + ViewQuery.wait(attempt: next.attempts, roundTripTimeout: context.longestRoundTripTimeout)
    next.attempts += 1
    query = next
    return (next, true)
  }

  /// Counts a confirmation, and returns whether there are enough now. Returns nil for an answer that does not count.
  mutating func confirm(_ sequence: UInt32, by member: NodeID) -> Bool? {
    query?.sequence == sequence && query?.confirm(by: member) == true ? query?.isConfirmed : nil
  }

  mutating func endQuery() { query = nil }

  /// Chooses the members that are asked whether they have the same view of the cluster: all others, or eight at random
  /// if there are more.
  private static func drawQuery(besides paused: [NodeID], in context: inout EngineContext) -> ViewQuery {
    var query = ViewQuery(sequence: context.drawSequence())
    guard context.members.livingCount - 1 > ViewQuery.askedLimit else {
      for index in context.members.living where index != context.members.myIndex {
        if !paused.contains(context.members.id(index)) { query.add(context.members.id(index)) }
      }
      return query
    }
    // Random draws may hit a member twice. So there may be fewer than eight members in the end, which is enough.
    for _ in 0..<8 * ViewQuery.askedLimit where !query.isFull {
      guard let index = context.members.randomLiving(&context.random) else { break }
      let id = context.members.id(index)
      if !query.asked.contains(id), !paused.contains(id) { query.add(id) }
    }
    return query
  }
}

/// A question to a few members whether they have the same view of the cluster. It is repeated until most of them have
/// confirmed.
struct ViewQuery: BitwiseCopyable {
  /// The number of members that are asked at once whether they have the same view of the cluster.
  static let askedLimit = 8
  /// How often the same members are asked whether they have the same view of the cluster, before other members are
  /// asked.
  static let attemptLimit = 4
  static let shortestWait = Nanoseconds.milliseconds(50)
  static let longestWait = Nanoseconds.seconds(1)

  let sequence: UInt32
  private(set) var asked = NodeIDList<SixteenNodeIDs>()
  private var confirmations: UInt16 = 0
  var attempts = 0
  /// When the members that have not yet confirmed to have the same view of the cluster are asked again.
  var againAt = Instant.zero

  init(sequence: UInt32) { self.sequence = sequence }

  var isFull: Bool { asked.count >= Self.askedLimit }

  mutating func add(_ id: NodeID) {
    if !isFull { asked.append(id) }
  }

  var majority: Int { asked.count / 2 + 1 }
  var isConfirmed: Bool { confirmations.nonzeroBitCount >= majority }

  func isOpen(_ place: Int) -> Bool { confirmations & (1 << UInt16(place)) == 0 }

  /// Records a member's answer that it has the same view of the cluster. Returns false when the member was not asked,
  /// or has confirmed this before.
  mutating func confirm(by id: NodeID) -> Bool {
    guard let place = asked.firstIndex(of: id), isOpen(place) else { return false }
    confirmations |= 1 << UInt16(place)
    return true
  }

  /// Returns how long to wait for the answers of the asked members. The wait doubles with each attempt.
  static func wait(attempt: Int, roundTripTimeout: Nanoseconds) -> Nanoseconds {
    let first = max(shortestWait, 2 * min(roundTripTimeout, longestWait))
    return min(longestWait, first << UInt64(min(max(0, attempt), 8)))
  }
}
