import ShoalCore

/// Finds out whether an unanswered message was ignored, or still waits in a slow channel.
///
/// The channel between two members loses nothing and keeps the order. So before a message is repeated, a small marker
/// follows it, which the receiver answers at once. When that answer is back, so are the answers to all earlier messages.
/// A marker is a call for a map before the first one, which every release refuses. Its number is the time of sending.
struct ChannelBarriers {
  /// Calls from this number on are markers.
  static let firstNumber: UInt64 = 1 << 62
  /// Shortest time between two markers to one member.
  private static let interval = Duration.milliseconds(200)

  /// For each member: when the latest marker was sent to it, and when the latest one was sent that it has answered.
  private var members: [NodeID: (sent: Duration?, answered: Duration)] = [:]

  /// Returns whether a member has handled all messages that were sent to it up to a time. If that is not known yet, a marker
  /// is sent.
  mutating func checkHandled(_ member: NodeID, allSentBy time: Duration, in node: inout ComponentContext) -> Bool {
    let known = members[member] ?? (nil, .zero)
    if known.answered > time { return true }
    guard known.sent.map({ node.now >= $0 + Self.interval }) ?? true else { return false }
    members[member] = (node.now, known.answered)
    let marker = StoreCall(
      number: Self.firstNumber + Nanoseconds(node.now), answeredBelow: 0,
      map: PlacementMap.Version(epoch: 0, coordinator: 0, revision: 0), partition: 0, key: "", operation: .get,
      isRepeated: false, sending: 1)
    node.send(StoreMessage.call(marker).bytes, to: member)
    return false
  }

  mutating func answered(_ number: UInt64, by member: NodeID, at now: Duration) {
    let time = Duration.nanoseconds(Int64(clamping: number - Self.firstNumber))
    if let before = members[member]?.answered, time <= now { members[member]?.answered = max(before, time) }
  }

  mutating func forget(_ member: NodeID) { members[member] = nil }
}
