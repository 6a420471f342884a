import NIOCore
import Shoal

struct MalformedBytes: Error, CustomStringConvertible {
  let description = "the data is damaged, or was written by a later version of Shoal"
}

/// The fields of Raft's messages and records. Numbers are variable-length integers (RFC 9000 §16).
extension ByteBuffer {
  /// Numbers are below this limit, so that no sum of two overflows.
  static let numberLimit = 1 << 60

  static func encode(_ write: (inout ByteBuffer) -> Void) -> [UInt8] {
    var buffer = ByteBuffer()
    buffer.reserveCapacity(256)
    write(&buffer)
    return Array(buffer: buffer)
  }

  mutating func put(_ numbers: Int...) { for number in numbers { writeEncodedInteger(number, strategy: .quic) } }
  mutating func put(_ text: String) { put(Array(text.utf8)) }
  mutating func put(_ id: NodeID) { writeMultipleIntegers(id.high, id.low) }

  mutating func put(_ bytes: [UInt8]) {
    put(bytes.count)
    writeBytes(bytes)
  }

  mutating func put<Element>(_ list: [Element], each write: (inout ByteBuffer, Element) -> Void) {
    put(list.count)
    for element in list { write(&self, element) }
  }

  mutating func number() throws -> Int {
    guard let number = readEncodedInteger(as: Int.self, strategy: .quic), number < Self.numberLimit else {
      throw MalformedBytes()
    }
    return number
  }

  mutating func flag() throws -> Bool { try number() != 0 }
  mutating func text() throws -> String { String(decoding: try block(), as: UTF8.self) }

  mutating func id() throws -> NodeID {
    guard let (high, low) = readMultipleIntegers(as: (UInt64, UInt64).self) else { throw MalformedBytes() }
    return NodeID(high: high, low: low)
  }

  mutating func block() throws -> [UInt8] {
    guard let bytes = readBytes(length: try number()) else { throw MalformedBytes() }
    return bytes
  }

  mutating func list<Element>(_ read: (inout ByteBuffer) throws -> Element) throws -> [Element] {
    let count = try number()
    guard count <= readableBytes else { throw MalformedBytes() }
    return try (0..<count).map { _ in try read(&self) }
  }
}
