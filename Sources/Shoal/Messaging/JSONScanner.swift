import ShoalCore

/// Finds where the parts of a JSON text begin and end. It does not check whether a value is valid.
struct JSONScanner {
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

  /// Returns the texts of an array's elements; nil when the text is not an array.
  static func elements(of text: ArraySlice<UInt8>) -> [ArraySlice<UInt8>]? {
    var (scanner, elements) = (JSONScanner(text: text), [ArraySlice<UInt8>]())
    guard scanner.take("[") else { return nil }
    while let value = scanner.takeValue() {
      elements.append(value)
      _ = scanner.take(",")
    }
    return elements
  }

  /// Returns a hash that ignores the order of fields and of elements, since sets and dictionaries are encoded in any
  /// order. Nil when the text is not JSON, or is nested deeper than a decoder allows.
  static func hash(of text: ArraySlice<UInt8>) -> UInt64? {
    var scanner = JSONScanner(text: text)
    var open: [(sum: UInt64, name: UInt64, end: Unicode.Scalar)] = []
    while open.count <= 512 {
      let value: UInt64
      if let last = open.last, scanner.take(last.end) {
        value = open.removeLast().sum
      } else if let end: Unicode.Scalar = scanner.take("{") ? "}" : scanner.take("[") ? "]" : nil {
        open.append((UInt64(end.value), 0, end))
        continue
      } else {
        guard let scalar = scanner.takeScalar() else { return nil }
        value = scalar
      }
      guard let top = open.indices.last else { return scanner.isAtEnd ? value : nil }
      if scanner.take(":") {
        open[top].name = value
      } else {
        open[top].sum &+= StableHash.combine(StableHash.combine(1, open[top].name), value)
        _ = scanner.take(",")
      }
    }
    return nil
  }

  /// Reads a string, a number or a literal, and returns its hash.
  private mutating func takeScalar() -> UInt64? {
    skipSpace()
    let start = position
    if takeString() == nil {
      guard position == start else { return nil }
      while position < text.endIndex, text[position] > 0x20, !",:]}[{".utf8.contains(text[position]) { position += 1 }
    }
    // FNV-1a.
    return position == start
      ? nil : text[start..<position].reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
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
