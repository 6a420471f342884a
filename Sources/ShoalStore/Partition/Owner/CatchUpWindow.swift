import ShoalCore

/// Limits the missing entries that are under way to each member, so that writes do not queue behind them.
struct CatchUpWindow {
  /// A part: one message with entries that a follower lacks.
  struct Part {
    let partition: Int
    let receiver: NodeID
    /// Whether the receiver has a complete replica, for which calls wait. New replicas have a window of their own.
    let isComplete: Bool
    let byteCount: Int
    let sentAt: Duration
  }

  /// Bytes under way to one member from which no further part is sent.
  private static let byteLimit = 256 << 10

  /// The unconfirmed parts, oldest first.
  private var parts: [Part] = []

  /// The oldest part of a full window; nil while the window has room.
  func blockingPart(to receiver: NodeID, isComplete: Bool) -> Part? {
    let own = parts.filter { $0.receiver == receiver && $0.isComplete == isComplete }
    return own.reduce(0) { $0 + $1.byteCount } >= Self.byteLimit ? own.first : nil
  }

  mutating func append(_ part: Part) { parts.append(part) }

  /// Removes the parts of a partition that a member has confirmed or ignored.
  mutating func end(_ partition: Int, at receiver: NodeID) {
    guard !parts.isEmpty else { return }
    parts.removeAll { $0.partition == partition && $0.receiver == receiver }
  }

  mutating func forget(_ member: NodeID) { parts.removeAll { $0.receiver == member } }
}
