/// Finds out whether this member loses most of its own packets.
///
/// Retries, helpers and TCP get most probes of such a member through, so no other member declares it dead. Its calls
/// are slow all the same. So it tests itself, and is impaired until the loss has ended.
///
/// ```
/// calm ── most first pings unanswered ─▶ test ── bad ─▶ flagged ── two very bad tests, few others flagged ─▶ impaired
///   ▲─────────────────────────────────────┘ else           │                                                  │
///   └──────────────────────────── three good tests in a row ┴──────────────────────────────────────────────────┘
/// ```
/// A test pings the last members that have answered directly, and counts only members that answer at least once. So
/// dead members, broken links and blocked UDP do not look like loss. If many members have the flag, the network is at
/// fault, and none is impaired.
struct PacketLossDetector {
  /// What a finished test has shown.
  enum Verdict {
    /// This member loses many packets, and says so in its record.
    case suspected
    /// This member has lost most packets in two tests together.
    case confirmed
    /// The loss has ended, or cannot be measured any more.
    case cleared
  }

  /// A test begins when this many of the last eight periodic probes got no answer to their first ping.
  private static let missLimit = 5
  private static let periodsPerTest = 4
  private static let pingsPerPeriod = 4
  /// A test is bad when at most this share of its pings is answered, in percent.
  private static let badPercent = 40
  /// The loss is confirmed when two tests in a row average at most this share of answers, in percent. It lies well below
  /// `badPercent`, so that a lossy network flags many members before it confirms the loss of one.
  private static let confirmingPercent = 30
  /// A test is good when more than this share of its pings is answered, in percent.
  private static let goodPercent = 50
  /// Good tests in a row that remove the flag.
  private static let goodTestsToClear = 3

  /// One bit for each of the last eight periodic probes, set if its first ping got no answer.
  private var misses: UInt8 = 0
  /// The last members that have answered a probe directly, the latest one last.
  private var answerers: [NodeID] = []
  private var test = SelfTest()
  private var verdict = Verdict.cleared
  private var goodTests = 0
  /// The share of answers in the previous test, in percent; nil when it had no result, or this member was calm.
  private var lastPercent: Int?

  /// Whether this member says in its record that it loses packets, until further tests have passed.
  var isFlagged: Bool { verdict != .cleared }

  init() { answerers.reserveCapacity(SelfTest.peerLimit) }

  mutating func noteFirstPing(isAnswered: Bool) { misses = misses << 1 | (isAnswered ? 0 : 1) }

  mutating func noteDirectAnswer(from id: NodeID) {
    answerers.removeAll { $0 == id }
    if answerers.count == SelfTest.peerLimit { answerers.removeFirst() }
    answerers.append(id)
  }

  /// Counts an ack if it answers a ping of the running test, and returns whether it does.
  mutating func takeAck(_ sequence: UInt32, from sender: NodeID) -> Bool {
    test.takeAck(sequence, from: sender) != nil
  }

  /// Sends the pings of this probe period, if a test is due or running.
  ///
  /// - Returns: the result of a test that has ended now; nil when there is nothing to do.
  mutating func beginPeriod(in context: inout EngineContext) -> Verdict? {
    // Two members cannot tell which of them loses packets.
    guard context.homeCount >= 3 else { return clear() }
    // A process that runs late reads its answers late, although none is lost.
    guard context.patience == 0 else {
      misses = 0
      test.end()
      return nil
    }
    let result = test.pingCount == Self.periodsPerTest * Self.pingsPerPeriod ? conclude() : nil
    if test.peers.isEmpty, answerers.count >= 2, verdict != .cleared || misses.nonzeroBitCount >= Self.missLimit {
      test.begin(with: answerers)
    }
    if !test.peers.isEmpty { test.ping(times: Self.pingsPerPeriod, in: &context) }
    return result
  }

  private mutating func conclude() -> Verdict? {
    let reached = test.peers.count { $0.answers > 0 }
    let percent = reached < 2 ? nil : 100 * test.peers.reduce(0) { $0 + $1.answers } / (reached * test.pingCount)
    test.end()
    guard verdict != .cleared || percent ?? 100 <= Self.badPercent else { return clear() }
    // A test without a result counts as good, so that the impairment ends when fewer than two members answer directly.
    goodTests = percent ?? 100 > Self.goodPercent ? goodTests + 1 : 0
    guard goodTests < Self.goodTestsToClear else { return clear() }
    if verdict == .cleared { verdict = .suspected }
    if let percent, let lastPercent, percent + lastPercent <= 2 * Self.confirmingPercent { verdict = .confirmed }
    lastPercent = percent
    return verdict
  }

  private mutating func clear() -> Verdict? {
    test.end()
    defer { (verdict, misses, lastPercent) = (.cleared, 0, nil) }
    return verdict == .cleared ? nil : .cleared
  }
}
