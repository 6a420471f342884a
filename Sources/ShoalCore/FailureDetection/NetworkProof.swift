/// Shows within one round trip that this member's own network works, before it acts on another member's silence.
///
/// The member sends a burst of pings to a few witnesses, and one of them must answer nearly all. `PacketLossDetector`
/// needs ten seconds to show the opposite.
struct NetworkProof {
  /// Number of pings that each witness gets in one burst.
  private static let pingCount = 12
  /// Answers from one witness that prove the network. With 10 % of the round trips lost, nine bursts of ten reach this
  /// number. With 80 %, about five of a million do.
  private static let answersNeeded = 10
  /// How long a burst may take. No other one begins meanwhile.
  private static let burstTime = Nanoseconds.seconds(1)
  /// How long a proof holds. Afterwards another burst must pass.
  private static let validity = Nanoseconds.milliseconds(1_500)

  private var test = SelfTest()
  private var burstEnd = Instant.zero
  /// Until when the network counts as working.
  private(set) var validUntil = Instant.zero

  mutating func begin(with ids: [NodeID], in context: inout EngineContext) {
    guard context.now >= burstEnd, !ids.isEmpty else { return }
    burstEnd = context.now + Self.burstTime
    test.begin(with: ids)
    test.ping(times: Self.pingCount, in: &context)
  }

  /// Counts an ack if it answers a ping of the latest burst, and returns whether it does.
  mutating func takeAck(_ sequence: UInt32, from sender: NodeID, at now: Instant) -> Bool {
    guard let answers = test.takeAck(sequence, from: sender) else { return false }
    if answers == Self.answersNeeded, now < burstEnd { validUntil = now + Self.validity }
    return true
  }
}
