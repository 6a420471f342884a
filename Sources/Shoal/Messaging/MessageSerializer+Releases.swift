#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Support for values whose types differ by some properties, because members of two releases read and write them. It
/// works for JSON objects and arrays; other values are left as they are.
extension MessageSerializer {
  /// Encodes a value that replaces stored bytes. Stored fields that `Value` does not know are kept, if the bytes are
  /// JSON or the value is `Compressed`.
  ///
  /// - Parameters:
  ///   - stored: the bytes to replace; nil when there are none.
  ///   - former: the value that was decoded from `stored`.
  public func encode<Value: Codable>(_ value: Value, inPlaceOf stored: [UInt8]?, _ former: Value?) throws -> [UInt8] {
    add(to: try encode(value), of: value, unknownFieldsOf: stored, former)
  }

  /// Encodes a value that replaces several stored ones, and keeps the unknown fields of each. Of a field that several
  /// have, the first one is kept.
  func encode<Value: Codable>(_ value: Value, inPlaceOf all: [(stored: [UInt8]?, former: Value?)]) throws -> [UInt8] {
    all.reduce(try encode(value)) { add(to: $0, of: value, unknownFieldsOf: $1.stored, $1.former) }
  }

  /// Adds the stored fields that `Value` does not know to `next`, an encoding of `value`.
  package func add<Value: Codable>(
    to next: [UInt8], of value: Value, unknownFieldsOf stored: [UInt8]?, _ former: Value?
  ) -> [UInt8] {
    guard let stored, let former else { return next }
    if Value.self is any ByteCodable.Type {
      return (value as? any EmbeddedJSON)?.add(to: next, unknownFieldsOf: stored, former) ?? next
    }
    guard "{[".utf8.contains(stored.first ?? 0), let known = try? encode(former),
      let whole = UnknownFields(in: stored, known: known)?.added(to: next), whole != next
    else { return next }
    // A type may read a field that it does not write, for instance one with an old name. Then the new value is used
    // without the stored fields.
    guard let result = read(whole, with: former), isEqual(result, value) else { return next }
    return whole
  }

  private func read<Value: Codable>(_ bytes: [UInt8], with defaults: Value) -> Value? {
    do { return try decode(Value.self, from: bytes) } catch {
      return decode(bytes, mending: error, from: defaults)?.value
    }
  }

  /// Whether two values have the same encoding, apart from its order; their type need not be `Equatable`.
  private func isEqual<Value: Encodable>(_ one: Value, _ other: Value) -> Bool {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    guard let one = try? encoder.encode(one), let other = try? encoder.encode(other) else { return false }
    return JSONFields.isEqual(ArraySlice(one), ArraySlice(other), isOrdered: false)
  }

  /// Decodes a value after a first attempt failed. Properties that are missing or have another form are taken from
  /// `defaults`.
  ///
  /// - Parameter error: the error of the first attempt.
  /// - Returns: nil when the defaults do not help. `replaced` is the number of existing properties that were replaced.
  func decode<Value: Codable>(
    _ stored: [UInt8], mending error: any Error, from defaults: Value
  ) -> (value: Value, replaced: Int)? {
    guard let standard = try? encode(defaults) else { return nil }
    var (text, failure, replaced) = (stored[...], error, 0)
    // Each round puts the default in place of one property that cannot be read.
    for _ in 0..<100 {
      guard let path = (failure as? DecodingError)?.path,
        let mended = JSONFields.mend(text, at: path[...], from: standard[...])
      else { return nil }
      text = mended.text
      if mended.hasReplaced { replaced += 1 }
      do { return (try decode(Value.self, from: Array(text)), replaced) } catch { failure = error }
    }
    return nil
  }
}

extension DecodingError {
  /// The names that lead to the field that could not be read; nil when they are not known.
  fileprivate var path: [String]? {
    switch self {
    case .keyNotFound(let key, let context): (context.codingPath + [key]).map(\.stringValue)
    case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context):
      context.codingPath.map(\.stringValue)
    @unknown default: nil
    }
  }
}
