/// The living members sorted by NodeID, as a ring: after the last comes the first. NodeIDs are random, so members lie
/// evenly on the ring.
///
/// Finding a member costs O(log members). New members wait in a list of their own, and are merged when the ring is used
/// next. Adding or removing a member moves 4 bytes for each member that lies behind it. Packets never cause this work,
/// unless they bring a member that joins or leaves.
struct MemberRing {
  private var sorted: [SlotIndex] = []
  /// New members that are not merged into `sorted` yet, in the order of their arrival.
  private var added: [SlotIndex]

  init(_ members: [SlotIndex] = []) { added = members }

  var count: Int { sorted.count + added.count }

  var byteCount: Int { (sorted.capacity + added.capacity) * MemoryLayout<SlotIndex>.stride }

  /// The member at an offset below `count`, in an arbitrary but reproducible order.
  func anyMember(_ offset: Int) -> SlotIndex {
    offset < sorted.count ? sorted[offset] : added[offset - sorted.count]
  }

  /// Adds a member that has become living and is not on the ring.
  mutating func insert(_ index: SlotIndex) { added.append(index) }

  /// Removes a member from the ring, since it is no longer living.
  mutating func remove(_ index: SlotIndex, in table: borrowing MemberTable) {
    settle(in: table)
    let place = place(of: table.id(index), in: table)
    if place < sorted.count, sorted[place] == index { sorted.remove(at: place) }
  }

  /// The most new members that are inserted one by one, because moving memory is cheap. If more are waiting, they are
  /// merged in one walk over the ring.
  private static let fewNewcomers = 16

  /// Merges new members into the sorted ring.
  mutating func settle(in table: borrowing MemberTable) {
    guard !added.isEmpty else { return }
    let wanted = sorted.count + added.count
    // Grow by an eighth, because doubling would waste memory.
    if sorted.capacity < wanted { sorted.reserveCapacity(wanted + wanted / 8) }
    if added.count <= Self.fewNewcomers {
      for newcomer in added { sorted.insert(newcomer, at: place(of: table.id(newcomer), in: table)) }
    } else {
      merge(in: table)
    }
    added.removeAll(keepingCapacity: added.capacity <= 64)
  }

  /// Merges many new members into the sorted ring, in one walk from the end, so that each member moves once at most.
  private mutating func merge(in table: borrowing MemberTable) {
    let keys = table.sortedByID(added[...])
    var end = sorted.count
    sorted.append(contentsOf: added.prefix(keys.count))
    for ahead in stride(from: keys.count, to: 0, by: -1) {
      let (id, newcomer) = keys[ahead - 1]
      let place = place(of: id, below: end, in: table)
      var from = end
      while from > place {
        from -= 1
        sorted[from + ahead] = sorted[from]
      }
      sorted[place + ahead - 1] = newcomer
      end = place
    }
  }

  // MARK: Members in a range of the ring

  /// Returns which members lie in a range of the ring: the index of the first one in the sorted list, and their count.
  /// `settle` must be called first, to merge new members.
  func stretch(_ range: RingRange, in table: borrowing MemberTable) -> RingSlice {
    let start = place(ofPosition: range.from, in: table)
    let end = place(ofPosition: range.to, in: table)
    let length = range.from < range.to ? end - start : sorted.count - start + end
    return RingSlice(start: start, count: length)
  }

  /// The member at an offset into `stretch`, a range of consecutive members of the ring.
  func member(_ offset: Int, of stretch: RingSlice) -> SlotIndex {
    let place = stretch.start + offset
    return sorted[place < sorted.count ? place : place - sorted.count]
  }

  /// Returns the offset of a member in a stretch; nil when the stretch does not contain it.
  func offset(of id: NodeID, in stretch: RingSlice, of table: borrowing MemberTable) -> Int? {
    let place = place(of: id, in: table)
    guard place < sorted.count, table.id(sorted[place]) == id else { return nil }
    let offset = place >= stretch.start ? place - stretch.start : place + sorted.count - stretch.start
    return offset < stretch.count ? offset : nil
  }

  // MARK: Binary search

  /// The index of the first member whose NodeID is `id` or higher, among the first `end` members.
  private func place(of id: NodeID, below end: Int? = nil, in table: borrowing MemberTable) -> Int {
    var low = 0
    var high = end ?? sorted.count
    while low < high {
      let middle = (low + high) / 2
      if table.id(sorted[middle]) < id { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// The index of the first member at or after a position on the ring.
  private func place(ofPosition position: UInt32, in table: borrowing MemberTable) -> Int {
    place(of: NodeID(high: UInt64(position) << 32, low: 0), in: table)
  }
}

/// Consecutive members of the hash ring, by place and number. After the last place of the ring, they continue at the
/// first.
struct RingSlice: BitwiseCopyable {
  let start: Int
  let count: Int
}
