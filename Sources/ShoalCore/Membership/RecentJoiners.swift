/// Members that joined a moment ago. They have not received the member table yet, so they know few others, and cannot
/// pass updates on.
///
/// A member that joined long ago is not a newcomer, even if this member has only just heard of it.
struct RecentJoiners {
  /// The time for which a member counts as a newcomer.
  static let time = Nanoseconds.milliseconds(80)
  /// The most newcomers that are tracked here. Further ones are treated as members that know all others. They may miss
  /// updates then, which the comparison of member tables brings them later.
  static let limit = 4_096

  /// How long after a newcomer further ones are expected. The time that their updates take to arrive is added.
  static let arrivalTime = Nanoseconds.milliseconds(250)
  /// The shortest wait before the other members are told of newcomers. Newcomers that join within this time share one
  /// announcement.
  static let gatherTime = Nanoseconds.milliseconds(10)
  /// While many processes join, newcomers wait for their announcement: for this time, once for each member of the
  /// cluster. An announcement goes to all members, so in larger clusters more newcomers share one.
  private static let gatherTimePerMember = Nanoseconds.milliseconds(1) / 4
  private static let longestGatherTime = Nanoseconds.seconds(1)

  /// Returns how long newcomers wait for their announcement while many processes join.
  static func busyGatherTime(members: Int) -> Nanoseconds {
    min(longestGatherTime, max(gatherTime, UInt64(members) * gatherTimePerMember))
  }

  /// The number of newcomers in quick succession that counts as a mass join.
  static let burst = 8

  private var latest = Instant.zero
  // For look-ups only, never iterated: the order of a dictionary differs from run to run.
  private var since: [SlotIndex: Instant] = [:]
  private var order = Fifo<SlotIndex>()
  /// How many newcomers have come in quick succession, each while more were still expected.
  private(set) var inRow = 0

  mutating func note(_ index: SlotIndex, at now: Instant, delay: Nanoseconds) {
    inRow = areArriving(at: now, delay: delay) ? inRow + 1 : 1
    latest = now
    expire(at: now)
    guard since.count < Self.limit else { return }
    since[index] = now
    order.append(index)
  }

  func contains(_ index: SlotIndex, at now: Instant) -> Bool {
    guard !since.isEmpty, let noted = since[index] else { return false }
    return now.since(noted) < Self.time
  }

  /// Whether members were admitted a moment ago, so that views still change.
  ///
  /// - Parameter delay: how long the update of a newcomer may take to arrive.
  func areArriving(at now: Instant, delay: Nanoseconds) -> Bool {
    latest != .zero && now < expectedUntil(delay: delay)
  }

  /// Returns the time until which more newcomers are expected.
  func expectedUntil(delay: Nanoseconds) -> Instant { latest + Self.arrivalTime + delay }

  /// Removes members that no longer count as newcomers. Each probe period calls this too, so that the memory of a mass
  /// join is freed afterwards.
  mutating func expire(at now: Instant) {
    while let oldest = order.first, !contains(oldest, at: now) {
      since[oldest] = nil
      _ = order.popFirst()
    }
    if since.isEmpty, since.capacity > Self.keptCapacity { since = [:] }
  }

  private static let keptCapacity = 64
}
