import ShoalCore

/// The processes whose datagrams are accepted, and which of their packet counters were seen. So no datagram is accepted
/// twice. Counters are remembered for a sender's present salt (a random number in its datagrams) and for the one
/// before.
///
/// A few active senders have a `ReplayWindow`, which remembers single counters. For all others only the highest counter
/// is kept, and everything up to it is refused, seen or not.
///
/// At most `limit` processes fit. When the table is full, processes without a membership record are removed. Living and
/// dead members stay as long as their records.
struct SenderReplayTable {
  /// The packet counters that were seen from one sender under one salt, a random number that the sender draws at its
  /// start.
  private struct Seen: BitwiseCopyable {
    var salt: UInt64
    /// Packets with counters up to this one are refused. Not used while a `ReplayWindow` remembers the single counters.
    var highest: UInt64 = 0
    /// Index in `windows` of the replay window for this sender and salt; -1 if there is none.
    var window: Int16 = -1
    /// Whether no datagram was seen under this salt yet, so that any counter may come first. Not used while a
    /// `ReplayWindow` remembers the single counters.
    var isFresh: Bool
  }

  private struct Sender: BitwiseCopyable {
    var id: NodeID
    var seen: Seen
    /// Whether the sender has proved a salt that is not in its membership record. From then on, the salt in the record
    /// is not accepted without proof, because the record may be an old version that has arrived late.
    var isAheadOfRecord = false
  }

  /// The sender and the salt that a `ReplayWindow` belongs to.
  private struct Lease: BitwiseCopyable {
    var handle: UInt64
    var salt: UInt64
  }

  /// The largest number of processes in the table, at some 50 bytes each. Datagrams of further processes are refused
  /// and counted. The default limits of members and tombstones fit.
  static let limit = 262_144 + 16_384
  /// Number of `ReplayWindow`s, of 160 bytes each. When all are in use, the next sender gets the window that was
  /// assigned first.
  static let windowLimit = 32
  /// Shortest time between two removals of unknown processes, because each one passes over the whole table.
  private static let sweepInterval = Nanoseconds.seconds(1)

  private var slots = MemberSlotHashIndex()
  private var senders: [Sender] = []
  /// For each sender that has changed its salt, the counters seen under the previous one. The key is the sender's
  /// handle, the first half of its NodeID.
  private var formers: [UInt64: Seen] = [:]
  private var windows: [ReplayWindow] = []
  private var leases: [Lease] = []
  private var nextWindow = 0
  private var sweptAt: Instant?

  enum Verdict: BitwiseCopyable {
    /// The datagram is new: its counter was not seen yet under the sender's current salt.
    case fresh(slot: Int)
    /// The datagram is new: its counter was not seen yet under the sender's previous salt.
    case freshFormer(slot: Int)
    case replayed
    /// The table does not have the sender, or has only other salts of it.
    case unproven
  }

  /// Decides whether a datagram is new by its counter, before the datagram is opened. Changes nothing.
  func verdict(handle: UInt64, salt: UInt64, counter: UInt64) -> Verdict {
    guard let slot = find(handle) else { return .unproven }
    if senders[slot].seen.salt == salt {
      return accepts(counter, after: senders[slot].seen) ? .fresh(slot: slot) : .replayed
    }
    guard let former = formers[handle], former.salt == salt else { return .unproven }
    return accepts(counter, after: former) ? .freshFormer(slot: slot) : .replayed
  }

  private func accepts(_ counter: UInt64, after seen: Seen) -> Bool {
    if seen.window >= 0 { return windows[Int(seen.window)].accepts(counter) }
    return seen.isFresh || counter > seen.highest
  }

  /// Marks the counter of an authenticated datagram and returns the sender. Nil for replays and unproven senders.
  mutating func mark(_ verdict: Verdict, counter: UInt64) -> NodeID? {
    switch verdict {
    case .fresh(let slot):
      let id = senders[slot].id
      if senders[slot].seen.window < 0 {
        senders[slot].seen.window = takeWindow(for: senders[slot].seen, handle: id.handle)
      }
      windows[Int(senders[slot].seen.window)].mark(counter)
      return id
    case .freshFormer(let slot):
      let id = senders[slot].id
      guard var former = formers[id.handle] else { return nil }
      if former.window < 0 {
        former.window = takeWindow(for: former, handle: id.handle)
        formers[id.handle] = former
      }
      windows[Int(former.window)].mark(counter)
      return id
    case .replayed, .unproven: return nil
    }
  }

