/// Tells the cluster what is wrong with this member, and decides whether it stands aside. All impairments pass here.
///
/// ```
/// an impairment ─▶ in the record ─▶ callers avoid the member, unless too few others are healthy
///               ─▶ flag `draining` ─▶ the member does not coordinate, and earlier releases avoid it
/// ```
/// The flag is left out where it would do more harm than the impairment: when no better member could coordinate, and
/// when a shared dependency has failed. Every member may apply these rules at once. Replicas and votes follow the
/// impairments themselves, and move only to members that can take them.
struct OwnCondition {
  /// How long a disk must work before it no longer counts as impaired. A failure that has just ended often returns.
  static let diskProbation = Nanoseconds.seconds(10)
  /// Probe periods without a coordinator after which an election strategy is taken to need this member.
  private static let vacancyLimit = 5

  private(set) var impairments: Impairments
  /// When the disk, which works again, no longer counts as impaired.
  private var diskReturnsAt: Instant?
  /// Whether an election strategy has found no coordinator without this member. It holds while this member is impaired.
  private var isNeededByElection = false
  /// The version of the candidates for which `isCalledBack` was last true.
  private var answeredVersion: UInt64?
  private var hasBlankVote = false

  init(_ impairments: Impairments) { self.impairments = impairments }

  /// Since when the disk works again, while it still counts as impaired.
  var diskWorksSince: Instant? { diskReturnsAt.map { Instant(nanoseconds: $0.nanoseconds - Self.diskProbation) } }

  /// Returns true once when the last candidate has gone while this member is impaired, so that it decides again at once.
  mutating func takeCallBack(in context: borrowing EngineContext) -> Bool {
    guard !impairments.isEmpty, !context.members.table.coordination.hasCandidates else { return false }
    let version = context.members.table.coordination.version
    return exchange(&answeredVersion, with: version) != version
  }

  /// Notes whether this member's vote is blank. Returns whether that is news.
  mutating func noteBlankVote(_ isBlank: Bool) -> Bool { exchange(&hasBlankVote, with: isBlank) != isBlank }

  /// Notes that impairments have begun or ended. Returns whether that is news.
  @discardableResult
  mutating func set(_ changed: Impairments, isPresent: Bool, at now: Instant) -> Bool {
    if changed.contains(.disk) { diskReturnsAt = isPresent ? nil : now + Self.diskProbation }
    let next = isPresent ? impairments.union(changed) : impairments.subtracting(changed.subtracting(.disk))
    return exchange(&impairments, with: next) != next
  }

  /// Returns this member's record as it should be now; nil if it needs no change. O(members) while impaired.
  ///
  /// - Parameters:
  ///   - isDrained: whether an operator drains this member.
  ///   - vacantPeriods: the probe periods for which there has been no coordinator.
  mutating func record(isDrained: Bool, vacantPeriods: Int, in context: borrowing EngineContext) -> MemberRecord? {
    if let end = diskReturnsAt, context.now >= end {
      (impairments, diskReturnsAt) = (impairments.subtracting(.disk), nil)
    }
    let isElectionStuck = context.settings.election != nil && vacantPeriods >= Self.vacancyLimit
    isNeededByElection = Self.handicap(of: impairments) == .service && (isNeededByElection || isElectionStuck)
    let me = context.members.me
    var condition = me.condition
    condition.impairments = impairments
    condition.hasBlankVote = hasBlankVote
    condition.standsAside = !isDrained && !impairments.isEmpty && standsAside(in: context)
    let flags = isDrained || condition.standsAside ? me.flags.union(.draining) : me.flags.subtracting(.draining)
    guard condition != me.condition || flags != me.flags else { return nil }
    return me.with(incarnation: me.incarnation + 1, flags: flags).with(condition: condition)
  }

  private func standsAside(in context: borrowing EngineContext) -> Bool {
    let me = context.members.me
    let others = context.members.living.filter { $0 != context.members.myIndex }.map { context.members.record($0) }
    var own = me.condition
    own.impairments = impairments
    let isShared = impairments.isSubset(of: .shared(by: others + [me.with(condition: own)]))
    guard me.role == .member, !me.flags.contains(.notEligible) else {
      return !isShared || impairments.contains(.starting)
    }
    // Earlier releases would send all calls, and move all replicas, to the few members without the flag.
    guard !isNeededByElection, !isShared || !others.contains(where: \.predatesRoles) else { return false }
    let handicap = Self.handicap(of: impairments)
    return others.contains { Self.handicap(of: $0, beside: me) < handicap }
  }

  /// What makes a member a worse coordinator, the least first.
  private enum Handicap: Comparable {
    case none, service, otherSettings, network, disk, excluded
  }

  private static func handicap(of impairments: Impairments) -> Handicap {
    if impairments.contains(.disk) { return .disk }
    return impairments.isEmpty ? .none : impairments.isDisjoint(with: .ofMachine) ? .service : .network
  }

  private static func handicap(of other: MemberRecord, beside me: MemberRecord) -> Handicap {
    let standsBack = other.flags.contains(.notEligible)
    // A server that stands back becomes a candidate when there is no other one.
    let wouldReturn = other.hasQuorumSetting == true && other.profile?.isEligible == true
    guard other.role == .member, !other.isDrained, other.flags.isDisjoint(with: [.abdicated, .leaving]),
      !standsBack || wouldReturn
    else { return .excluded }
    let differs = standsBack || !other.hasSettings(of: me) || other.lacksPlacement && !me.lacksPlacement
    return max(handicap(of: other.condition.impairments), differs ? .otherSettings : .none)
  }
}
