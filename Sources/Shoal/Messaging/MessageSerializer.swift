#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Encodes and decodes values. All members of a mesh must use serializers that understand each other.
public protocol MessageSerializer: Sendable {
  /// Encodes a value. If this throws, the call that sends fails with `.notEncodable`.
  func encode(_ value: some Encodable) throws -> [UInt8]
  /// Decodes a value that another process has encoded.
  func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value
}

/// Encodes and decodes values as JSON, with Foundation, except values of `ByteCodable` types. The default.
///
/// - `Optional.some(nil)` arrives as nil, because JSON has only one `null`. Use an enum to tell the two apart.
/// - A subscriber of the type `[UInt8]` or `[UInt8]?` decodes bytes that happen to be a value's encoding, such as
///   `[1]`, because a publisher may have encoded them itself. So does a message handler with `named:`. A handler
///   without a type gets all bytes as they are.
public struct JSONMessageSerializer: MessageSerializer {
  /// Creates a serializer with the defaults of `JSONEncoder` and `JSONDecoder`.
  public init() {}

  /// Writes a value as JSON, or as its own bytes if its type is `ByteCodable`.
  public func encode(_ value: some Encodable) throws -> [UInt8] {
    if let value = value as? any ByteCodable { return try value.encodedBytes() }
    return Array(try JSONEncoder().encode(value))
  }

  /// Reads a value that `encode` has written.
  public func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
    if let own = type as? any ByteCodable.Type, let value = try own.init(encodedBytes: bytes) as? Value { return value }
    return try JSONDecoder().decode(type, from: Data(bytes))
  }
}
