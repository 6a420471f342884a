package import ShoalCore

/// The wire format of a partition map. Numbers are varints.
///
/// | field | |
/// |---|---|
/// | epoch, coordinator, revision, copies | |
/// | number of members, then 16 bytes and a name each | every member that the partitions name |
/// | number of partitions, then for each | lists of copies, moves and absent members, each after its length |
/// | 1 | this byte and what follows are for stores; Shoal 0.3 neither writes nor reads them |
/// | version up to which losses are acknowledged | |
/// | for each member, the identity of its disk | 0 for none |
/// | for each partition, flags and what they announce | 1: eligible members; 2: majority set and lag; 4: latest loss |
/// | 2, and the `StoreHomeRegions` | only if stores have homes of their own |
/// | 3, and `firstEpoch` | unless it is 0; releases before 0.5 skip it |
///
/// Partitions refer to a member by its position in the list of members plus 1; 0 means no member. A move has a target,
/// a source, a replaced member and an identifier.
extension PlacementMap {
  /// Largest number of partitions. Settings and received maps with more are refused.
  package static let partitionLimit = 4_096
  /// Limit for each list of a partition: its copies, its moves, and its absent members. Received maps with longer lists
  /// are refused.
  private static let listLimit = 64
  private static let memberLimit = 16_384

  /// All members that partitions refer to, in order of appearance.
  private var members: [NodeID] {
    var known: Set<NodeID> = []
    return partitions.flatMap { partition in
      partition.keepers
        + partition.moves.flatMap { move in [move.target, move.source, move.replaced].compactMap { $0 } }
    }.filter { known.insert($0).inserted }
  }

  /// Updates the names of all members that partitions refer to, and removes other names.
  package mutating func rename(_ name: (NodeID) -> String?) {
    let former = names
    names = Dictionary(uniqueKeysWithValues: members.compactMap { id in (name(id) ?? former[id]).map { (id, $0) } })
  }

  /// Updates the identities of the disks of all members that partitions refer to, and removes other identities.
  mutating func noteDisks(_ disk: (NodeID) -> UInt64?) {
    let former = disks
    disks = Dictionary(uniqueKeysWithValues: members.compactMap { id in (disk(id) ?? former[id]).map { (id, $0) } })
  }

  package func write(to bytes: inout [UInt8]) {
    let members = members
    let places = Dictionary(uniqueKeysWithValues: zip(members, 1...))
    func place(_ id: NodeID?) -> UInt64 { UInt64(id.flatMap { places[$0] } ?? 0) }
    func write(_ list: [NodeID], to bytes: inout [UInt8]) {
      bytes.writeVarint(UInt64(list.count))
      for id in list { bytes.writeVarint(place(id)) }
    }
    version.write(to: &bytes)
    bytes.writeVarint(UInt64(copies))
    bytes.writeVarint(UInt64(members.count))
    for member in members {
      bytes.write(member)
      bytes.writeString(names[member] ?? "")
    }
    bytes.writeVarint(UInt64(partitions.count))
    for partition in partitions {
      write(partition.holders, to: &bytes)
      bytes.writeVarint(UInt64(partition.moves.count))
      for move in partition.moves {
        for id in [move.target, move.source, move.replaced] { bytes.writeVarint(place(id)) }
        bytes.writeVarint(move.id)
      }
      write(partition.away, to: &bytes)
    }
    writeReplicas(of: members, to: &bytes) { write($0, to: &$1) }
    if !homes.groups.isEmpty {
      bytes.write(2 as UInt8)
      homes.write(to: &bytes)
    }
    guard firstEpoch != 0 else { return }
    bytes.write(3 as UInt8)
    bytes.writeVarint(firstEpoch)
  }

