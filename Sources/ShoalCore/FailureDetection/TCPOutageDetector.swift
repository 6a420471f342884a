/// Finds out whether this member has lost TCP, while its datagrams still pass.
///
/// ```
/// a peer is silent on TCP, or asks in vain for a connection ─▶ dial three members, every 2 s
///   two tests fail ─▶ flag in the record ─▶ two more fail ─▶ impaired
/// ```
/// Any new connection with a member, and any frame from a member, ends all that.
struct TCPOutageDetector {
  private static let testTime = Nanoseconds.seconds(2)
  private static let testsToFlag = 2
  private static let testsToConfirm = 4

  /// The peer that gave the first reason for a test, and when; nil while TCP is known to work.
  private var doubt: (peer: NodeID, since: Instant)?
  private var test = SelfTest()
  private var testEnd = Instant.zero
  private var failedTests = 0

  var isInDoubt: Bool { doubt != nil }
  var isLost: Bool { failedTests >= Self.testsToFlag }
  /// When the first sign of the present outage came; nil unless TCP is lost.
  var lostSince: Instant? { isLost ? doubt?.since : nil }
  var isConfirmed: Bool { failedTests >= Self.testsToConfirm }

  mutating func noteTrouble(with peer: NodeID, at now: Instant) { if doubt == nil { doubt = (peer, now) } }

  mutating func noteSuccess() { self = TCPOutageDetector() }

  /// Judges a test that has ended, and returns the members to dial in the next one. Called once a probe period.
  ///
  /// - Parameter answers: whether a member answers datagrams. The others prove nothing about TCP.
  mutating func nextTest(
    in context: inout EngineContext, answers: (NodeID, borrowing EngineContext) -> Bool
  ) -> [SlotIndex] {
    guard let doubt, context.now >= max(testEnd, doubt.since + Self.testTime / 2) else { return [] }
    let isConclusive = test.peers.count { answers($0.id, context) } >= 2
    failedTests = isConclusive ? min(failedTests + 1, Self.testsToConfirm) : failedTests
    guard context.members.livingCount >= 3, failedTests > 0 || test.peers.isEmpty && answers(doubt.peer, context) else {
      self = TCPOutageDetector()
      return []
    }
    var targets: [SlotIndex] = []
    for _ in 0..<8 * SelfTest.peerLimit where targets.count < SelfTest.peerLimit {
      guard let index = context.members.randomLiving(&context.random) else { break }
      if !targets.contains(index), answers(context.members.id(index), context) { targets.append(index) }
    }
    test.begin(with: targets.map { context.members.id($0) })
    testEnd = context.deadline(after: Self.testTime)
    if targets.count < 2, !isLost { self = TCPOutageDetector() }
    return targets
  }
}

extension FailureDetector {
  /// Returns the members to dial, if a test of TCP is due. Probes them too, to see that they answer datagrams.
  mutating func beginStreamTest(in context: inout EngineContext) -> [SlotIndex] {
    var watch = streams
    let targets = watch.nextTest(in: &context) { $1.members.isLiving($0) && !suspects($0, in: $1) }
    streams = watch
    for index in targets { probeNow(index, in: &context) }
    return targets
  }
}
