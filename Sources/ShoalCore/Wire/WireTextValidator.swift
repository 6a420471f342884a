/// The rule for text on the wire: UTF-8 without the control characters of ASCII. Senders and receivers both check
/// names, keys and tags with it, so a sender never writes a text that its peer refuses.
package enum WireTextValidator {
  /// Whether a text has no control characters.
  package static func isValid(_ text: String) -> Bool { text.utf8.allSatisfy(isAllowed) }

  /// Whether a receiver accepts a text in a field of at most `limit` bytes.
  package static func isValid(_ text: String, limit: Int) -> Bool { text.utf8.count <= limit && isValid(text) }

  static func isAllowed(_ byte: UInt8) -> Bool { byte >= 0x20 && byte != 0x7F }
}
