/// A 64-bit hash of the living members, whatever their order. Equal views have equal fingerprints.
///
/// The fingerprint is the sum of one hash for each member, so that adding or removing a member costs one addition. Sums
/// wrap.
package struct MemberListFingerprint: Hashable, Sendable, BitwiseCopyable {
  package private(set) var value: UInt64 = 0

  package init() {}

  package mutating func insert(_ contribution: UInt64) { value &+= contribution }

  package mutating func remove(_ contribution: UInt64) { value &-= contribution }

  /// Returns the hash of a living member that is added to the fingerprint of a view. Suspects count as living.
  package static func contribution(of record: MemberRecord) -> UInt64 {
    StableHash.combine(StableHash.combine(StableHash.finalize(record.id.high), record.id.low), record.incarnation)
  }

  /// Returns the hash of a member that may coordinate. The coordination fingerprint, by which members compare their
  /// views of these candidates, is the sum of such hashes. Each covers all values that a policy can read.
  package static func coordinationContribution(of record: MemberRecord) -> UInt64 {
    let identity = StableHash.combine(StableHash.finalize(~record.id.high), record.id.low)
    let words = StableHash.combine(StableHash.combine(identity, record.seniority), record.nameHash)
    return record.rules == 0 ? words : StableHash.combine(words, record.rules)
  }
}
