/// A summary of a member's view: a hash of the living members in each of 256 buckets (groups by NodeID). Two members
/// compare their digests, and then exchange only the buckets that differ.
package struct MemberListDigest: Equatable, Sendable {
  package static let bucketCount = DigestBucketBitmap.bucketCount

  private var sums: [MemberListFingerprint]

  package init() { sums = Array(repeating: MemberListFingerprint(), count: Self.bucketCount) }

  /// Returns the bucket of a member: the first eight bits of its NodeID. NodeIDs are random, so members spread evenly.
  package static func bucket(of id: NodeID) -> Int { Int(id.high >> 56) }

  /// Returns the range of NodeIDs that a bucket covers, as a part of the hash ring.
  static func range(of bucket: Int) -> RingRange {
    RingRange(from: UInt32(bucket) << 24, to: UInt32(bucket) << 24 &+ 1 << 24)
  }

  package mutating func insert(_ record: MemberRecord) {
    sums[Self.bucket(of: record.id)].insert(MemberListFingerprint.contribution(of: record))
  }

  mutating func remove(_ record: MemberRecord) {
    sums[Self.bucket(of: record.id)].remove(MemberListFingerprint.contribution(of: record))
  }

  /// Returns a 16-bit hash of the members in a bucket, for the short form of the digest that is sent to other members.
  private func word(_ bucket: Int, salt: UInt32) -> UInt16 {
    UInt16(truncatingIfNeeded: StableHash.combine(UInt64(salt), sums[bucket].value))
  }

  /// Writes the digest in the short form that is sent to other members.
  package func write(to bytes: inout [UInt8], salt: UInt32) {
    bytes.write(salt)
    for bucket in sums.indices { bytes.write(word(bucket, salt: salt)) }
  }

  /// Reads another member's digest, and returns the buckets that differ from this one.
  func differences(from reader: inout ByteReader) throws(WireError) -> DigestBucketBitmap {
    let salt = try reader.readUInt32()
    var set = DigestBucketBitmap()
    for bucket in sums.indices where try reader.readUInt16() != word(bucket, salt: salt) { set.insert(bucket) }
    return set
  }

  /// Returns the buckets in which another digest differs from this one.
  package func differences(from other: CompactDigest) -> DigestBucketBitmap {
    var set = DigestBucketBitmap()
    for bucket in sums.indices where other.words[bucket] != word(bucket, salt: other.salt) { set.insert(bucket) }
    return set
  }

  /// Returns the short form of the digest that is sent to other members. Each digest needs a new random `salt`, so that
  /// a difference that one digest misses is found with the next.
  package func compact(salt: UInt32) -> CompactDigest {
    CompactDigest(salt: salt, words: sums.indices.map { word($0, salt: salt) })
  }
}
