/// The processes to which this member has recently sent datagrams, by their handles (halves of NodeIDs). Only these
/// processes have a reason to ask this member to prove itself.
///
/// Each handle has a fixed place in the table, so a later receiver may displace an earlier one. The challenge of the
/// earlier one is then refused, and comes again after the next datagram. Nothing is allocated after the start.
struct RecentDatagramRecipients {
  static let limit = 128

  private var handles = [UInt64](repeating: 0, count: RecentDatagramRecipients.limit)

  mutating func note(_ handle: UInt64) { handles[Self.place(handle)] = handle }

  func contains(_ handle: UInt64) -> Bool { handles[Self.place(handle)] == handle }

  /// The place of a handle in the table. Handles are random, so their low bits spread well. The lowest bit is left out,
  /// because it is always set.
  private static func place(_ handle: UInt64) -> Int { Int((handle >> 1) % UInt64(limit)) }
}