  /// Assigns a `ReplayWindow` that continues from the highest counter of this salt. When all are in use, the oldest
  /// assignment ends: its sender loses the window, and only its highest counter stays.
  private mutating func takeWindow(for seen: Seen, handle: UInt64) -> Int16 {
    let window = seen.isFresh ? ReplayWindow() : ReplayWindow(after: seen.highest)
    let lease = Lease(handle: handle, salt: seen.salt)
    if windows.count < Self.windowLimit {
      windows.append(window)
      leases.append(lease)
      return Int16(windows.count - 1)
    }
    let place = nextWindow
    nextWindow = (nextWindow + 1) % Self.windowLimit
    endLease(at: place)
    windows[place] = window
    leases[place] = lease
    return Int16(place)
  }

  private mutating func endLease(at place: Int) {
    let lease = leases[place]
    func isOver(_ seen: Seen) -> Bool { seen.window == Int16(place) && seen.salt == lease.salt }
    func closed(_ seen: Seen) -> Seen {
      Seen(salt: seen.salt, highest: windows[place].highest, isFresh: windows[place].isFresh)
    }
    if let slot = find(lease.handle), isOver(senders[slot].seen) {
      senders[slot].seen = closed(senders[slot].seen)
    } else if let former = formers[lease.handle], isOver(former) {
      formers[lease.handle] = closed(former)
    }
  }

  /// Accepts datagrams under a salt that the table does not have yet.
  ///
  /// - Parameters:
  ///   - counter: the highest counter that counts as seen; nil when nothing was seen under this salt.
  ///   - recordSalt: the salt in the sender's record. The counters seen under this salt are kept. Otherwise the record
  ///     alone would make the salt acceptable again, and old datagrams would be accepted twice.
  /// - Returns: false when the table is full.
  mutating func open(
    _ id: NodeID, salt: UInt64, after counter: UInt64?, recordSalt: UInt64?, now: Instant,
    known: (UInt64) -> DatagramSenderInfo?
  ) -> Bool {
    let seen = Seen(salt: salt, highest: counter ?? 0, isFresh: counter == nil)
    let isAhead = counter != nil && recordSalt != salt
    if let slot = find(id.handle) {
      if senders[slot].id == id {
        senders[slot].isAheadOfRecord = isAhead
        if formers[id.handle]?.salt != recordSalt || recordSalt == nil {
          formers[id.handle] = senders[slot].seen
        }
        senders[slot].seen = seen
        return true
      }
      // Two processes have the same handle of 64 random bits. The process with the latest proof stays.
      forget(senders[slot].id)
    }
    if senders.count >= Self.limit { sweep(now: now, known: known) }
    guard senders.count < Self.limit else { return false }
    // The array grows by an eighth only. Doubling it would waste memory, and copies are rare enough.
    if senders.count == senders.capacity { senders.reserveCapacity(senders.count + senders.count / 8 + 8) }
    senders.append(Sender(id: id, seen: seen, isAheadOfRecord: isAhead))
    enter(senders.count - 1)
    return true
  }

  /// Whether a salt is accepted without proof because it is in the sender's membership record. This is safe if no
  /// datagram under the salt was accepted before.
  func trustsRecord(of handle: UInt64) -> Bool {
    guard let slot = find(handle) else { return true }
    return !senders[slot].isAheadOfRecord
  }

  mutating func forget(_ id: NodeID) {
    guard let slot = find(id.handle), senders[slot].id == id else { return }
    slots.remove(SlotIndex(slot), hash: Self.hash(of: id.handle))
    formers[id.handle] = nil
    let last = senders.removeLast()
    guard slot < senders.count else { return }
    slots.remove(SlotIndex(senders.count), hash: Self.hash(of: last.id.handle))
    senders[slot] = last
    enter(slot)
  }

  private func find(_ handle: UInt64) -> Int? {
    var walk = slots.walk(Self.hash(of: handle))
    while let index = slots.next(&walk) {
      if senders[index.position].id.handle == handle { return index.position }
    }
    return nil
  }

  private mutating func enter(_ slot: Int) {
    if slots.insert(SlotIndex(slot), hash: Self.hash(of: senders[slot].id.handle)) { return }
    slots.reset(for: senders.count)
    for slot in senders.indices {
      _ = slots.insert(SlotIndex(slot), hash: Self.hash(of: senders[slot].id.handle))
    }
  }

  private static func hash(of handle: UInt64) -> UInt64 { StableHash.finalize(handle) }

  /// Makes room in the table: removes processes without a membership record.
  private mutating func sweep(now: Instant, known: (UInt64) -> DatagramSenderInfo?) {
    if let sweptAt, now.since(sweptAt) < Self.sweepInterval { return }
    sweptAt = now
    let unknown = senders.filter { known($0.id.handle)?.id != $0.id }
    for sender in unknown { forget(sender.id) }
  }
}
