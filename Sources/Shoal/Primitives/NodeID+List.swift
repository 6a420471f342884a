import ShoalCore

/// Lists of NodeIDs in messages, 16 bytes each.
extension NodeID {
  static func bytes(of ids: [NodeID]) -> [UInt8] {
    var bytes: [UInt8] = []
    for id in ids { bytes.write(id) }
    return bytes
  }

  /// Reads a list, and ignores an incomplete NodeID at its end.
  static func list(in bytes: [UInt8]) -> [NodeID] {
    var reader = ByteReader(bytes.rawSpan)
    var ids: [NodeID] = []
    while let id = try? reader.readNodeID() { ids.append(id) }
    return ids
  }
}
