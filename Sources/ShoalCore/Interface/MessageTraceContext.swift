/// Trace context of a message: a few names with values, for the receiving process.
///
/// On the wire, a context is its length, and then names and values in turn. An empty context takes no bytes.
package struct MessageTraceContext: Sendable, Hashable {
  package struct Field: Sendable, Hashable {
    package let key: String
    package let value: String

    package init(key: String, value: String) {
      self.key = key
      self.value = value
    }

    /// Whether peers accept the field. Strings on the wire hold no control characters.
    fileprivate var isValid: Bool {
      !key.isEmpty && WireTextValidator.isValid(key) && WireTextValidator.isValid(value)
    }

    /// Size of the field in bytes, with two bytes for each length.
    fileprivate var byteCount: Int { key.utf8.count + value.utf8.count + 4 }
  }

  /// Limit for all fields together, in bytes. The sender leaves out fields beyond it. A longer context from a peer ends
  /// the connection.
  package static let byteLimit = 512

  package private(set) var fields: [Field] = []

  package init() {}

  package var isEmpty: Bool { fields.isEmpty }

  package subscript(key: String) -> String? { fields.first { $0.key == key }?.value }

  /// Adds a field, or replaces the field of this key. Does nothing when the field would not fit, or has control
  /// characters.
  package mutating func set(_ value: String, for key: String) {
    let field = Field(key: key, value: value)
    let others = fields.filter { $0.key != key }
    guard field.isValid, others.reduce(field.byteCount, { $0 + $1.byteCount }) <= Self.byteLimit else { return }
    fields = others + [field]
  }

  func write(to bytes: inout [UInt8]) {
    var content: [UInt8] = []
    for field in fields {
      content.writeString(field.key)
      content.writeString(field.value)
    }
    bytes.writeVarint(UInt64(content.count))
    bytes.append(contentsOf: content)
  }

  init(from reader: inout ByteReader) throws(WireError) {
    let length = try reader.readLength()
    guard length <= Self.byteLimit else { throw .malformed }
    var content = ByteReader(try reader.readSpan(length))
    while !content.isAtEnd {
      let key = try content.readStringIfValid(limit: Self.byteLimit)
      let value = try content.readStringIfValid(limit: Self.byteLimit)
      // An unreadable field is left out, so that its message still arrives.
      if let key, let value { fields.append(Field(key: key, value: value)) }
    }
  }
}