  private func writeReplicas(
    of members: [NodeID], to bytes: inout [UInt8], list write: ([NodeID], inout [UInt8]) -> Void
  ) {
    guard !disks.isEmpty || partitions.contains(where: { !$0.eligible.isEmpty || $0.lostAt != nil }) else { return }
    bytes.write(1 as UInt8)
    acknowledged.write(to: &bytes)
    for member in members { bytes.writeVarint(disks[member] ?? 0) }
    for partition in partitions {
      let (eligible, majority, lostAt) = (partition.eligible, partition.majority, partition.lostAt)
      bytes.write((eligible.isEmpty ? 0 : 1) | (majority == nil ? 0 : 2) | (lostAt == nil ? 0 : 4) as UInt8)
      if !eligible.isEmpty { write(eligible, &bytes) }
      if let majority {
        write(majority.members, &bytes)
        bytes.writeVarint(UInt64(majority.lag))
      }
      lostAt?.write(to: &bytes)
    }
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    func count(_ reader: inout ByteReader, limit: Int) throws(WireError) -> Int {
      let count = try reader.readVarint()
      guard count <= UInt64(limit) else { throw .malformed }
      return Int(count)
    }
    version = try Version(from: &reader)
    copies = try count(&reader, limit: Self.listLimit)
    var members: [NodeID] = []
    for _ in 0..<(try count(&reader, limit: Self.memberLimit)) {
      let id = try reader.readNodeID()
      members.append(id)
      let name = try reader.readString(limit: RecordLimits.nameBytes)
      if !name.isEmpty { names[id] = name }
    }
    func optional(_ reader: inout ByteReader) throws(WireError) -> NodeID? {
      let place = try count(&reader, limit: members.count)
      return place == 0 ? nil : members[place - 1]
    }
    func member(_ reader: inout ByteReader) throws(WireError) -> NodeID {
      guard let id = try optional(&reader) else { throw .malformed }
      return id
    }
    func list(_ reader: inout ByteReader) throws(WireError) -> [NodeID] {
      var list: [NodeID] = []
      for _ in 0..<(try count(&reader, limit: Self.listLimit)) { list.append(try member(&reader)) }
      return list
    }
    partitions = []
    let number = try count(&reader, limit: Self.partitionLimit)
    guard number > 0 else { throw .malformed }
    for _ in 0..<number {
      var partition = Partition(holders: try list(&reader))
      for _ in 0..<(try count(&reader, limit: Self.listLimit)) {
        let target = try member(&reader)
        let source = try optional(&reader)
        let replaced = try optional(&reader)
        partition.moves.append(Move(target: target, source: source, replaced: replaced, id: try reader.readVarint()))
      }
      partition.away = try list(&reader)
      partitions.append(partition)
    }
    // In a file of Shoal 0.3, the letters of `PartitionMapRecord` follow here.
    func next(_ reader: inout ByteReader) throws(WireError) -> UInt8 { reader.isAtEnd ? 0 : try reader.readUInt8() }
    var section = try next(&reader)
    if section == 1 {
      acknowledged = try Version(from: &reader)
      for member in members {
        let disk = try reader.readVarint()
        if disk != 0 { disks[member] = disk }
      }
      for number in partitions.indices {
        let flags = try reader.readUInt8()
        if flags & 1 != 0 { partitions[number].eligible = try list(&reader) }
        if flags & 2 != 0 {
          let members = try list(&reader)
          partitions[number].majority = MajoritySet(
            members: members, lag: try count(&reader, limit: Self.listLimit))
        }
        if flags & 4 != 0 { partitions[number].lostAt = try Version(from: &reader) }
      }
      section = try next(&reader)
    }
    if section == 2 {
      homes = try StoreHomeRegions(from: &reader, total: number)
      section = try next(&reader)
    }
    if section == 3 { firstEpoch = try reader.readVarint() }
  }
}

extension PlacementMap.Version {
  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(epoch)
    bytes.writeVarint(UInt64(coordinator))
    bytes.writeVarint(revision)
  }

  init(from reader: inout ByteReader) throws(WireError) {
    let epoch = try reader.readVarint()
    guard let coordinator = UInt32(exactly: try reader.readVarint()) else { throw .malformed }
    let revision = try reader.readVarint()
    // Revisions from 2^48 on are refused, so that a later map can always have a higher one.
    guard revision < 1 << 48 else { throw .malformed }
    self.init(epoch: epoch, coordinator: coordinator, revision: revision)
  }
}
