#if Tools
import Foundation
import ShoalRecipes

/// A JSON text (RFC 8259) that was checked in one pass, with its bytes unchanged.
package struct ValidatedJobJSON: RawJob, Hashable {
  /// Deepest nesting of arrays and objects in a new job. A deeper one is refused.
  package static let depthLimit = 128
  /// Deepest nesting in a stored job. Members that decode jobs read no deeper one.
  private static let storedDepthLimit = 512

  package struct Invalid: Error, CustomStringConvertible {
    package let description: String
  }

  package let bytes: [UInt8]

  package init(_ bytes: [UInt8], depthLimit: Int = Self.depthLimit) throws(Invalid) {
    guard String(validating: bytes, as: UTF8.self) != nil else { throw Invalid(description: "it is not UTF-8") }
    var checker = Checker(bytes: bytes)
    try checker.check(depthLimit: depthLimit)
    self.bytes = bytes
  }

  package init(stored bytes: [UInt8]) throws { try self.init(bytes, depthLimit: Self.storedDepthLimit) }

  // A serializer other than the default gets the values of the text, and cannot keep its bytes.

  package init(from decoder: any Decoder) throws {
    bytes = Array(try ReportCoding.encode(try JSONValue(from: decoder)))
  }

  package func encode(to encoder: any Encoder) throws {
    try ReportCoding.decode(JSONValue.self, from: Data(bytes)).encode(to: encoder)
  }
}

/// Checks the grammar of JSON without recursion.
private struct Checker {
  let bytes: [UInt8]
  var position = 0

  mutating func check(depthLimit: Int) throws(ValidatedJobJSON.Invalid) {
    // The closing bracket of each array or object that is open.
    var open: [Unicode.Scalar] = []
    repeat {
      if open.last == "}" {
        try require(takeToken("\"") && takeString(), "a name in quotation marks")
        try require(takeToken(":"), "a colon")
      }
      if let end: Unicode.Scalar = takeToken("[") ? "]" : takeToken("{") ? "}" : nil {
        guard open.count < depthLimit else {
          throw ValidatedJobJSON.Invalid(description: "it is nested more than \(depthLimit) levels deep")
        }
        if !takeToken(end) {
          open.append(end)
          continue
        }
      } else if take("\"") {
        try require(takeString(), "an escape, the second half of a surrogate pair, or the end of a string")
      } else {
        try require(takeWord() || takeNumber(), "a value, such as a text in quotation marks,")
      }
      while let end = open.last, !takeToken(",") {
        try require(take(end), "a comma or \(end)")
        open.removeLast()
      }
    } while !open.isEmpty
    skipSpace()
    try require(position == bytes.count, "the end")
  }

  private func require(_ isThere: Bool, _ what: String) throws(ValidatedJobJSON.Invalid) {
    if !isThere { throw ValidatedJobJSON.Invalid(description: "\(what) is missing or wrong at byte \(position)") }
  }

  private mutating func take(where isWanted: (UInt8) -> Bool) -> Bool {
    guard position < bytes.count, isWanted(bytes[position]) else { return false }
    position += 1
    return true
  }

  private mutating func take(_ character: Unicode.Scalar) -> Bool { take { $0 == UInt8(ascii: character) } }

  private mutating func skipSpace() { while take(where: { $0 == 0x20 || $0 == 0x0A || $0 == 0x0D || $0 == 0x09 }) {} }

  /// Takes a character after any white space.
  private mutating func takeToken(_ character: Unicode.Scalar) -> Bool {
    skipSpace()
    return take(character)
  }

  private mutating func takeWord() -> Bool {
    guard let word = ["true", "false", "null"].first(where: { bytes[position...].starts(with: $0.utf8) }) else {
      return false
    }
    position += word.utf8.count
    return true
  }

  private mutating func takeDigits() -> Bool {
    let start = position
    while take(where: { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) {}
    return position > start
  }

  private mutating func takeNumber() -> Bool {
    _ = take("-")
    guard take("0") || takeDigits(), !take(".") || takeDigits() else { return false }
    guard take("e") || take("E") else { return true }
    _ = take("+") || take("-")
    return takeDigits()
  }

  /// Takes the rest of a string, after its first quotation mark.
  private mutating func takeString() -> Bool {
    while !take("\"") {
      guard take("\\") ? takeEscape() : take(where: { $0 >= 0x20 }) else { return false }
    }
    return true
  }

  /// Takes what follows a backslash. Half of a surrogate pair is refused, because workers in Swift cannot read it.
  private mutating func takeEscape() -> Bool {
    if take(where: #""\/bfnrt"#.utf8.contains) { return true }
    guard let unit = takeCodeUnit() else { return false }
    guard UTF16.isLeadSurrogate(unit) else { return !UTF16.isTrailSurrogate(unit) }
    return take("\\") && takeCodeUnit().map(UTF16.isTrailSurrogate) == true
  }

  /// Takes `u` and four hexadecimal digits.
  private mutating func takeCodeUnit() -> UInt16? {
    guard take("u") else { return nil }
    for _ in 0..<4 where !take(where: "0123456789abcdefABCDEF".utf8.contains) { return nil }
    return UInt16(String(decoding: bytes[position - 4..<position], as: UTF8.self), radix: 16)
  }
}
#endif
