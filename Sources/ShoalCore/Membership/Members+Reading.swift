extension Members {
  func find(_ id: NodeID) -> SlotIndex? { table.find(id) }
  func isOccupied(_ index: SlotIndex) -> Bool { table.isOccupied(index) }
  func id(_ index: SlotIndex) -> NodeID { table.id(index) }
  func record(_ index: SlotIndex) -> MemberRecord { table.record(index) }
  func endpoint(_ index: SlotIndex) -> Endpoint? { table.endpoint(index) }
  func region(_ index: SlotIndex) -> UInt32 { table.record(index).location.region }
  func status(_ index: SlotIndex) -> MemberStatus { table.status(index) }
  func incarnation(_ index: SlotIndex) -> UInt64 { table.incarnation(index) }
  func evidence(_ index: SlotIndex) -> Evidence? { table.evidence(index) }
  func member(_ index: SlotIndex) -> Member { table.member(index) }
  func writeUpdate(about index: SlotIndex, to bytes: inout [UInt8]) {
    table.writeUpdate(about: index, to: &bytes)
  }

  var living: [SlotIndex] { table.living }
  var livingCount: Int { table.livingCount }
  var fingerprint: UInt64 { table.fingerprint.value }

  /// Calls `body` with the record of each living member. O(members).
  func forEachLivingRecord(_ body: (MemberRecord) -> Void) {
    // In the order of the slots, the records lie in memory much as they are read.
    for position in 0..<table.slotCount {
      let index = SlotIndex(position)
      if isOccupied(index), status(index).isLiving { body(record(index)) }
    }
  }

  /// Whether a process is a living member.
  func isLiving(_ id: NodeID) -> Bool { find(id).map { status($0).isLiving } ?? false }

  /// Whether a living member has this address. O(members).
  func holdsLiving(_ endpoint: Endpoint) -> Bool { living.contains { self.endpoint($0) == endpoint } }

  /// A hash of everything that determines the coordinator: the candidates, and the settings of most of them.
  var coordinationFingerprint: UInt64 {
    StableHash.combine(table.coordination.fingerprint.value, table.coordination.ruling)
  }

  var highestEpoch: UInt64 { table.coordination.highestEpoch }

  /// The time since the view last changed, in tenths of a second, and 255 for longer times. The header of a datagram
  /// has this age in one byte.
  func age(at now: Instant) -> UInt8 {
    UInt8(truncatingIfNeeded: min(255, now.since(lastChange) / .milliseconds(100)))
  }

  /// Returns a random living member of a region, other than this one.
  func randomLiving(inRegion region: UInt32, _ random: inout PRNG) -> SlotIndex? {
    locations.draw(in: TreeScope(region: region), besides: myIndex, &random)
  }

  /// Returns a random living member other than this one. Calls may return the same member again.
  func randomLiving(_ random: inout PRNG) -> SlotIndex? {
    let others = livingCount - (myIndex.map { status($0).isLiving } == true ? 1 : 0)
    guard others > 0 else { return nil }
    let pick = table.living[random.below(livingCount)]
    guard pick == myIndex else { return pick }
    // The random draw has hit this member itself. Take the next member, so that a single draw is always enough.
    return table.living[(table.livingPosition(pick) + 1) % livingCount]
  }
}
