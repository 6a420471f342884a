/// Tells the members of a region that another region does not answer. A field of a broadcast tree's datagram.
///
/// | bytes | field |
/// |---|---|
/// | 4 | hash of the region that reports |
/// | 4 | hash of the region that does not answer |
/// | 4 | for how many milliseconds it has not answered |
/// | 1 | 1 if a third region still reaches it, otherwise 0 |
struct CutReport {
  let from: UInt32
  let region: UInt32
  let milliseconds: UInt32
  let isBypassed: Bool

  func write(to bytes: inout [UInt8]) {
    bytes.writeField(FieldTag.cut) {
      $0.write(from)
      $0.write(region)
      $0.write(milliseconds)
      $0.write(UInt8(isBypassed ? 1 : 0))
    }
  }
}

extension CutReport {
  init(from bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    from = try reader.readUInt32()
    region = try reader.readUInt32()
    milliseconds = try reader.readUInt32()
    isBypassed = try reader.readUInt8() != 0
  }
}
