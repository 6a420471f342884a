/// Number of a connection. Connections that this process dials have odd numbers, and those that it accepts have even
/// ones.
package struct StreamID: Hashable, Sendable, BitwiseCopyable {
  package let raw: UInt64
  package init(_ raw: UInt64) { self.raw = raw }

  /// Replaces SipHash in sets and dictionaries, as for `NodeID`. No peer chooses a StreamID.
  package func _rawHashValue(seed: Int) -> Int {
    Int(truncatingIfNeeded: StableHash.combine(UInt64(truncatingIfNeeded: seed), raw))
  }
}

/// Number of a request to look up a host name.
package struct DNSLookupID: Hashable, Sendable, BitwiseCopyable {
  package let raw: UInt64
  package init(_ raw: UInt64) { self.raw = raw }
}
