/// An address in a record or a frame: its family (4 or 6), 4 or 16 bytes, and the port.
extension Endpoint {
  package init(from reader: inout ByteReader) throws(WireError) {
    guard let family = Family(rawValue: try reader.readUInt8()) else { throw .malformed }
    switch family {
    case .v4: self.init(v4: try reader.readUInt32(), port: try reader.readUInt16())
    case .v6:
      let high = try reader.readUInt64()
      self.init(v6High: high, low: try reader.readUInt64(), port: try reader.readUInt16())
    }
    guard canBeMembers else { throw .malformed }
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(family.rawValue)
    switch family {
    case .v4: bytes.write(UInt32(truncatingIfNeeded: low))
    case .v6:
      bytes.write(high)
      bytes.write(low)
    }
    bytes.write(port)
  }
}
