/// The living members by region and zone. Empty until a member has one of these tags, so that other clusters pay
/// nothing for it.
struct LocationIndex {
  struct Zone {
    let location: MemberLocation
    var ring = MemberRing()
  }

  struct Region {
    let id: UInt32
    var count = 0
  }

  /// The zones that have living members, sorted by `MemberLocation.key`.
  private(set) var zones: [Zone] = []
  /// The regions that have living members, sorted by their hashes.
  private(set) var regions: [Region] = []

  var byteCount: Int { zones.reduce(0) { $0 + $1.ring.byteCount } }

  // MARK: Following the member table

  /// Adds a member that has become living.
  mutating func insert(_ index: SlotIndex, in table: borrowing MemberTable) {
    if !zones.isEmpty {
      add(index, as: table.record(index))
    } else if table.record(index).location != MemberLocation() {
      for living in table.living { add(living, as: table.record(living)) }
    }
  }

  /// Removes a member from the location that `record` names.
  mutating func remove(_ index: SlotIndex, as record: MemberRecord, in table: borrowing MemberTable) {
    guard !zones.isEmpty else { return }
    let location = record.location
    let zone = place(of: location.key)
    guard zone < zones.count, zones[zone].location == location else { return }
    zones[zone].ring.remove(index, in: table)
    if zones[zone].ring.count == 0 { zones.remove(at: zone) }
    let region = place(ofRegion: location.region)
    regions[region].count -= 1
    if regions[region].count == 0 { regions.remove(at: region) }
  }

  /// Follows a living member whose record `older` was just replaced in the table.
  mutating func update(_ index: SlotIndex, from older: MemberRecord, in table: borrowing MemberTable) {
    guard table.record(index).location != older.location else { return }
    remove(index, as: older, in: table)
    insert(index, in: table)
  }

  private mutating func add(_ index: SlotIndex, as record: MemberRecord) {
    let location = record.location
    let zone = place(of: location.key)
    if zone == zones.count || zones[zone].location != location { zones.insert(Zone(location: location), at: zone) }
    zones[zone].ring.insert(index)
    let region = place(ofRegion: location.region)
    if region == regions.count || regions[region].id != location.region {
      regions.insert(Region(id: location.region), at: region)
    }
    regions[region].count += 1
  }

  /// Merges new members into the hash ring of a zone. This is needed before that ring is read in order.
  mutating func settle(zone: Int, in table: borrowing MemberTable) { zones[zone].ring.settle(in: table) }

  // MARK: Finding members

  /// The places in `zones` of the zones in a scope.
  func places(in scope: TreeScope) -> Range<Int> {
    let start = place(of: scope.first)
    return start..<max(start, scope.last == .max ? zones.count : place(of: scope.last + 1))
  }

  func count(inRegion id: UInt32) -> Int {
    let place = place(ofRegion: id)
    return place < regions.count && regions[place].id == id ? regions[place].count : 0
  }

  func count(in places: Range<Int>) -> Int { places.reduce(0) { $0 + zones[$1].ring.count } }

  /// The member at an offset into the members of some zones, in an arbitrary but reproducible order.
  func member(_ offset: Int, in places: Range<Int>) -> SlotIndex? {
    var rest = offset
    for place in places {
      if rest < zones[place].ring.count { return zones[place].ring.anyMember(rest) }
      rest -= zones[place].ring.count
    }
    return nil
  }

  /// Draws a member of a scope other than `excluded`; nil when there is none.
  func draw(in scope: TreeScope, besides excluded: SlotIndex?, _ random: inout PRNG)
    -> SlotIndex?
  {
    let places = places(in: scope)
    let count = count(in: places)
    guard count > 0 else { return nil }
    let offset = random.below(count)
    let pick = member(offset, in: places)
    return pick != excluded ? pick : count > 1 ? member((offset + 1) % count, in: places) : nil
  }

  /// Calls `body` with each living member of a region.
  func forEachMember(ofRegion id: UInt32, _ body: (SlotIndex) -> Void) {
    for place in places(in: TreeScope(region: id)) {
      for offset in 0..<zones[place].ring.count { body(zones[place].ring.anyMember(offset)) }
    }
  }

  /// Returns one of the regions other than `home`: 0 is the next one in `regions`, and after the last comes the first.
  func region(_ number: Int, besides home: UInt32) -> UInt32 {
    regions[(place(ofRegion: home) + 1 + number) % regions.count].id
  }

  /// Whether a region has too few members to probe every other region in each probe period.
  func isSmall(_ id: UInt32) -> Bool { count(inRegion: id) < regions.count - 1 }

  private func place(of key: UInt64) -> Int { Self.firstPlace(below: zones.count) { zones[$0].location.key >= key } }

  private func place(ofRegion id: UInt32) -> Int { Self.firstPlace(below: regions.count) { regions[$0].id >= id } }

  /// A binary search for the first place that satisfies `isReached`; `end` when none does.
  private static func firstPlace(below end: Int, where isReached: (Int) -> Bool) -> Int {
    var low = 0
    var high = end
    while low < high {
      let middle = (low + high) / 2
      if isReached(middle) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
