/// Tells other members whether a region answers. A field of a broadcast tree's datagram.
///
/// | bytes | field |
/// |---|---|
/// | 4 | hash of the region that reports |
/// | 4 | hash of the region that the report is about |
/// | 4 | for how many milliseconds it has not answered |
/// | 1 | `State` |
struct RegionReachabilityReport {
  enum State: UInt8 {
    case silent
    /// The region answers only members of a third region.
    case bypassed
    /// The region answers again. Unknown states of later releases count as this one.
    case reached
  }

  let from: UInt32
  let region: UInt32
  let state: State
  var milliseconds: UInt32 = 0

  func write(to bytes: inout [UInt8]) {
    bytes.writeField(FieldTag.cut) {
      $0.write(from)
      $0.write(region)
      $0.write(milliseconds)
      $0.write(state.rawValue)
    }
  }
}

extension RegionReachabilityReport {
  init(from bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    from = try reader.readUInt32()
    region = try reader.readUInt32()
    milliseconds = try reader.readUInt32()
    state = State(rawValue: try reader.readUInt8()) ?? .reached
  }
}
