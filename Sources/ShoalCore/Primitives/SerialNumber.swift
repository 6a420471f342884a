/// A number that this process has given to one of its messages or calls, as a key of sets and dictionaries.
package struct SerialNumber: Hashable, Comparable, Sendable, BitwiseCopyable {
  package let raw: UInt64
  package init(_ raw: UInt64) { self.raw = raw }

  package static func < (left: Self, right: Self) -> Bool { left.raw < right.raw }

  /// Replaces SipHash in sets and dictionaries, as for `NodeID`. Peers cannot choose the stored keys, so they cannot
  /// force collisions.
  package func _rawHashValue(seed: Int) -> Int {
    Int(truncatingIfNeeded: StableHash.combine(UInt64(truncatingIfNeeded: seed), raw))
  }
}
