import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// A conflict-free replicated data type: a value that all members can change at once, because any two states merge.
///
/// ```swift
/// struct HighScore: CRDT {
///   var points = 0
///   mutating func merge(_ other: HighScore) { points = max(points, other.points) }
/// }
/// ```
/// Only `init()` and `merge` are required. With the defaults of the other requirements, updates and repairs send the
/// whole value. Values are encoded as JSON, unless the type is `ByteCodable`.
public protocol CRDT: Codable, Equatable, Sendable {
  /// Creates the empty state. Merging it into another state must change nothing.
  init()

  /// Adds what another replica of the same value knows. It must be commutative, associative and idempotent.
  mutating func merge(_ other: Self)

  /// Returns a state that gives this one when it is merged into `earlier`. Default: the whole state.
  func delta(since earlier: Self) -> Self

  /// One hash for each part of the state, in any order. Equal parts must have equal hashes in all processes, so do not
  /// use `hashValue`. Default: one hash of the whole state's JSON.
  var digests: [UInt64] { get }

  /// Returns a state that has at least the parts with these digests. Default: the whole state.
  func parts(with digests: Set<UInt64>) -> Self

  /// Drops the metadata of earlier processes. A member calls it once, after it has loaded the value. A type that
  /// contains other CRDTs passes the call on to them. Default: does nothing.
  mutating func compact()
}

extension CRDT {
  public func delta(since earlier: Self) -> Self { self }
  public func parts(with digests: Set<UInt64>) -> Self { self }
  public mutating func compact() {}

  public var digests: [UInt64] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    return [Hash.of((try? encoder.encode(self)) ?? Data())]
  }

  init(decoding bytes: [UInt8]) throws { self = try JSONMessageSerializer().decode(Self.self, from: bytes) }

  func encoded() throws -> [UInt8] { try JSONMessageSerializer().encode(self) }
}
