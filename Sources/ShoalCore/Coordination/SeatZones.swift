/// The regions and zones of the voters, which members state in their tags. Voters are spread over regions first, and
/// then over zones, so that the failure of one of them does not take away the majority.
struct SeatZones {
  private let seats: SeatList
  /// The living voters and their zones.
  private var holders: [(name: UInt64, zone: Location, isRetiring: Bool)] = []
  /// Whether any voter has announced that it leaves.
  private(set) var isAnyLeaving = false

  init(_ seats: SeatList, in context: borrowing Context) {
    self.seats = seats
    for name in seats.names {
      let index =
        name == context.members.me.nameHash ? context.members.myIndex : context.members.table.livingHolder(ofName: name)
      if let record = index.map({ context.members.record($0) }) {
        holders.append((name, record.location, record.isRetiring))
        if record.flags.contains(.leaving) { isAnyLeaving = true }
      }
    }
  }

  /// Whether any voter has the tag `region` or `zone`.
  private var areTold: Bool { holders.contains { $0.zone != Location() } }
  /// Whether two or more voters are in one region, so that spreading them may be possible. False when no voter states
  /// where it is.
  var areShared: Bool { areTold && Set(holders.map(\.zone.region)).count < holders.count }

  /// The numbers of voters in the region of a zone, and in the zone itself.
  private func crowd(at zone: Location, besides name: UInt64? = nil) -> (region: Int, zone: Int) {
    let others = holders.lazy.filter { $0.name != name }
    return (others.count { $0.zone.region == zone.region }, others.count { $0.zone == zone })
  }

  /// Returns the member that becomes the next voter: the most senior one in the region, and then the zone, with the
  /// fewest voters. Members that drain or leave come last. O(members).
  func next(in context: borrowing Context) -> (name: UInt64, zone: Location, isRetiring: Bool, isLeaving: Bool)? {
    let areTold = areTold
    var best: (count: (region: Int, zone: Int), record: Record, zone: Location)?
    for index in context.members.living {
      let record = context.members.record(index)
      guard record.role == .member, !seats.contains(record.nameHash) else { continue }
      let zone = areTold ? record.location : Location()
      let count = record.isRetiring ? (region: Int.max, zone: 0) : crowd(at: zone)
      if let best,
        (best.count.region, best.count.zone, best.record.seniority, best.record.id) < (
          count.region, count.zone, record.seniority, record.id
        )
      {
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

  /// Returns the voter that should give its vote to a member in `zone`, because its own region or zone has too many
  /// voters. Nil if that would not spread them better.
  func surplus(for zone: Location, in context: borrowing Context) -> UInt64? {
    let others = holders.filter {
      $0.name != context.members.me.nameHash && crowd(at: $0.zone, besides: $0.name) > crowd(at: zone, besides: $0.name)
    }
    return others.max { left, right in
      let (one, other) = (crowd(at: left.zone), crowd(at: right.zone))
      return (one.region, one.zone, left.name) < (other.region, other.zone, right.name)
    }?.name
  }
}

extension Record {
  /// Whether the member drains, or has announced that it leaves.
  var isRetiring: Bool { !flags.isDisjoint(with: [.draining, .leaving]) }
}
