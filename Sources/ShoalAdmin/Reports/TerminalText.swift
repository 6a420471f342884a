#if Tools
import Foundation

/// Makes untrusted bytes safe to show in a line of a terminal: nothing in them ends the line, moves the cursor, or
/// controls the terminal in another way.
package enum TerminalText {
  /// Escapes control characters as in Swift source. If the bytes are not UTF-8, `\xNN` stands for every byte beyond
  /// printable ASCII.
  package static func line(_ bytes: [UInt8]) -> String {
    guard let text = String(validating: bytes, as: UTF8.self) else { return bytes.map(shown).joined() }
    return line(text)
  }

  package static func line(_ text: String) -> String {
    escaped(text, keepsNewlines: false)
  }

  /// Escapes control characters other than the newline.
  package static func lines(_ text: String) -> String { escaped(text, keepsNewlines: true) }

  private static func escaped(_ text: String, keepsNewlines: Bool) -> String {
    func isKept(_ scalar: Unicode.Scalar) -> Bool { keepsNewlines && scalar == "\n" || isPlain(scalar) }
    guard !text.unicodeScalars.allSatisfy(isKept) else { return text }
    return text.unicodeScalars.map { isKept($0) ? String($0) : $0.escaped(asASCII: true) }.joined()
  }

  /// Escapes characters of a JSON text that a terminal might obey. The JSON still means the same.
  package static func json(_ text: String) -> String {
    text.unicodeScalars.map { scalar in
      isPlain(scalar) || scalar.isASCII
        ? String(scalar) : String(scalar).utf16.map { "\\u" + hexadecimal($0) }.joined()
    }.joined()
  }

  private static func hexadecimal(_ unit: UInt16) -> String {
    let digits = String(unit, radix: 16)
    return String(repeating: "0", count: 4 - digits.count) + digits
  }

  /// The first `limit` bytes at most. A character of a UTF-8 text is never cut.
  static func beginning(of bytes: [UInt8], limit: Int) -> [UInt8] {
    guard bytes.count > limit else { return bytes }
    var part = Array(bytes.prefix(limit))
    // A character that was cut has left three bytes at most. They are removed.
    for _ in 0..<3 where !isText(part) { part.removeLast() }
    return isText(part) ? part : Array(bytes.prefix(limit))
  }

  static func isText(_ bytes: [UInt8]) -> Bool { String(validating: bytes, as: UTF8.self) != nil }

  static func base64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

  private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
    if scalar.isASCII { return (0x20..<0x7F).contains(scalar.value) }
    // The zero-width joiner is allowed, since it joins emoji.
    if scalar.value == 0x200D { return true }
    return switch scalar.properties.generalCategory {
    case .control, .format, .lineSeparator, .paragraphSeparator, .unassigned, .privateUse, .surrogate: false
    default: true
    }
  }

  private static func shown(_ byte: UInt8) -> String {
    guard !(0x20..<0x7F).contains(byte) else { return String(Unicode.Scalar(byte)) }
    return "\\x" + (byte < 16 ? "0" : "") + String(byte, radix: 16)
  }
}
#endif
