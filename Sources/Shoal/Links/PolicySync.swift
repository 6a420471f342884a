import ShoalCore
import ShoalSecurity

/// Decides when a member exchanges its policy with a peer whose datagrams show another one.
struct PolicySync {
  /// Shortest time between two exchanges.
  private static let interval = Nanoseconds.milliseconds(500)
  /// Longest time between two exchanges. Policies may differ for good, if one member lacks the CA that signed a ban.
  private static let intervalLimit = Nanoseconds.seconds(30)

  private var peer: NodeID?
  private var last: (at: Instant, own: UInt32, other: UInt32)?
  private var wait = Self.interval

  /// Compares the digest in a datagram with this member's policy.
  mutating func note(_ other: UInt32, of sender: NodeID, own policy: TrustPolicy, now: Instant) {
    let own = policy.digest.prefix(SealedDatagram.digestBytes).reduce(0) { $0 << 8 | UInt32($1) }
    guard other != own else { return }
    let isRepeated = last?.own == own && last?.other == other
    if let last, now.since(last.at) < (isRepeated ? wait : Self.interval) { return }
    wait = isRepeated ? min(2 * wait, Self.intervalLimit) : Self.interval
    (peer, last) = (sender, (now, own, other))
  }

  mutating func takePeer() -> NodeID? { peer.take() }
}
