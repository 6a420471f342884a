/// The availability zones of the voters, which members state in their tag `zone`. Voters are spread over zones, so that
/// the failure of one zone does not take away the majority.
struct SeatZones {
  private let seats: SeatList
  /// The living voters and their zones. The zone is empty for a voter without the tag `zone`.
  private var holders: [(name: UInt64, zone: String, isRetiring: Bool)] = []
  /// Whether any voter has announced that it leaves.
  private(set) var isAnyLeaving = false

  init(_ seats: SeatList, in context: borrowing Context) {
    self.seats = seats
    for name in seats.names {
      let index =
        name == context.members.me.nameHash ? context.members.myIndex : context.members.table.livingHolder(ofName: name)
      if let record = index.map({ context.members.record($0) }) {
        holders.append((name, record.zone, record.isRetiring))
        if record.flags.contains(.leaving) { isAnyLeaving = true }
      }
    }
  }

  /// Whether any voter has the tag `zone`.
  private var areTold: Bool { holders.contains { !$0.zone.isEmpty } }
  /// Whether two or more voters are in one zone, so that spreading them may be possible. False when no voter states its
  /// zone.
  var areShared: Bool { areTold && Set(holders.map(\.zone)).count < holders.count }

  private func count(in zone: String) -> Int { holders.count { $0.zone == zone } }

  /// Returns the member that becomes the next voter: the most senior one in the zone with the fewest voters. Members
  /// that drain or leave come last. O(members).
  func next(in context: borrowing Context) -> (name: UInt64, zone: String, isRetiring: Bool, isLeaving: Bool)? {
    let areTold = areTold
    var best: (count: Int, record: Record, zone: String)?
    for index in context.members.living {
      let record = context.members.record(index)
      guard record.role == .member, !seats.contains(record.nameHash) else { continue }
      let zone = areTold ? record.zone : ""
      let count = record.isRetiring ? Int.max : count(in: zone)
      if let best, (best.count, best.record.seniority, best.record.id) < (count, record.seniority, record.id) {
        continue
      }
      best = (count, record, zone)
    }
    return best.map { ($0.record.nameHash, $0.zone, $0.record.isRetiring, $0.record.flags.contains(.leaving)) }
  }

  /// Returns the voter to replace next because some voter drains or leaves; nil when none does. While a majority would
  /// not be left without that voter, a missing one is replaced first.
  var retiring: UInt64? {
    guard let name = holders.first(where: \.isRetiring)?.name else { return nil }
    return holders.count > seats.majority ? name : seats.names.first { name in !holders.contains { $0.name == name } }
  }

  /// Returns the voter that should give its vote to a member in `zone`, because its own zone has too many voters. Nil
  /// if that would not spread them better.
  func surplus(for zone: String, in context: borrowing Context) -> UInt64? {
    let others = holders.filter { $0.name != context.members.me.nameHash && count(in: $0.zone) > count(in: zone) + 1 }
    return others.max { (count(in: $0.zone), $0.name) < (count(in: $1.zone), $1.name) }?.name
  }
}

extension Record {
  /// The member's availability zone, from its tag `zone`; empty without that tag.
  var zone: String { tags["zone"] ?? "" }

  /// Whether the member drains, or has announced that it leaves.
  var isRetiring: Bool { !flags.isDisjoint(with: [.draining, .leaving]) }
}
