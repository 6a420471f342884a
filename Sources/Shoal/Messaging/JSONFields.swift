/// The fields of a JSON object. Each value keeps its original text, so that numbers lose no digits.
///
/// Members of neighbouring releases use this to share values whose types differ by some fields. Values other than JSON
/// objects stay as they are.
package struct JSONFields {
  /// The text of each value, by the field's name as written between its quotation marks.
  package private(set) var values: [String: ArraySlice<UInt8>] = [:]

  /// Reads the fields; returns nil when the text is not a JSON object.
  package init?(_ text: ArraySlice<UInt8>) {
    var scanner = JSONScanner(text: text)
    guard scanner.take("{") else { return nil }
    while !scanner.take("}") {
      guard values.isEmpty || scanner.take(","), let name = scanner.takeString(), scanner.take(":"),
        let value = scanner.takeValue()
      else { return nil }
      values[String(decoding: name, as: UTF8.self)] = value
    }
    guard scanner.isAtEnd else { return nil }
  }

  var text: [UInt8] {
    var text: [UInt8] = []
    for (name, value) in values { text += (text.isEmpty ? "{\"\(name)\":" : ",\"\(name)\":").utf8 + value }
    return text + (text.isEmpty ? "{}" : "}").utf8
  }

  /// Copies the fields of a stored object that the reading type does not know into the object that replaces it, so that
  /// no data of other releases is lost.
  ///
  /// - Parameters:
  ///   - next: the object that replaces the stored one.
  ///   - known: the stored object after the type has read and written it.
  /// - Returns: nil when there is nothing to add.
  static func add(
    to next: ArraySlice<UInt8>, unknownFieldsOf stored: ArraySlice<UInt8>, known: ArraySlice<UInt8>
  ) -> ArraySlice<UInt8>? {
    guard var fields = JSONFields(next), let stored = JSONFields(stored), let known = JSONFields(known) else {
      return nil
    }
    var hasMore = false
    for (name, value) in stored.values {
      let added: ArraySlice<UInt8>? =
        switch (fields.values[name], known.values[name]) {
        case (let newer?, let former?):
          add(to: newer, unknownFieldsOf: value, known: former) ?? (isEqual(newer, former) ? value : nil)
        case (nil, nil): value
        // The type knows this field, and the new value has removed or added it on purpose. So the stored field is not
        // copied.
        case (nil, _?), (_?, nil): nil
        }
      guard let added, added != fields.values[name] else { continue }
      fields.values[name] = added
      hasMore = true
    }
    return hasMore ? fields.text[...] : nil
  }

  /// Whether two values are equal. An encoder can write the fields of objects in another order each time.
  ///
  /// - Parameter isOrdered: false also ignores the order within arrays, since equal sets can have different orders.
  package static func isEqual(_ one: ArraySlice<UInt8>, _ other: ArraySlice<UInt8>, isOrdered: Bool = true) -> Bool {
    one == other || mayBeEqual(one, other) && sorted(one, isOrdered: isOrdered) == sorted(other, isOrdered: isOrdered)
  }

  /// Returns a value in a form for comparison, with its fields sorted. Unless `isOrdered`, arrays are sorted too.
  private static func sorted(_ text: ArraySlice<UInt8>, isOrdered: Bool) -> [UInt8] {
    var parts: [[UInt8]] = []
    var scanner = JSONScanner(text: text)
    if let fields = JSONFields(text) {
      parts = fields.values.map { "\"\($0)\":".utf8 + sorted($1, isOrdered: isOrdered) }
    } else if scanner.take("[") {
      while let value = scanner.takeValue() {
        parts.append(sorted(value, isOrdered: isOrdered))
        _ = scanner.take(",")
      }
    } else {
      return Array(text)
    }
    if !isOrdered || text.first == UInt8(ascii: "{") { parts.sort { $0.lexicographicallyPrecedes($1) } }
    return Array(text.prefix(1)) + parts.joined(separator: ",".utf8) + text.suffix(1)
  }

  /// Whether two texts consist of the same characters, in any order.
  private static func mayBeEqual(_ one: ArraySlice<UInt8>, _ other: ArraySlice<UInt8>) -> Bool {
    guard one.count == other.count else { return false }
    var counts = Array(repeating: 0, count: 256)
    for byte in one { counts[Int(byte)] += 1 }
    for byte in other { counts[Int(byte)] -= 1 }
    return counts.allSatisfy { $0 == 0 }
  }

  /// Replaces a field that could not be read with its default. If the defaults lack the field, the closest enclosing
  /// field is replaced.
  ///
  /// - Parameter path: the names that lead to the field.
  /// - Returns: the mended object, and whether an existing value was replaced; nil when the defaults have nothing for
  ///   the path.
  static func mend(
    _ text: ArraySlice<UInt8>, at path: ArraySlice<String>, from defaults: ArraySlice<UInt8>
  ) -> (text: ArraySlice<UInt8>, hasReplaced: Bool)? {
    guard let name = path.first, var fields = JSONFields(text), let standard = JSONFields(defaults)?.values[name] else {
      return nil
    }
    let value = fields.values[name]
    let inner = value.flatMap { mend($0, at: path.dropFirst(), from: standard) }
    fields.values[name] = inner?.text ?? standard
    return (fields.text[...], inner?.hasReplaced ?? (value != nil))
  }
}

/// Finds where the parts of a JSON text begin and end. It does not check whether a value is valid.
private struct JSONScanner {
  let text: ArraySlice<UInt8>
  private var position: Int

  init(text: ArraySlice<UInt8>) {
    self.text = text
    position = text.startIndex
  }

  var isAtEnd: Bool {
    mutating get {
      skipSpace()
      return position == text.endIndex
    }
  }

  private mutating func skipSpace() {
    while position < text.endIndex, text[position] == 0x20 || (0x09...0x0D).contains(text[position]) { position += 1 }
  }

  /// Skips white space and then the given character. Returns false when another character follows.
  mutating func take(_ character: Unicode.Scalar) -> Bool {
    skipSpace()
    guard position < text.endIndex, text[position] == UInt8(ascii: character) else { return false }
    position += 1
    return true
  }

  /// Reads a string and returns the text between its quotation marks; nil when there is no string.
  mutating func takeString() -> ArraySlice<UInt8>? {
    guard take("\"") else { return nil }
    let start = position
    while position < text.endIndex, text[position] != UInt8(ascii: "\"") {
      position += text[position] == UInt8(ascii: "\\") ? 2 : 1
    }
    guard position < text.endIndex else { return nil }
    position += 1
    return text[start..<position - 1]
  }

  /// Reads a value and returns its text, which ends before the next comma or closing bracket.
  mutating func takeValue() -> ArraySlice<UInt8>? {
    skipSpace()
    let start = position
    var depth = 0
    while position < text.endIndex {
      switch text[position] {
      case UInt8(ascii: "\""):
        guard takeString() != nil else { return nil }
        continue
      case UInt8(ascii: ","), UInt8(ascii: "}"), UInt8(ascii: "]"):
        if depth == 0 { return start == position ? nil : text[start..<position] }
        if text[position] != UInt8(ascii: ",") { depth -= 1 }
      case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
      default: break
      }
      position += 1
    }
    return nil
  }
}
