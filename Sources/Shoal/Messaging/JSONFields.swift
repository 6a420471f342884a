/// The fields of a JSON object. Each value keeps its original text, so that numbers lose no digits.
///
/// Members of neighbouring releases use this to share values whose types differ by some fields.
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
      return JSONElements.add(to: next, unknownFieldsOf: stored, known: known)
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
    if let fields = JSONFields(text) {
      parts = fields.values.map { "\"\($0)\":".utf8 + sorted($1, isOrdered: isOrdered) }
    } else if let elements = JSONScanner.elements(of: text) {
      parts = elements.map { sorted($0, isOrdered: isOrdered) }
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
