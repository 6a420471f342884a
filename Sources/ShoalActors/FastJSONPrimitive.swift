/// A type whose values are converted to and from JSON without Foundation, which takes 1 µs or more for each value:
/// texts, whole numbers and truth values. Most arguments and results are of these types.
///
/// The JSON is equivalent to Foundation's, so the process at the other end may use Foundation.
protocol FastJSONPrimitive {
  /// The value as JSON; nil when it has to be written by Foundation.
  var json: [UInt8]? { get }
  /// Reads a value; nil when its JSON has to be read by Foundation, or is wrong.
  init?(json: [UInt8])
}

extension String: FastJSONPrimitive {
  private static let quote = UInt8(ascii: "\"")

  /// Whether JSON can contain this byte of a text without an escape.
  private static func isPlain(_ byte: UInt8) -> Bool { byte >= 0x20 && byte != quote && byte != UInt8(ascii: "\\") }

  var json: [UInt8]? {
    let bytes = Array(utf8)
    return bytes.allSatisfy(Self.isPlain) ? [Self.quote] + bytes + [Self.quote] : nil
  }

  init?(json: [UInt8]) {
    guard json.count >= 2, json.first == Self.quote, json.last == Self.quote else { return nil }
    let text = json[1..<json.count - 1]
    guard text.allSatisfy(Self.isPlain) else { return nil }
    self.init(validating: text, as: UTF8.self)
  }
}

extension Int: FastJSONPrimitive {
  var json: [UInt8]? { Array(String(self).utf8) }

  init?(json: [UInt8]) {
    guard json.first != UInt8(ascii: "+") else { return nil }
    self.init(String(decoding: json, as: UTF8.self))
  }
}

extension Bool: FastJSONPrimitive {
  var json: [UInt8]? { Array((self ? "true" : "false").utf8) }

  init?(json: [UInt8]) { self.init(String(decoding: json, as: UTF8.self)) }
}
