/// The encoding of one-way messages, broadcasts and publications. Values of `[UInt8]` travel as they are.
extension MessageSender {
  /// Returns the bytes of a value, and the options to send them with.
  func payload<Value: Encodable>(of value: Value, options: SendOptions) throws(MessageError) -> ([UInt8], SendOptions) {
    // A cast alone would accept an empty array of any type.
    if Value.self == [UInt8].self || Value.self == [UInt8]?.self, let bytes = value as? [UInt8] {
      return (bytes, options)
    }
    return (try encode(value), options.naming(Value.self))
  }
}

extension MessageSerializer {
  /// Decodes the bytes that `MessageSender.payload(of:options:)` has returned.
  ///
  /// Bytes that are the encoding of an array are decoded, since a sender may have encoded them by itself.
  func decode<Value: Decodable>(_ type: Value.Type, fromPayload bytes: [UInt8]) throws -> Value {
    do { return try decode(type, from: bytes) } catch {
      guard type == [UInt8].self || type == [UInt8]?.self, let value = bytes as? Value else { throw error }
      return value
    }
  }
}
