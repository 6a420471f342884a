/// The identity of one process: 128 random bits, generated at every start.
///
/// A process that restarts under the same name has another `NodeID`. NodeIDs are ordered by their bits, high half
/// first. This order decides between members that joined at the same time.
public struct NodeID: Hashable, Comparable, Sendable, BitwiseCopyable {
  /// The first 8 of the 16 bytes.
  public let high: UInt64
  /// The last 8 of the 16 bytes.
  public let low: UInt64

  /// Makes an identity from the two halves of its 16 bytes.
  public init(high: UInt64, low: UInt64) {
    self.high = high
    self.low = low
  }

  /// The part of the identity that a datagram carries unencrypted, so that receivers can look up the sender.
  package var handle: UInt64 { high }

  /// All zero, for no particular process, as when the identity of a dialled seed is not known yet. Never drawn.
  package static var unknown: NodeID { NodeID(high: 0, low: 0) }

  public static func < (left: NodeID, right: NodeID) -> Bool {
    (left.high, left.low) < (right.high, right.low)
  }

  /// An unofficial hook of the standard library: sets and dictionaries call it instead of SipHash, which is slow for
  /// several look-ups per message. SipHash guards against chosen keys, but only holders of the cluster key choose
  /// NodeIDs.
  public func _rawHashValue(seed: Int) -> Int {
    Int(truncatingIfNeeded: StableHash.combine(StableHash.combine(UInt64(truncatingIfNeeded: seed), high), low))
  }

  /// Draws an identity from the given generator.
  package init(drawnFrom random: inout PRNG) {
    self.init(high: random.next() | 1, low: random.next())
  }
}

extension NodeID: CustomStringConvertible, LosslessStringConvertible {
  /// The identity as 32 lower-case hexadecimal digits.
  public var description: String { Hexadecimal.digits(high) + Hexadecimal.digits(low) }

  /// The first eight hexadecimal digits of the identity, for logs that people read.
  public var short: String { String(Hexadecimal.digits(high).prefix(8)) }

  public init?(_ description: String) {
    guard description.utf8.count == 32,
      let high = UInt64(description.prefix(16), radix: 16),
      let low = UInt64(description.suffix(16), radix: 16)
    else { return nil }
    self.init(high: high, low: low)
  }
}

/// Fixed-width hexadecimal without Foundation.
package enum Hexadecimal {
  /// `value` as 16 lower-case hexadecimal digits.
  package static func digits(_ value: UInt64) -> String {
    let digits = String(value, radix: 16)
    return String(repeating: "0", count: 16 - digits.utf8.count) + digits
  }
}
