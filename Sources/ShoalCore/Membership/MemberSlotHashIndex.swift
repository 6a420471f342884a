/// Finds members in the member table by a 64-bit hash. It is a hash table with open addressing, linear probing, and
/// four bytes for each entry.
///
/// An entry holds the member's slot (its index in the member table) and ten bits of the hash. So a search finds a wrong
/// slot only once in a thousand entries, and the caller must compare the member with what it looks for. A search reads
/// a few neighbouring entries, whatever the number of members.
///
/// At most four fifths of the entries are used. Then `insert` fails, and the owner must call `reset` and insert all
/// slots again. After a reset there is room for a quarter more. So a member costs 6.25 bytes at most, except in small
/// tables.
package struct MemberSlotHashIndex {
  private var entries: [UInt32] = []
  /// The number of entries that hold a slot or the mark `removed`.
  private var used = 0

  /// The bits of an entry that hold the slot: 22 bits, enough for four million. There are at most a million members and
  /// a million tombstones.
  private static let slotMask: UInt32 = 0x3F_FFFF
  private static let empty = UInt32.max
  /// The value of a table entry whose slot was removed. A search continues after it.
  private static let removed = UInt32.max - 1

  package init() {}

  var byteCount: Int { entries.count * MemoryLayout<UInt32>.stride }

  /// Makes room for `count` entries and a quarter more, all empty.
  package mutating func reset(for count: Int) {
    let capacity = (count + count / 4 + 8) * 5 / 4
    entries.removeAll(keepingCapacity: entries.capacity >= capacity && entries.capacity < 2 * capacity)
    entries.reserveCapacity(capacity)
    for _ in 0..<capacity { entries.append(Self.empty) }
    used = 0
  }

  /// Inserts a slot that is not in the table yet. Returns false when there is no room.
  package mutating func insert(_ index: SlotIndex, hash: UInt64) -> Bool {
    guard (used + 1) * 5 <= entries.count * 4 else { return false }
    var position = home(of: hash)
    while entries[position] < Self.removed { position = next(after: position) }
    if entries[position] == Self.empty { used += 1 }
    entries[position] = Self.entry(index, hash: hash)
    return true
  }

  /// Removes a slot that was inserted under the same hash.
  package mutating func remove(_ index: SlotIndex, hash: UInt64) {
    let wanted = Self.entry(index, hash: hash)
    var position = home(of: hash)
    while entries[position] != Self.empty {
      if entries[position] == wanted {
        entries[position] = Self.removed
        return
      }
      position = next(after: position)
    }
  }

  // MARK: Searching for slots by their hash

  /// The state of a search through the entries of one hash. The search ends at an empty entry, which always exists.
  package struct Walk: BitwiseCopyable {
    fileprivate var position: Int
    fileprivate let tag: UInt32
  }

  package func walk(_ hash: UInt64) -> Walk { Walk(position: home(of: hash), tag: Self.tag(of: hash)) }

  /// Returns the next slot that probably has the wanted hash. It is not certain, because the table stores only a part
  /// of each hash. Nil when there are no more.
  package func next(_ walk: inout Walk) -> SlotIndex? {
    guard !entries.isEmpty else { return nil }
    while true {
      let entry = entries[walk.position]
      if entry == Self.empty { return nil }
      walk.position = next(after: walk.position)
      if entry & ~Self.slotMask == walk.tag, entry != Self.removed {
        return SlotIndex(Int32(truncatingIfNeeded: entry & Self.slotMask))
      }
    }
  }

  /// Returns the position where the search for a hash begins. The hash's high bits decide it, because some of its low
  /// bits are stored in the entry.
  private func home(of hash: UInt64) -> Int {
    Int(truncatingIfNeeded: hash.multipliedFullWidth(by: UInt64(entries.count)).high)
  }

  private func next(after position: Int) -> Int { position + 1 == entries.count ? 0 : position + 1 }

  private static func tag(of hash: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: hash) & ~slotMask }

  private static func entry(_ index: SlotIndex, hash: UInt64) -> UInt32 {
    tag(of: hash) | UInt32(truncatingIfNeeded: index.raw) & slotMask
  }
}
