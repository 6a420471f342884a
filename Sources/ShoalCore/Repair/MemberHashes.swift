/// Members in four bytes each: salted hashes of their NodeIDs and incarnations. Two members compare them to find out
/// which members one of them lacks.
///
/// | bytes | means |
/// |---|---|
/// | 4 | the salt |
/// | varint | how many |
/// | 4 each | the hashes |
///
/// Two members with equal hashes are taken for one, until the next comparison with another salt.
package struct MemberHashes: Equatable, Sendable {
  package let salt: UInt32
  /// The hashes of the members, in ascending order.
  package private(set) var hashes: [UInt32]

  package init(salt: UInt32, of members: [UInt32]) {
    self.salt = salt
    hashes = members.sorted()
  }

  private init(salt: UInt32, sorted hashes: [UInt32]) {
    self.salt = salt
    self.hashes = hashes
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    salt = try reader.readUInt32()
    let count = try reader.readVarint()
    guard count <= UInt64(reader.remaining / Self.bytesPerMember) else { throw .truncated }
    var hashes: [UInt32] = []
    hashes.reserveCapacity(Int(count))
    for _ in 0..<count { hashes.append(try reader.readUInt32()) }
    self.hashes = hashes.sorted()
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(salt)
    bytes.writeVarint(UInt64(hashes.count))
    for hash in hashes { bytes.write(hash) }
  }

  /// Returns the hash that stands for a member. It depends on the salt, which each comparison chooses anew.
  package static func hash(of record: MemberRecord, salt: UInt32) -> UInt32 {
    UInt32(truncatingIfNeeded: StableHash.combine(UInt64(salt), MemberListFingerprint.contribution(of: record)))
  }

  package func contains(_ record: MemberRecord) -> Bool { contains(Self.hash(of: record, salt: salt)) }

  private func contains(_ hash: UInt32) -> Bool {
    var low = 0
    var high = hashes.count
    while low < high {
      let middle = (low + high) / 2
      if hashes[middle] < hash { low = middle + 1 } else { high = middle }
    }
    return low < hashes.count && hashes[low] == hash
  }

  /// Returns the hashes that another collection does not contain. Both must have the same salt.
  package func subtracting(_ other: MemberHashes) -> MemberHashes {
    MemberHashes(salt: salt, sorted: hashes.filter { !other.contains($0) })
  }

  /// Returns the first `count` hashes. Because of the salt, these stand for a random choice of members.
  func prefix(_ count: Int) -> MemberHashes { MemberHashes(salt: salt, sorted: Array(hashes.prefix(count))) }

  /// The largest number of member records that are requested at once: as many of the usual size fit in a datagram.
  static let wantedLimit = 20
  /// While many members join, a datagram with hashes is enough if it covers at least 1/16 of the buckets (groups of
  /// members) that differ. Otherwise the member lists are exchanged over a stream.
  static let smallestShare = 16
  static let bytesPerMember = 4
  /// The bytes before the hashes: the salt, and their number in its longest encoding.
  static let headBytes = 4 + 3
}
