package import ShoalCore

/// What a member tells the coordinator about its replicas, and what it asks for on behalf of an operator.
///
/// Each message begins as a `PartitionMoveMessage` about the move 0. No move has this identifier, so a coordinator of Shoal 0.3
/// ignores the message. A byte for the kind and the fields follow.
package enum ReplicaMessage {
  case report(ReplicaReport)
  /// An operator knows of all losses that the map of this version shows.
  case acknowledge(PlacementMap.Version)
  /// An operator lets partitions go on without the members that are absent now.
  case giveUp

  private enum Kind: UInt8 { case report, acknowledge, giveUp }
  private static let prefix = PartitionMoveMessage(partition: 0, move: 0, outcome: .progress).bytes

  var bytes: [UInt8] {
    var bytes = Self.prefix
    switch self {
    case .report(let report):
      bytes.write(Kind.report.rawValue)
      report.write(to: &bytes)
    case .acknowledge(let version):
      bytes.write(Kind.acknowledge.rawValue)
      version.write(to: &bytes)
    case .giveUp: bytes.write(Kind.giveUp.rawValue)
    }
    return bytes
  }

  /// Reads a message; nil for other messages of placement.
  package init?(_ bytes: [UInt8]) throws(WireError) {
    guard bytes.starts(with: Self.prefix) else { return nil }
    var reader = ByteReader(bytes.rawSpan.extracting(droppingFirst: Self.prefix.count))
    switch Kind(rawValue: try reader.readUInt8()) {
    case .report: self = .report(try ReplicaReport(from: &reader))
    case .acknowledge: self = .acknowledge(try PlacementMap.Version(from: &reader))
    case .giveUp: self = .giveUp
    case nil: throw .malformed
    }
  }
}

/// A member's report on its disk, and on the partitions that it owns. It is sent each second, and when it changes.
package struct ReplicaReport: Hashable {
  /// What an owner has to say about a partition whose `MajoritySet` does not match its holders, or is idle.
  package enum State: UInt8 {
    /// All holders have every acknowledged write.
    case inSync
    /// As `inSync`, and the owner asks to acknowledge writes by majority.
    case wantsMajority
    /// The owner has not heard from enough replicas to know every acknowledged write.
    case waits
  }

  package struct Item: Hashable {
    let partition: Int
    package let state: State
  }

  /// Identity of the member's disk, or of its process if it keeps entries in memory only.
  let disk: UInt64
  /// Version of the member's partition map, to which `items` refer.
  let map: PlacementMap.Version
  package let items: [Item]

  fileprivate func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(disk)
    map.write(to: &bytes)
    bytes.writeVarint(UInt64(items.count))
    for item in items {
      bytes.writeVarint(UInt64(item.partition))
      bytes.write(item.state.rawValue)
    }
  }
}

extension ReplicaReport {
  fileprivate init(from reader: inout ByteReader) throws(WireError) {
    disk = try reader.readVarint()
    map = try PlacementMap.Version(from: &reader)
    var items: [Item] = []
    for _ in 0..<(try reader.readLength()) {
      let partition = try readPartition(&reader)
      guard let state = State(rawValue: try reader.readUInt8()) else { throw .malformed }
      items.append(Item(partition: partition, state: state))
    }
    self.items = items
  }
}
