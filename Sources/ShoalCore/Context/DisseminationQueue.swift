/// Membership updates that wait to be sent along with other datagrams. Updates that were sent least often go first.
/// Among these, updates about suspected, dead and left members go first.
///
/// An entry only names a member. The member's state is encoded whenever the update is sent. A newer entry about a
/// member replaces the older one. An entry is removed after `sendLimit` sends.
///
/// Filling a datagram takes time in proportion to the bytes written, plus one step for each replaced entry that is
/// removed.
struct DisseminationQueue {
  private struct Entry: BitwiseCopyable {
    var index: SlotIndex
    var token: UInt32
  }

  /// Queued updates by how often they were sent. Each number of sends has two buckets: one for suspected, dead and left
  /// members, and one for living members.
  private var buckets: [Fifo<Entry>] = []
  private var sent: [(entry: Entry, bucket: Int)] = []
  private(set) var count = 0

  var isEmpty: Bool { count == 0 }

  /// Adds an update about a member. It counts as sent `sends` times already, for updates that need fewer repeats.
  mutating func enqueue(_ index: SlotIndex, sends: Int = 0, in members: inout Members) {
    let entry = Entry(index: index, token: members.nextUpdateToken(index))
    append(entry, bucket: 2 * sends + (members.status(index) == .alive ? 1 : 0))
    if count > 2 * members.table.slotCount + 64 { compact(members.table) }
  }

  /// Appends queued updates to a datagram until `limitBytes` is reached or none is left. Returns their number.
  ///
  /// - Parameter sendLimit: the number of sends after which an update leaves the queue.
  mutating func fill(
    _ bytes: inout [UInt8], limitBytes: Int, sendLimit: Int, skipping receiver: SlotIndex?,
    in table: borrowing MemberTable
  ) -> Int {
    guard count > 0 else { return 0 }
    sent.removeAll(keepingCapacity: true)
    var written = 0
    filling: for bucket in buckets.indices {
      while let entry = buckets[bucket].first {
        guard table.isOccupied(entry.index), table.updateToken(entry.index) == entry.token else {
          removeFirst(of: bucket)
          continue
        }
        // Leave out updates about the receiver of the datagram, because the caller writes them itself. Count them as
        // sent all the same. Otherwise they would stay in the queue for ever when there is no other receiver.
        if entry.index != receiver {
          let start = bytes.count
          bytes.writeField(FieldTag.update) { table.writeUpdate(about: entry.index, to: &$0) }
          guard bytes.count <= limitBytes else {
            bytes.removeSubrange(start...)
            break filling
          }
          written += 1
        }
        removeFirst(of: bucket)
        sent.append((entry, bucket))
      }
    }
    for (entry, bucket) in sent where bucket / 2 + 1 < sendLimit { append(entry, bucket: bucket + 2) }
    return written
  }

  mutating func removeAll() {
    buckets.removeAll(keepingCapacity: true)
    count = 0
  }

  private mutating func append(_ entry: Entry, bucket: Int) {
    while buckets.count <= bucket { buckets.append(Fifo()) }
    buckets[bucket].append(entry)
    count += 1
  }

  private mutating func removeFirst(of bucket: Int) {
    _ = buckets[bucket].popFirst()
    count -= 1
  }

  private mutating func compact(_ table: borrowing MemberTable) {
    count = 0
    for bucket in buckets.indices {
      buckets[bucket].removeAll { !table.isOccupied($0.index) || table.updateToken($0.index) != $0.token }
      count += buckets[bucket].count
    }
  }

  /// How often a member gossips each update while most updates spread along broadcast trees. An update that also
  /// spreads in another way counts as sent `followUpSends` times from the start, so it is gossiped less often.
  static let plainSendLimit = 4
  static let followUpSends = 2

  /// How often a member gossips each update without broadcast trees, as in memberlist: multiplier × ⌈log10(N + 1)⌉, at
  /// least the multiplier.
  static func sendLimit(multiplier: Int, members: Int) -> Int {
    multiplier * max(1, Int(FixedPoint.ceilingLog10(UInt64(members) + 1)))
  }
}
