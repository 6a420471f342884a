/// Tells which answers to a member's pings are far slower than usual, including those that come after their probe has
/// failed. Unlike `RoundTripEstimate`, it takes minutes to get used to a slow link.
struct AnswerTimes {
  /// The shortest time of a slow answer, and the factor by which it must exceed the usual time.
  private static let (floor, factor) = (0.1, 3.0)
  /// The numbers of answers over which the usual time rises and falls. It stays near the farthest members.
  private static let (risingSpan, fallingSpan) = (256.0, 4_096.0)
  /// Maximum number of failed probes whose answers are awaited. Beyond it, the oldest is forgotten.
  private static let probeLimit = 32

  /// The usual time of an answer in seconds, and the number of answers so far.
  private var (usual, count) = (0.0, 0.0)
  private var failed: [(peer: NodeID, firstPing: UInt32, since: Instant)] = []

  mutating func noteFailedProbe(of peer: NodeID, firstPing: UInt32, since: Instant) {
    if failed.count == Self.probeLimit { failed.removeFirst() }
    failed.append((peer, firstPing, since))
  }

  /// Returns when the failed probe began whose first ping an ack answers; nil for any other ack.
  mutating func takeProbe(answeredBy peer: NodeID, sequence: UInt32) -> Instant? {
    failed.firstIndex { $0.peer == peer && $0.firstPing == sequence }.map { failed.remove(at: $0).since }
  }

  /// Takes the time of an answer into account, and returns whether it is slow.
  mutating func note(seconds: Double) -> Bool {
    let limit = count == 0 ? seconds : max(Self.floor, Self.factor * usual)
    let sample = min(seconds, limit)
    count += 1
    usual += (sample - usual) / min(count, sample > usual ? Self.risingSpan : Self.fallingSpan)
    return seconds > limit
  }
}
