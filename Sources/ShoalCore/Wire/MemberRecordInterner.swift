/// A cache of records for simulations, in which many members run in one process. Each record is decoded once, and then
/// shared.
///
/// Without the cache, a simulated cluster of N members would hold N copies of each of N records. A real member does not
/// need it.
///
/// The cache has two generations. New and used records are in the younger one. When that is full, it replaces the older
/// one, whose records are dropped. A dropped record is decoded again when it is needed.
package final class MemberRecordInterner {
  /// The capacity of each of the two generations, in records. When the younger one is full, it replaces the older one.
  package static let generationLimit = 131_072

  // Records of the younger generation; `old` has those of the older one. Never iterated, because a dictionary's order
  // differs from run to run.
  private var young: [MembershipUpdate.Claim: MemberRecord] = [:]
  private var old: [MembershipUpdate.Claim: MemberRecord] = [:]
  private let limit: Int

  /// - Parameter limit: how many records each of the cache's two generations may have. Default `generationLimit`, at
  ///   least 1.
  package init(limit: Int = MemberRecordInterner.generationLimit) {
    self.limit = max(1, limit)
  }

  package var count: Int { young.count + old.count }

  /// Returns the record for these bytes: the shared one if it is known, otherwise a new one, which is shared from then
  /// on.
  ///
  /// When two different bodies have the same NodeID and incarnation, the first one stays shared. The other one is
  /// decoded each time, so that holders of the first one still see the difference.
  package func record(_ claim: MembershipUpdate.Claim, body: RawSpan) throws(WireError) -> MemberRecord {
    if let known = young[claim] ?? old[claim] {
      guard known.isEncoded(as: body) else {
        return try MemberRecord(id: claim.id, incarnation: claim.incarnation, body: body)
      }
      if young[claim] == nil { keep(known, for: claim) }
      return known
    }
    let record = try MemberRecord(id: claim.id, incarnation: claim.incarnation, body: body)
    keep(record, for: claim)
    return record
  }

  private func keep(_ record: MemberRecord, for claim: MembershipUpdate.Claim) {
    if young.count >= limit {
      old = young
      young = [:]
    }
    young[claim] = record
  }
}
