public import Shoal

/// A value that is sent and stored in compressed form, so that long texts take less memory in stores.
///
/// ```swift
/// let pages = mesh.store("pages", of: Compressed<Page>.self)
/// try await pages.set("home", Compressed(page))
/// let page = try await pages.get("home")?.value.value
/// ```
/// The value becomes JSON of at most 16 MiB, which zlib compresses from 1 KiB on.
///
/// Do not put a secret and text from other people into one such value. The packets are encrypted, but their length
/// shows how much of the text occurs in the secret.
public struct Compressed<Value: Codable & Sendable>: ByteCodable, Sendable {
  /// Maximum number of bytes before compression. Longer values are refused, both when written and when read.
  private static var limit: Int { 1 << 24 }
  /// Values with fewer bytes are not compressed. They are written as they are, behind a zero byte.
  private static var least: Int { 1_024 }

  /// The value itself.
  public var value: Value

  /// Makes a value that is sent and stored in compressed form.
  public init(_ value: Value) { self.value = value }

  /// Decompresses and decodes a value.
  ///
  /// - Throws: `DecodingError` when the bytes are damaged, or decompress to more than 16 MiB.
  public init(encodedBytes bytes: [UInt8]) throws {
    guard let text = Self.text(of: bytes) else {
      let reason = "the bytes are not a compressed value of at most \(Self.limit) bytes"
      throw DecodingError.dataCorrupted(.init(codingPath: [], debugDescription: reason))
    }
    value = try JSONMessageSerializer().decode(Value.self, from: text)
  }

  /// Encodes and compresses the value.
  ///
  /// - Throws: `EncodingError` when the value has more than 16 MiB of JSON.
  public func encodedBytes() throws -> [UInt8] {
    let text = try JSONMessageSerializer().encode(value)
    guard text.count <= Self.limit else {
      let reason = "the value has \(text.count) bytes, but the limit is \(Self.limit)"
      throw EncodingError.invalidValue(value, .init(codingPath: [], debugDescription: reason))
    }
    return Self.bytes(of: text)
  }

  private static func text(of bytes: [UInt8]) -> [UInt8]? {
    bytes.first == 0 ? Array(bytes.dropFirst()) : Zlib.expand(bytes, limit: limit)
  }

  private static func bytes(of text: [UInt8]) -> [UInt8] {
    (text.count >= least ? Zlib.compress(text) : nil) ?? [0] + text
  }
}

extension Compressed: EmbeddedJSON {
  package func add(to next: [UInt8], unknownFieldsOf stored: [UInt8], _ former: Any) -> [UInt8]? {
    guard let text = Self.text(of: next) else { return nil }
    let whole = JSONMessageSerializer().add(
      to: text, of: value, unknownFieldsOf: Self.text(of: stored), (former as? Self)?.value)
    return whole == text || whole.count > Self.limit ? nil : Self.bytes(of: whole)
  }
}

extension Compressed: Equatable where Value: Equatable {}
extension Compressed: Hashable where Value: Hashable {}
