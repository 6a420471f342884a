/// The zones to which a datagram of a broadcast tree is to be forwarded: those from `first` to `last`, by
/// `MemberLocation.key`. It is the first field of the datagram. Without it, the tree ignores locations.
struct TreeScope: Equatable, BitwiseCopyable {
  let first: UInt64
  let last: UInt64

  /// The bytes of the field, with its tag and its length.
  static let fieldBytes = 18
  /// The range of the ring in a datagram that is for all members of the scope. Equal ends have another meaning.
  static let allMembers = RingRange(from: 1, to: 0)
  static let everywhere = TreeScope(first: 0, last: .max)

  init(first: UInt64, last: UInt64) {
    self.first = first
    self.last = last
  }

  init(zone: MemberLocation) { self.init(first: zone.key, last: zone.key) }

  init(region: UInt32) { self.init(first: UInt64(region) << 32, last: UInt64(region) << 32 | 0xFFFF_FFFF) }

  /// Reads the scope from the fields of a datagram; nil when they do not begin with one.
  init?(beginning fields: RawSpan) {
    var reader = ByteReader(fields)
    guard (try? reader.readUInt8()) == FieldTag.scope, (try? reader.readUInt8()) == 16,
      let first = try? reader.readUInt64(), let last = try? reader.readUInt64()
    else { return nil }
    self.init(first: first, last: last)
  }

  func write(to bytes: inout [UInt8]) {
    bytes.writeField(FieldTag.scope) {
      $0.write(first)
      $0.write(last)
    }
  }

  func contains(_ location: MemberLocation) -> Bool { first <= location.key && location.key <= last }
}
