/// The names of dead members whose tombstones were dropped early, because more members died than `tombstoneLimit`. With
/// them, a failure of any size is counted correctly. A name takes eight bytes.
struct DroppedTombstones {
  /// Hashes of the names. For look-ups only, never iterated.
  private var names: Set<UInt64> = []
  /// When the last of the tombstones would have expired.
  private var expiry = Instant.zero

  var count: Int { names.count }

  /// Adds a name, unless there are `limit` names already.
  mutating func insert(_ record: MemberRecord, until end: Instant, limit: Int) {
    if names.count < limit { names.insert(record.nameHash) }
    expiry = max(expiry, end)
  }

  /// Removes the name of a process that has joined.
  mutating func remove(_ record: MemberRecord) { if !names.isEmpty { names.remove(record.nameHash) } }

  mutating func expire(at now: Instant) { if now >= expiry { names = [] } }
}
