/// A member's status, since when it has that status, and the number of the latest update about it, packed into eight
/// bytes.
struct PackedStatus: BitwiseCopyable {
  // From the lowest bit: two bits of status, twenty of the update token, and forty-two of the time at which the status
  // began.
  private var packed: UInt64

  private static let tokenMask: UInt64 = 0xF_FFFF

  /// The value for a slot that was never occupied. It does not count as living.
  static var unused: PackedStatus { PackedStatus(packed: UInt64(MemberStatus.left.rawValue)) }

  private init(packed: UInt64) { self.packed = packed }

  var status: MemberStatus { MemberStatus(rawValue: UInt8(truncatingIfNeeded: packed & 3)) ?? .left }
  /// When the member's status last changed here, in wall clock milliseconds.
  var since: UInt64 { packed >> 22 }
  /// The number of the latest update about the member. It rises with each update, so that queued entries with a lower
  /// number are known to be outdated. After a million it starts again, which is safe, because an entry leaves the queue
  /// after a few hundred updates at most.
  var updateToken: UInt32 { UInt32(truncatingIfNeeded: packed >> 2 & Self.tokenMask) }

  /// - Parameter since: wall clock milliseconds. Only 42 bits are kept, which is enough until 2109.
  mutating func change(to status: MemberStatus, since: UInt64) {
    packed = since << 22 | UInt64(updateToken) << 2 | UInt64(status.rawValue)
  }

  /// Marks the slot as free. The update token is not reset, but goes on rising for the next member in this slot.
  mutating func vacate() { change(to: .left, since: 0) }

  mutating func raiseUpdateToken() {
    let raised = (UInt64(updateToken) &+ 1) & Self.tokenMask
    packed = packed & ~(Self.tokenMask << 2) | raised << 2
  }
}
