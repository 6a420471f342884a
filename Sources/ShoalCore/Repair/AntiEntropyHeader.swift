/// The head of a datagram that repairs a difference between two member lists. It tells what the entries (records of
/// members) after it are.
///
/// | byte | means |
/// |---|---|
/// | 0 | entries that the receiver lacks, as far as they fit, and members that it wrongly holds living |
/// | 1 + set (32) | all entries of the sender in these buckets, which differ; the receiver answers with its own |
/// | 2 | the difference is too large for a datagram; the receiver opens a stream |
/// | 3 + set (32) + `MemberHashes` | as 1, but only hashes of the entries, which do not fit; some buckets may be missing |
/// | 4 + set (32) + `MemberHashes` | as 0, for these buckets, and hashes of the entries that the receiver should send |
///
/// A bucket is a group of members by NodeID, and a set names some buckets.
package enum AntiEntropyHeader: Equatable, Sendable {
  case rest
  case buckets(DigestBucketBitmap)
  case byStream
  case outlines(DigestBucketBitmap, MemberHashes)
  case wanted(DigestBucketBitmap, MemberHashes)

  package init(from reader: inout ByteReader) throws(WireError) {
    switch try reader.readUInt8() {
    case 0: self = .rest
    case 1: self = .buckets(try DigestBucketBitmap(from: &reader))
    case 2: self = .byStream
    case 3: self = .outlines(try DigestBucketBitmap(from: &reader), try MemberHashes(from: &reader))
    case 4: self = .wanted(try DigestBucketBitmap(from: &reader), try MemberHashes(from: &reader))
    default: throw .malformed
    }
  }

  package func write(to bytes: inout [UInt8]) {
    switch self {
    case .rest: bytes.write(UInt8(0))
    case .buckets(let set):
      bytes.write(UInt8(1))
      set.write(to: &bytes)
    case .byStream: bytes.write(UInt8(2))
    case .outlines(let set, let outlines):
      bytes.write(UInt8(3))
      set.write(to: &bytes)
      outlines.write(to: &bytes)
    case .wanted(let set, let outlines):
      bytes.write(UInt8(4))
      set.write(to: &bytes)
      outlines.write(to: &bytes)
    }
  }

  /// Whether a datagram with this head answers the digest with which a comparison of member lists begins.
  var isAnswer: Bool {
    switch self {
    case .buckets, .byStream, .outlines: true
    case .rest, .wanted: false
    }
  }
}
