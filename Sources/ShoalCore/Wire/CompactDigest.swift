/// A summary of a member's view in the form that is sent, in 516 bytes: a salt (random number), and a 16-bit hash for
/// each of 256 buckets of members.
///
/// A bucket that differs is missed with a chance of 1 in 65,536, which happens often in a large cluster. Each digest
/// has a new salt, so that the next comparison finds the difference.
package struct CompactDigest: Equatable, Sendable {
  package let salt: UInt32
  package let words: [UInt16]

  init(salt: UInt32, words: [UInt16]) {
    self.salt = salt
    self.words = words
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    salt = try reader.readUInt32()
    var words: [UInt16] = []
    words.reserveCapacity(DigestBucketBitmap.bucketCount)
    for _ in 0..<DigestBucketBitmap.bucketCount { words.append(try reader.readUInt16()) }
    self.words = words
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(salt)
    for word in words { bytes.write(word) }
  }
}

/// Some of the 256 buckets (groups by NodeID) into which members are divided. Each bucket has one of 256 bits, the
/// first one the highest.
package struct DigestBucketBitmap: Equatable, Sendable, BitwiseCopyable {
  package static let bucketCount = 256
  package static let byteCount = bucketCount / 8

  private var first: UInt64 = 0
  private var second: UInt64 = 0
  private var third: UInt64 = 0
  private var fourth: UInt64 = 0

  package init() {}

  package init(from reader: inout ByteReader) throws(WireError) {
    first = try reader.readUInt64()
    second = try reader.readUInt64()
    third = try reader.readUInt64()
    fourth = try reader.readUInt64()
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(first)
    bytes.write(second)
    bytes.write(third)
    bytes.write(fourth)
  }

  package var isEmpty: Bool { first | second | third | fourth == 0 }
  package var count: Int {
    first.nonzeroBitCount + second.nonzeroBitCount + third.nonzeroBitCount + fourth.nonzeroBitCount
  }

  package func contains(_ bucket: Int) -> Bool {
    let word =
      switch bucket >> 6 {
      case 0: first
      case 1: second
      case 2: third
      default: fourth
      }
    return word & Self.bit(bucket) != 0
  }

  package mutating func insert(_ bucket: Int) {
    switch bucket >> 6 {
    case 0: first |= Self.bit(bucket)
    case 1: second |= Self.bit(bucket)
    case 2: third |= Self.bit(bucket)
    default: fourth |= Self.bit(bucket)
    }
  }

  private static func bit(_ bucket: Int) -> UInt64 { 1 << UInt64(63 - bucket & 63) }
}
