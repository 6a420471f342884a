/// The votes of a quorum, and the hashes of the names of the members that have them.
///
/// The first list holds the configured voters, or the names that were admitted first. After that, the coordinator
/// changes the list step by step towards its own configuration. It changes one vote or one name at a time, and only
/// when a majority holds the previous list. So any two majorities, of one list or of two consecutive lists, have a voter
/// in common (the single-server change of Raft, Ongaro 2014 §4.1). Voters can therefore be changed by restarting one
/// agent after the other.
package struct VoterSet: Hashable, Sendable {
  /// The most votes that a quorum may have.
  package static let sizeLimit = 31
  /// The limit for `change`. A received list of voters with this many changes or more is malformed.
  package static let changeLimit: UInt32 = 1 << 31

  /// How many changes of the list of voters have led to this list.
  package let change: UInt32
  /// The epoch of the coordinator that made this list of voters; 0 for a first list.
  package let epoch: UInt64
  /// The number of votes, free ones included; at most `sizeLimit`.
  package let size: Int
  /// The hashes of the names of the members that may vote for a coordinator: sorted, without duplicates, at most
  /// `size`.
  package let names: [UInt64]
  /// The cluster's UID. The coordinator adds it by a change of the list, so that it is decided once a majority has it.
  /// Releases before 0.5 drop it.
  package let cluster: ClusterUID?

  /// Lists with fewer changes are older than their cluster's UID, because adding the UID takes two changes.
  static let changesForUID: UInt32 = 2

  /// - Parameter size: the number of votes (seats). By default, there are as many as names.
  package init(change: UInt32 = 0, epoch: UInt64 = 0, size: Int? = nil, names: [UInt64], cluster: ClusterUID? = nil) {
    self.cluster = cluster
    self.change = change
    self.epoch = epoch
    self.size = size ?? names.count
    self.names = names.sorted()
  }

  /// More than half of all votes, whether or not they are taken.
  package var majority: Int { size / 2 + 1 }

  static func hashes(of names: Set<String>) -> [UInt64] { names.map { StableHash.hash(of: $0) }.sorted() }

  func contains(_ name: UInt64) -> Bool { names.contains(name) }

  /// Whether this list of voters replaces the list that a member has, `other`.
  ///
  /// - Parameter isHeld: whether a majority of the voters has this list.
  package func replaces(_ other: VoterSet, isHeld: Bool) -> Bool {
    if names == other.names, size == other.size { return change >= other.change }
    if change != other.change { return change > other.change }
    // Two different lists with equally many changes compete. If two coordinators made them, only the change under the
    // later epoch could succeed. If both are first lists, the list that a majority has wins. Two first lists come from
    // two founders.
    return isHeld || change > 0 && epoch > other.epoch
  }

  // MARK: Encoding of a list of voters
  // Fields, with their lengths in bytes: change (4), epoch (8), size (1), number of names (1), names (8 each), and the
  // cluster's UID (8) if there is one.

  init(from reader: inout ByteReader) throws(WireError) {
    change = try reader.readUInt32()
    guard change < Self.changeLimit else { throw .malformed }
    epoch = try reader.readUInt64()
    size = Int(try reader.readUInt8())
    let count = Int(try reader.readUInt8())
    guard size <= Self.sizeLimit, count <= size else { throw .malformed }
    var names: [UInt64] = []
    names.reserveCapacity(count)
    for _ in 0..<count {
      let name = try reader.readUInt64()
      if let last = names.last, name <= last { throw .malformed }
      names.append(name)
    }
    self.names = names
    cluster = reader.remaining >= 8 ? ClusterUID(try reader.readUInt64()) : nil
  }

  func write(to bytes: inout [UInt8]) {
    bytes.write(change)
    bytes.write(epoch)
    bytes.write(UInt8(clamping: size))
    bytes.write(UInt8(clamping: names.count))
    for name in names { bytes.write(name) }
    if let cluster { bytes.write(cluster.raw) }
  }
}
