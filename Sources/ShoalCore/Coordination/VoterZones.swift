/// Chooses the members that should vote. Voters must be fit for the job, and are spread over regions first, and then
/// over zones, so that the failure of one of them does not take away the majority.
struct VoterZones {
  /// A member that has a vote, or could get one.
  struct Candidate {
    let name: UInt64
    let zone: MemberLocation
    /// 0 for a member with placement and a region. Without placement, a voter keeps no partition maps, which is worse
    /// than an unknown region.
    let handicap: Int
    let isRetiring: Bool
    let isLeaving: Bool
    /// Whether the member has been alive, and not suspected, for `stableTime`.
    let isStable: Bool

    fileprivate init(_ index: SlotIndex, in context: borrowing EngineContext) {
      let record = context.members.record(index)
      (name, zone) = (record.nameHash, record.location)
      handicap = (record.lacksPlacement ? 2 : 0) + (zone.region == 0 ? 1 : 0)
      (isRetiring, isLeaving) = (record.isRetiring, record.flags.contains(.leaving))
      isStable = VoterZones.isStable(index, in: context)
    }
  }

  /// How long a member must have been alive before it replaces a dead voter, in milliseconds.
  private static let stableTime: UInt64 = 10_000

  private let seats: VoterSet
  /// The living voters.
  private var holders: [Candidate] = []

  init(_ seats: VoterSet, in context: borrowing EngineContext) {
    self.seats = seats
    for name in seats.names {
      let index =
        name == context.members.me.nameHash ? context.members.myIndex : context.members.table.livingHolder(ofName: name)
      if let index { holders.append(Candidate(index, in: context)) }
    }
  }

  /// Whether any voter has announced that it leaves.
  var isAnyLeaving: Bool { holders.contains(where: \.isLeaving) }

  /// Whether a member without a vote is not stable yet, so that time alone can change the choice. O(members).
  func awaitsStableMember(in context: borrowing EngineContext) -> Bool {
    context.members.living.contains {
      !Self.isStable($0, in: context) && !seats.contains(context.members.record($0).nameHash)
    }
  }

  private static func isStable(_ index: SlotIndex, in context: borrowing EngineContext) -> Bool {
    // After the clock was set back, the difference wraps around, and the member counts as stable.
    context.members.status(index) == .alive
      && context.time.wallMilliseconds &- context.members.table.statusSince(index) >= stableTime
  }

  /// The numbers of voters in the region of a zone, and in the zone itself.
  private func crowd(at zone: MemberLocation, besides name: UInt64? = nil) -> (region: Int, zone: Int) {
    let others = holders.lazy.filter { $0.name != name }
    return (others.count { $0.zone.region == zone.region }, others.count { $0.zone == zone })
  }

  /// Returns the member that becomes the next voter: the fittest one, then a stable one, then the most senior one in
  /// the region and the zone with the fewest voters. Members that drain or leave come last. O(members).
  func next(in context: borrowing EngineContext) -> Candidate? {
    var best: (rank: (Int, Int, Int, Int, UInt64, NodeID), candidate: Candidate)?
    for index in context.members.living {
      let record = context.members.record(index)
      guard record.role == .member, !seats.contains(record.nameHash) else { continue }
      let candidate = Candidate(index, in: context)
      let (region, zone) = crowd(at: candidate.zone)
      let rank = (
        candidate.isRetiring ? .max : candidate.handicap, candidate.isStable ? 0 : 1, region, zone, record.seniority,
        record.id
      )
      if best.map({ rank < $0.rank }) ?? true { best = (rank, candidate) }
    }
    return best?.candidate
  }

  /// Returns the voter to replace next because some voter drains or leaves; nil when none does. While a majority would
  /// not be left without that voter, a missing one is replaced first.
  var retiring: UInt64? {
    guard let name = holders.first(where: \.isRetiring)?.name else { return nil }
    return holders.count > seats.majority ? name : seats.names.first { name in !holders.contains { $0.name == name } }
  }

  /// Returns the voter that should give its vote to a candidate, because it is less fit, or because its own region or
  /// zone has too many voters. Nil if the change would be no improvement, or would leave no living majority.
  func surplus(for candidate: Candidate, in context: borrowing EngineContext) -> UInt64? {
    guard holders.count > seats.majority else { return nil }
    let others = holders.filter { holder in
      guard holder.handicap == candidate.handicap else { return holder.handicap > candidate.handicap }
      // `next` prefers a stable member to a better zone, and would give a stable voter its vote back at once.
      return holder.name != context.members.me.nameHash && (candidate.isStable || !holder.isStable)
        && crowd(at: holder.zone, besides: holder.name) > crowd(at: candidate.zone, besides: holder.name)
    }
    return others.max { left, right in
      let (one, other) = (crowd(at: left.zone), crowd(at: right.zone))
      return (left.handicap, one.region, one.zone, left.name) < (right.handicap, other.region, other.zone, right.name)
    }?.name
  }
}

extension MemberRecord {
  /// Whether the member drains, or has announced that it leaves.
  var isRetiring: Bool { !flags.isDisjoint(with: [.draining, .leaving]) }
}
