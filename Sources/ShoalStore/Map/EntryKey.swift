import ShoalCore

/// The name of an entry across all stores of a cluster: `STORE/KEY`.
///
/// Two keys are equal when their UTF-8 bytes are equal. Placement, disks and programs in other languages compare keys
/// in this way. Swift's `String` does not: it counts "é" as equal whether it is written as one character or as two.
package struct EntryKey: Sendable {
  package let text: String

  package init(_ text: String) { self.text = text }

  private static let separator = UInt8(ascii: "/")

  package var store: String { String(decoding: text.utf8.prefix { $0 != Self.separator }, as: UTF8.self) }

  /// The key without the store's name.
  package var name: String {
    let bytes = text.utf8
    guard let separator = bytes.firstIndex(of: Self.separator) else { return text }
    return String(decoding: bytes[bytes.index(after: separator)...], as: UTF8.self)
  }

  /// Length in UTF-8 bytes, with the store's name.
  var count: Int { text.utf8.count }

  /// The `KeyHash` of the key without the store's name; nil unless all of the text is ASCII.
  var hashOfASCIIName: UInt64? {
    var text = text
    // Safe: the bytes are only read, and only within the closure.
    return text.withUTF8 { bytes in
      guard unsafe bytes.reduce(0, |) < 0x80, let slash = unsafe bytes.firstIndex(of: Self.separator) else {
        return nil
      }
      return unsafe KeyHash.hash(of: bytes[(slash + 1)...])
    }
  }

  func hasPrefix(_ prefix: EntryKey) -> Bool { text.utf8.starts(with: prefix.text.utf8) }
}

extension EntryKey: Hashable, Comparable {
  // For speed, keys are compared and hashed directly in memory where possible: each call to a store looks up its key
  // several times.

  package static func == (left: EntryKey, right: EntryKey) -> Bool {
    guard left.count == right.count else { return false }
    let isEqual = unsafe left.text.utf8.withContiguousStorageIfAvailable { one in
      unsafe right.text.utf8.withContiguousStorageIfAvailable {
        unsafe UnsafeRawBufferPointer(one).hasSameBytes(as: UnsafeRawBufferPointer($0))
      }
    }
    return (isEqual ?? nil) ?? left.text.utf8.elementsEqual(right.text.utf8)
  }

  package static func < (left: EntryKey, right: EntryKey) -> Bool {
    left.text.utf8.lexicographicallyPrecedes(right.text.utf8)
  }

  package func hash(into hasher: inout Hasher) {
    let isDone: Void? = unsafe text.utf8.withContiguousStorageIfAvailable { bytes in
      unsafe hasher.combine(bytes: UnsafeRawBufferPointer(bytes))
    }
    if isDone == nil { for byte in text.utf8 { hasher.combine(byte) } }
  }
}

extension EntryKey: CustomStringConvertible, ExpressibleByStringInterpolation {
  package var description: String { text }
  package init(stringLiteral text: String) { self.init(text) }
}
