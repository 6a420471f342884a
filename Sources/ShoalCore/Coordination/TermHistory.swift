/// The term that a member follows, and the terms that it has followed.
struct TermHistory {
  /// How long members follow a coordinator that has stood down while there is no successor. They therefore see one
  /// change of the coordinator instead of two.
  private static let handoverTime = Nanoseconds.seconds(2)

  private(set) var current: Reign?
  /// The highest epoch under which this member has followed a coordinator. It follows no older epoch.
  private(set) var highestEpoch: UInt64
  private(set) var history: RecentCoordinatorHistory
  /// The number of probe periods in a row without a coordinator, although there was a member that should coordinate.
  private(set) var vacantPeriods = 0
  /// Whether the last coordinator has stood down, and no successor came in time.
  private(set) var isHandoverOver = false
  /// Until when this member still follows a coordinator that has stood down; nil in all other cases.
  private var handoverDue: Instant?
  /// The last term, if this member may follow it again under its old epoch. It may do so after a restart. It may also
  /// do so with a quorum, because no other coordinator can have that epoch.
  private var resumable: Reign?

  init(memory: DurableVoteState?, wallMilliseconds: UInt64) {
    (resumable, highestEpoch) = (memory?.history.last?.reign, memory?.followedEpoch ?? 0)
    history = RecentCoordinatorHistory(memory?.history ?? [])
    history.end(for: .other, wallMilliseconds: wallMilliseconds)
  }

  /// Whether a claim to coordinate counts: it is that of the present term, or its epoch is higher than all so far.
  func accepts(epoch: UInt64, of claimant: NodeID) -> Bool {
    let known = current ?? resumable
    return known?.coordinator == claimant && known?.epoch == epoch || epoch > highestEpoch
  }

  /// - Parameter reason: why the present term ends; nil if there is none.
  mutating func follow(_ next: Reign?, ending reason: ReignReason?, in context: borrowing EngineContext) {
    if let reason { history.end(for: reason, wallMilliseconds: context.time.wallMilliseconds) }
    current = next
    guard let next else { return }
    history.begin(next, wallMilliseconds: context.time.wallMilliseconds)
    resumable = context.hasUniqueEpochs ? next : nil
    highestEpoch = max(highestEpoch, next.epoch)
  }

  mutating func stop() { current = nil }

  mutating func countPeriod(isVacant: Bool) { vacantPeriods = isVacant ? vacantPeriods + 1 : 0 }

  /// Keeps following a coordinator that has stood down. Returns the end of the wait, unless the wait has begun before.
  mutating func beginHandover(at now: Instant) -> Instant? {
    guard handoverDue == nil else { return nil }
    handoverDue = now + Self.handoverTime
    return handoverDue
  }

  /// Ends the wait for a successor if its time is over. Otherwise returns its end.
  mutating func advanceHandover(to now: Instant) -> Instant? {
    if let due = handoverDue, due <= now { (handoverDue, isHandoverOver) = (nil, true) }
    return handoverDue
  }

  mutating func cancelHandover() { (handoverDue, isHandoverOver) = (nil, false) }
}
