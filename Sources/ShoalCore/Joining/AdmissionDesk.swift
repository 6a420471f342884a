/// Limits how fast a member admits newcomers. Newcomers over the limit are redirected to other members, so that many
/// processes can join through one seed at once.
struct AdmissionDesk {
  /// Longest extra wait before a batch of newcomers is admitted, on an overloaded machine.
  static let longestExtraTime = Nanoseconds.seconds(1)
  /// Shortest time from one batch of admitted newcomers to the next.
  static let batchInterval = Nanoseconds.milliseconds(100)
  /// Number of newcomers that a member admits at once after a rest. From then on, `interval` applies. Further
  /// newcomers are redirected, or wait while no member can take them. The records of one burst fit in one datagram.
  static let burst: UInt64 = 16
  /// Smallest batch of newcomers that is worth an announcement. A member that may admit fewer, and not all that wait,
  /// redirects all of them if it can.
  static let smallestBatch = Int(burst) / 2
  /// Number of members named in a redirect. The newcomer tries them one after the other.
  static let redirectTargets = 3
  /// How long an admitted newcomer waits before it fetches the member table. By then, the table has the newcomers that
  /// others announced at the same time. Later newcomers are announced to the waiting one as well.
  static let pullDelay = Nanoseconds.milliseconds(30)

  private var allowance = TokenBucket(every: interval(members: 1), burst: burst)
  private var lastBatch: Instant?
  private var isArmed = false

  /// Returns when the next batch of newcomers is due; nil when its timer is set already.
  ///
  /// - Parameter lateness: by how much this member runs late. An overloaded machine lacks the time for announcements.
  mutating func nextBatch(now: Instant, isBusy: Bool, members: Int, lateness: Nanoseconds) -> Instant? {
    guard !isArmed else { return nil }
    isArmed = true
    let gatherTime = isBusy ? Newcomers.busyGatherTime(members: members) : Newcomers.gatherTime
    let soon = now + gatherTime + min(lateness, Self.longestExtraTime)
    return lastBatch.map { max(soon, $0 + Self.batchInterval) } ?? soon
  }

  mutating func beginBatch(now: Instant) {
    isArmed = false
    lastBatch = now
  }

  /// How many of the waiting newcomers may be admitted at once.
  mutating func allowed(of waiting: Int, members: Int, at now: Instant) -> Int {
    allowance.setInterval(Self.interval(members: members))
    return min(waiting, Int(allowance.available(at: now)))
  }

  /// The time between two admissions by a busy member: one second for each 64 members, from one second to one minute.
  /// The admitting member sends the whole member list, so in a larger cluster it must admit fewer newcomers.
  private static func interval(members: Int) -> Nanoseconds { .seconds(UInt64(min(60, max(1, members / 64)))) }

  mutating func takeAllowance(at now: Instant) { _ = allowance.take(at: now) }
}
