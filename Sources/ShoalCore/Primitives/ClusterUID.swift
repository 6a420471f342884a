/// The unique ID of a cluster with a quorum. Members with different UIDs refuse each other, even if their clusters have
/// equal names and keys.
package struct ClusterUID: Hashable, Sendable, BitwiseCopyable, CustomStringConvertible {
  package let raw: UInt64

  package init(_ raw: UInt64) { self.raw = raw }

  /// Derives the UID from a coordinator's term. NodeIDs are random, so no other cluster has had that term.
  init(epoch: UInt64, coordinator: NodeID) {
    raw = StableHash.combine(StableHash.combine(coordinator.high, coordinator.low), epoch)
  }

  /// Parses 16 hexadecimal digits.
  package init?(_ text: String) {
    guard text.utf8.count == 16, text.allSatisfy(\.isHexDigit), let raw = UInt64(text, radix: 16) else { return nil }
    self.raw = raw
  }

  package var description: String {
    let digits = String(raw, radix: 16)
    return String(repeating: "0", count: 16 - digits.utf8.count) + digits
  }
}
