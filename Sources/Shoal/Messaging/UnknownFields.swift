/// The fields of stored JSON that this release of an application does not know.
///
/// A library that rewrites stored values adds these fields to what it writes, so that a rollback loses no data. For
/// `Codable` values, `MessageSerializer.encode(_:inPlaceOf:_:)` does that.
public struct UnknownFields: Sendable {
  private let stored: [UInt8]
  private let known: [UInt8]

  /// Returns nil when `stored` is not a JSON object or array, or has the same content as `known`.
  ///
  /// - Parameter known: the stored value after this release has read and written it.
  public init?(in stored: [UInt8], known: [UInt8]) {
    guard stored != known, let checksum = Self.checksum(ofJSON: stored), let other = Self.checksum(ofJSON: known),
      checksum != other
    else { return nil }
    (self.stored, self.known) = (stored, known)
  }

  /// Returns a later version of the value with these fields. Those of removed objects are left out.
  public func added(to next: [UInt8]) -> [UInt8] {
    JSONFields.add(to: next[...], unknownFieldsOf: stored[...], known: known[...]).map(Array.init) ?? next
  }

  /// Returns a checksum of a JSON object or array that is equal in all processes and releases; nil for other bytes.
  ///
  /// It ignores the order of fields and of elements, since sets and dictionaries are encoded in any order.
  public static func checksum(ofJSON bytes: [UInt8]) -> UInt64? {
    "{[".utf8.contains(bytes.first ?? 0) ? JSONScanner.hash(of: bytes[...]) : nil
  }
}

/// A `ByteCodable` type whose bytes contain JSON.
package protocol EmbeddedJSON {
  /// Returns `next`, an encoding of this value, with the stored fields that `former` did not read; nil on failure.
  func add(to next: [UInt8], unknownFieldsOf stored: [UInt8], _ former: Any) -> [UInt8]?
}
