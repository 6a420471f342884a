#if GRPC
public import Shoal
public import SwiftProtobuf

/// A Protobuf message that members send each other and keep in stores.
///
/// Declare each message once. After that, it can be used wherever a `Codable` value can:
///
/// ```swift
/// extension Shop_Order: ProtobufMessage {}
/// ```
/// Values are sent in Protobuf's binary format, under the name that the message has in its .proto file, such as
/// `shop.Order`.
public protocol ProtobufMessage: SwiftProtobuf.Message, ByteCodable, NamedMessage {}

extension ProtobufMessage {
  /// The message's full name in its .proto file.
  public static var messageName: String { protoMessageName }

  /// Decodes a message from Protobuf's binary format.
  public init(encodedBytes bytes: [UInt8]) throws { try self.init(serializedBytes: bytes) }

  /// Encodes the message in Protobuf's binary format. Equal messages have equal bytes.
  public func encodedBytes() throws -> [UInt8] {
    var options = BinaryEncodingOptions()
    options.useDeterministicOrdering = true
    return try serializedBytes(options: options)
  }
}
#endif
