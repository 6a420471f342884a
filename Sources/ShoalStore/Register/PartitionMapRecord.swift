import ShoalCore

/// The partition map and the epoch that a member keeps on disk.
///
/// | bytes | field |
/// |---|---|
/// | varint | epoch: messages from coordinators of lower epochs are ignored |
/// | rest | the latest map |
/// | 5 | `SHOAL` |
/// | 1 | version of this format |
///
/// Version 0 lacks the last two fields. They are at the end because Shoal 0.2 ignores what follows the map. A member
/// can therefore go back to 0.2 and still find its keys. Version 2 is written only when stores have homes of their
/// own, so that Shoal 0.3, which would look for their keys in other partitions, refuses the file.
package struct PartitionMapRecord {
  package let epoch: UInt64
  package let map: PlacementMap

  private static let mark = Array("SHOAL".utf8)
  private static let latestVersion: UInt8 = 2

  package init(epoch: UInt64, map: PlacementMap) { (self.epoch, self.map) = (epoch, map) }

  package init(_ bytes: [UInt8]) throws(UnreadableDisk) {
    let end = bytes.suffix(Self.mark.count + 1)
    if end.starts(with: Self.mark), let version = end.last, version > Self.latestVersion { throw .laterVersion }
    do throws(WireError) {
      var reader = ByteReader(bytes.rawSpan)
      epoch = try reader.readVarint()
      map = try PlacementMap(from: &reader)
    } catch { throw .damaged }
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeVarint(epoch)
    map.write(to: &bytes)
    return bytes + Self.mark + [map.homes.groups.isEmpty ? 1 : Self.latestVersion]
  }
}

/// Why a member cannot use the state on its disk.
package enum UnreadableDisk: Error {
  /// A later release has written the state in a format that this release does not know.
  case laterVersion
  case damaged
}
