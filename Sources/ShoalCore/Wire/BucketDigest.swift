/// A summary of a long member list, in groups of about six members. It follows the `CompactDigest` of a `digest` frame.
/// With the 256 buckets of that digest alone, a thousand differences would make members exchange their whole lists.
///
/// | bytes | field |
/// |---|---|
/// | 1 | the number of leading bits of a NodeID that name its group: 9 to 14 |
/// | 2 each | for each group, a hash of its members, with the salt of the `CompactDigest` |
package struct BucketDigest: Equatable, Sendable {
  private let bits: Int
  private let words: [UInt16]

  /// With 14 bits, the digest has 32 KiB. A longer one would not fit in a frame.
  fileprivate static let allowedBits = 9...14

  /// The number of bits for a list of this length; nil when the list is short enough for buckets.
  static func bits(forMembers count: Int) -> Int? {
    let bits = Int.bitWidth - (count / 8).leadingZeroBitCount
    return bits < allowedBits.lowerBound ? nil : min(bits, allowedBits.upperBound)
  }

  /// - Parameter forEachMember: calls its argument with the record of each living member.
  package init(bits: Int, salt: UInt32, _ forEachMember: ((MemberRecord) -> Void) -> Void) {
    var sums = [MemberListFingerprint](repeating: MemberListFingerprint(), count: 1 << bits)
    forEachMember {
      sums[DigestGroupBitmap.group(of: $0.id, bits: bits)].insert(MemberListFingerprint.contribution(of: $0))
    }
    self.bits = bits
    words = sums.map { UInt16(truncatingIfNeeded: StableHash.combine(UInt64(salt), $0.value)) }
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    bits = Int(try reader.readUInt8())
    guard Self.allowedBits.contains(bits) else { throw .malformed }
    var words: [UInt16] = []
    for _ in 0..<1 << bits { words.append(try reader.readUInt16()) }
    self.words = words
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(UInt8(bits))
    for word in words { bytes.write(word) }
  }

  /// Returns the groups in which another member list differs from the summarized one.
  package func differences(salt: UInt32, _ forEachMember: ((MemberRecord) -> Void) -> Void) -> DigestGroupBitmap {
    let other = BucketDigest(bits: bits, salt: salt, forEachMember)
    return DigestGroupBitmap(bits: bits) { words[$0] != other.words[$0] }
  }
}

/// Some groups of members, by the leading bits of their NodeIDs. It follows the `DigestBucketBitmap` of a `buckets` frame, in
/// answer to a `BucketDigest`: the number of bits (1), then a bit for each group, the first one the highest.
package struct DigestGroupBitmap: Equatable, Sendable {
  private let bits: Int
  private let marks: [UInt8]

  fileprivate init(bits: Int, contains: (Int) -> Bool) {
    self.bits = bits
    marks = (0..<(1 << bits) / 8).map { byte in (0..<8).reduce(0) { $0 << 1 | (contains(8 * byte + $1) ? 1 : 0) } }
  }

  init(_ buckets: DigestBucketBitmap) {
    self.init(bits: DigestBucketBitmap.bucketCount.trailingZeroBitCount, contains: buckets.contains)
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    bits = Int(try reader.readUInt8())
    guard BucketDigest.allowedBits.contains(bits) else { throw .malformed }
    var marks: [UInt8] = []
    marks.write(try reader.readSpan((1 << bits) / 8))
    self.marks = marks
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(UInt8(bits))
    bytes.append(contentsOf: marks)
  }

  package func contains(_ id: NodeID) -> Bool {
    let group = Self.group(of: id, bits: bits)
    return marks[group / 8] & 0x80 >> UInt8(group % 8) != 0
  }

  fileprivate static func group(of id: NodeID, bits: Int) -> Int { Int(id.high >> UInt64(64 - bits)) }
}
