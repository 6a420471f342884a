#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// A type that brings its own encoding, such as Protobuf. Its values are sent and stored as the bytes of that encoding,
/// while values of other types become JSON.
///
/// ```swift
/// struct Picture: ByteCodable {
///   var pixels: [UInt8]
///   init(encodedBytes bytes: [UInt8]) { pixels = bytes }
///   func encodedBytes() -> [UInt8] { pixels }
/// }
/// ```
/// The protocol makes the type `Codable`, so its values can be sent, answered, published, stored and passed to actors
/// like all others. Inside another `Codable` value, and with any serializer other than `JSONMessageSerializer`, a value
/// of the type is one `Data`.
///
/// All programs that exchange the type must encode it in the same way. They find its handlers by its name, see
/// `NamedMessage`.
public protocol ByteCodable: Codable {
  /// Decodes a value. The bytes come from another process, possibly of another release, so check them.
  ///
  /// - Throws: any error when the bytes are not a value of this type. A request then fails with `.notDecodable`, and
  ///   other messages are logged.
  init(encodedBytes bytes: [UInt8]) throws
  /// Encodes the value. If this throws, the call that sends fails with `.notEncodable`.
  ///
  /// An encoder for `Codable` values, given this value, would call this function again without end. Give it the value's
  /// properties instead.
  func encodedBytes() throws -> [UInt8]
}

extension ByteCodable {
  /// Decodes a value that is part of another one.
  public init(from decoder: any Decoder) throws {
    try self.init(encodedBytes: Array(decoder.singleValueContainer().decode(Data.self)))
  }

  /// Encodes a value that is part of another one.
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(Data(encodedBytes()))
  }
}

/// Handlers can answer with an optional value, and callers can expect one. `nil` is sent as `null`, as in JSON, so a
/// value whose own bytes spell `null` arrives as nil.
extension Optional: ByteCodable where Wrapped: ByteCodable {
  /// Decodes an optional value.
  public init(encodedBytes bytes: [UInt8]) throws {
    self = bytes == Array("null".utf8) ? nil : try Wrapped(encodedBytes: bytes)
  }

  /// Encodes an optional value.
  public func encodedBytes() throws -> [UInt8] { try self?.encodedBytes() ?? Array("null".utf8) }
}
