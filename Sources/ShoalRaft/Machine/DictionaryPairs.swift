import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Computes a checksum of which key has which value, for the dictionaries whose JSON does not show that.
///
/// Swift encodes a dictionary as one array of keys and values, unless its keys are texts or integers. JSON cannot tell
/// that array from a set. This encoder writes nothing: it visits a value, and finds those dictionaries by their types.
struct DictionaryPairs: Encoder, SingleValueEncodingContainer {
  private final class Sum {
    var value: UInt64?
  }

  private let sum = Sum()
  private(set) var codingPath: [any CodingKey] = []
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  /// Returns nil if the value has none of those dictionaries.
  static func checksum(of value: some Encodable) throws -> UInt64? {
    let encoder = DictionaryPairs()
    try encoder.encode(value)
    return encoder.sum.value
  }

  func encode<Value: Encodable>(_ value: Value) throws {
    guard !isScalar(Value.self) else { return }
    if Value.self is any PairList.Type, let pairs = try (value as? any PairList)?.encodedPairs() {
      sum.value = (sum.value ?? 0) &+ (UnknownFields.checksum(ofJSON: pairs) ?? 0)
    }
    try value.encode(to: self)
  }

  func encodeNil() {}
  func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> { .init(Keyed(encoder: self)) }
  func unkeyedContainer() -> any UnkeyedEncodingContainer { Unkeyed(encoder: self) }
  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  private func at(_ key: any CodingKey) -> Self {
    var encoder = self
    encoder.codingPath.append(key)
    return encoder
  }

  private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: DictionaryPairs
    var codingPath: [any CodingKey] { encoder.codingPath }

    func encode(_ value: some Encodable, forKey key: Key) throws { try encoder.at(key).encode(value) }
    func encodeNil(forKey key: Key) {}
    func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) -> KeyedEncodingContainer<Nested> {
      encoder.at(key).container(keyedBy: type)
    }
    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { encoder.at(key).unkeyedContainer() }
    func superEncoder() -> any Encoder { encoder.at("super".codingKey) }
    func superEncoder(forKey key: Key) -> any Encoder { encoder.at(key) }
  }

  private struct Unkeyed: UnkeyedEncodingContainer {
    let encoder: DictionaryPairs
    var count = 0
    var codingPath: [any CodingKey] { encoder.codingPath }

    private mutating func next() -> DictionaryPairs {
      count += 1
      return encoder.at((count - 1).codingKey)
    }

    mutating func encode(_ value: some Encodable) throws { try next().encode(value) }
    mutating func encodeNil() { count += 1 }
    mutating func nestedContainer<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
      next().container(keyedBy: type)
    }
    mutating func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { next().unkeyedContainer() }
    mutating func superEncoder() -> any Encoder { next() }
  }
}

/// Whether the values of a type contain no dictionary, and share no mutable state.
func isScalar(_ type: Any.Type) -> Bool {
  type == String.self || type == Int.self || type == Bool.self || type == Data.self || type == URL.self
    || type == [UInt8].self || type is any Numeric.Type && !(type is AnyClass)
}

private protocol PairList {
  /// Returns JSON with an object for each pair; nil if the dictionary's own JSON shows the pairs, or it is empty.
  func encodedPairs() throws -> [UInt8]?
}

extension Dictionary: PairList where Key: Encodable, Value: Encodable {
  private struct Pair: Encodable {
    let key: Key
    let value: Value
  }

  fileprivate func encodedPairs() throws -> [UInt8]? {
    guard !isEmpty, !(Key.self is any CodingKeyRepresentable.Type) else { return nil }
    return try JSONMessageSerializer().encode(map { Pair(key: $0.key, value: $0.value) })
  }
}
