import ShoalCore

/// The messages by which members agree on a partition map; see `PartitionMapRegister`.
enum PartitionMapMessage {
  /// `hasMap` says that the cluster has had a map.
  case latest(epoch: UInt64, hasMap: Bool)
  case known(epoch: UInt64, PlacementMap)
  case offer(PlacementMap, holds: Bool)
  case kept(PlacementMap.Version)
  case holds(PlacementMap.Version)

  /// First byte of a message. Other messages of placement begin with higher numbers.
  private enum Kind: UInt8 { case latest, known, offer, kept, holds }

  var bytes: [UInt8] {
    var bytes: [UInt8] = []
    switch self {
    case .latest(let epoch, let hasMap):
      bytes.write(Kind.latest.rawValue)
      bytes.writeVarint(epoch)
      bytes.write(UInt8(hasMap ? 1 : 0))
    case .known(let epoch, let map):
      bytes.write(Kind.known.rawValue)
      bytes.writeVarint(epoch)
      map.write(to: &bytes)
    case .offer(let map, let holds):
      bytes.write(Kind.offer.rawValue)
      bytes.write(UInt8(holds ? 1 : 0))
      map.write(to: &bytes)
    case .kept(let version):
      bytes.write(Kind.kept.rawValue)
      version.write(to: &bytes)
    case .holds(let version):
      bytes.write(Kind.holds.rawValue)
      version.write(to: &bytes)
    }
    return bytes
  }

  /// Reads a message about the agreement on a partition map; nil for other messages of placement.
  init?(_ bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    guard let kind = Kind(rawValue: try reader.readUInt8()) else { return nil }
    switch kind {
    case .latest:
      self = .latest(epoch: try reader.readVarint(), hasMap: try reader.readUInt8() == 1)
    case .known: self = .known(epoch: try reader.readVarint(), try PlacementMap(from: &reader))
    case .offer:
      let holds = try reader.readUInt8() == 1
      self = .offer(try PlacementMap(from: &reader), holds: holds)
    case .kept: self = .kept(try PlacementMap.Version(from: &reader))
    case .holds: self = .holds(try PlacementMap.Version(from: &reader))
    }
  }
}
