/// How long ago updates arose. Each member on their way adds the time for which it has held them, and half a round trip,
/// so no two clocks are compared. An age is a varint in units of 100 µs.
///
/// The field `FieldTag.age` comes first in a broadcast tree's datagram, after the scope, and holds for all its updates.
/// The field `FieldTag.extraAge` stands before an update that is older than that.
enum UpdateAge {
  /// The most bytes of a field, with its tag and its length.
  static let fieldBytes = 5

  private static let unit = Nanoseconds.milliseconds(1) / 10
  /// The highest age in units that three bytes hold: three and a half minutes.
  private static let limit: UInt64 = 1 << 21 - 1

  static func write(_ age: Nanoseconds, as tag: UInt8, to bytes: inout [UInt8]) {
    bytes.writeField(tag) { $0.writeVarint(min(limit, (min(age, limit * unit) + unit / 2) / unit)) }
  }

  static func read(_ bytes: RawSpan) throws(WireError) -> Nanoseconds {
    var reader = ByteReader(bytes)
    return min(limit, try reader.readVarint()) * unit
  }

  /// The length of the field `FieldTag.age` at the beginning of these fields; 0 when they do not begin with one.
  static func length(beginning fields: RawSpan) -> Int {
    var reader = ByteReader(fields)
    guard (try? reader.readUInt8()) == FieldTag.age, let length = try? reader.readLength(), length <= reader.remaining
    else { return 0 }
    return fields.byteCount - reader.remaining + length
  }
}
