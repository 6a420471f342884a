/// The members of one region in the order of their NodeIDs, closed to a ring. From it, each member computes which other
/// one it must probe.
///
/// Members with the same ring agree on the target of each probe, so that each member is probed exactly once a period.
/// An update of a join or a departure takes a moment to reach all members. So the ring changes only at the start of a
/// period, two whole periods after the update. Until then, a neighbour on the ring makes the missing probes
/// (`FailureDetector+StandIns`).
///
/// The ring takes four bytes a member. A single change moves all members after its place. When there are many changes
/// at once, they are made together, and the ring is copied only once.
struct ProbeRing {
  /// The region whose members are on the ring; nil for all members.
  let region: UInt32?
  private var order: [SlotIndex] = []
  /// Members that have joined, come back, died or left, while the ring does not show this yet. They are in the order in
  /// which this member learned of the changes.
  private var changes: [SlotIndex] = []
  /// The times at which `changes` are to be made to the ring, with the number of changes for each time.
  private var batches: [(due: Instant, count: Int)] = []
  /// The last result of `position(of:in:)`, which is called only for this member itself.
  private var lastPosition = 0

  /// Up to this number, changes are made to the ring one by one. More changes are made together, by copying the ring
  /// once.
  private static let fewChanges = 16
  /// Changes wait until they are due, at most twice as many as there are members, plus this number. Beyond that, all
  /// are made at once. When members come and go that fast, they do not agree on the ring anyway.
  private static let spareChanges = 64

  /// The most changes that `settle` makes in one call. The rest wait for the next call, so that a joiner of a very large
  /// cluster does not block its event loop.
  private static let changesAtOnce = 16_384

  init(region: UInt32?) { self.region = region }

  var count: Int { order.count }

  /// Whether a member should be on the ring: it is living, and in the ring's region.
  func belongs(_ index: SlotIndex, in table: borrowing MemberTable) -> Bool {
    table.status(index).isLiving && (region == nil || table.record(index).location.region == region)
  }

  var byteCount: Int {
    (order.capacity + changes.capacity) * MemoryLayout<SlotIndex>.stride
      + batches.capacity * MemoryLayout<(due: Instant, count: Int)>.stride
  }

  /// Records that a member has become living, or has died or left. The ring changes accordingly at `due`. Later calls
  /// never name an earlier `due`.
  mutating func note(_ index: SlotIndex, due: Instant, in table: borrowing MemberTable) {
    changes.append(index)
    if let last = batches.last, last.due >= due {
      batches[batches.count - 1].count += 1
    } else {
      batches.append((due, 1))
    }
    if changes.count > 2 * table.slotCount + Self.spareChanges {
      batches.removeAll()
      make(changes.count, in: table)
    }
  }

  /// Removes a member from the ring, before its slot in the member table is used for another one.
  mutating func forget(_ index: SlotIndex, in table: borrowing MemberTable) {
    let place = lowerBound(table.id(index), in: table)
    if place < order.count, order[place] == index { order.remove(at: place) }
  }

  /// Makes the changes to the ring whose time has come.
  mutating func settle(now: Instant, in table: borrowing MemberTable) {
    var due = 0
    var passed = 0
    while passed < batches.count, batches[passed].due <= now {
      due += batches[passed].count
      passed += 1
    }
    guard due > 0 else { return }
    batches.removeFirst(passed)
    if due > Self.changesAtOnce { batches.insert((now, due - Self.changesAtOnce), at: 0) }
    make(min(due, Self.changesAtOnce), in: table)
  }

  /// Whether a change of the ring is due by an instant.
  func hasChange(dueBy instant: Instant) -> Bool { batches.first.map { $0.due <= instant } ?? false }

  /// The number of changes of the ring that are not applied yet.
  var changeCount: Int { changes.count }

  /// Whether the ring is out of date about a member: the member is living but not on the ring, or it is on the ring but
  /// dead or left.
  func isBehind(_ index: SlotIndex, in table: borrowing MemberTable) -> Bool {
    let place = lowerBound(table.id(index), in: table)
    let isPresent = place < order.count && order[place] == index
    return isPresent != belongs(index, in: table)
  }

  /// Returns the nearest living member before the place on the ring that the member `index` has, or will have. Nil when
  /// there is none besides `target`.
  func neighbour(of index: SlotIndex, besides target: SlotIndex, in table: borrowing MemberTable)
    -> SlotIndex?
  {
    let place = lowerBound(table.id(index), in: table)
    for step in 0..<order.count {
      let candidate = order[(place + order.count - 1 - step) % order.count]
      if candidate != index, candidate != target, table.status(candidate).isLiving { return candidate }
    }
    return nil
  }

  // MARK: Finding members on the ring

  /// Returns the position of a member on the ring; nil when the member is not on the ring yet.
  mutating func position(of index: SlotIndex, in table: borrowing MemberTable) -> Int? {
    if lastPosition < order.count, order[lastPosition] == index { return lastPosition }
    let place = lowerBound(table.id(index), in: table)
    guard place < order.count, order[place] == index else { return nil }
    lastPosition = place
    return place
  }

  /// Returns the member that the member `index` must probe, or would have to probe if it were still living. Nil when
  /// the member `index` is not on the ring.
  func target(of index: SlotIndex, distance: Int, in table: borrowing MemberTable) -> SlotIndex? {
    let place = lowerBound(table.id(index), in: table)
    guard place < order.count, order[place] == index else { return nil }
    return target(from: place, distance: distance, in: table)
  }

  /// Returns the first living member that is at least `distance` places after a position on the ring; nil when there is
  /// no other.
  func target(from position: Int, distance: Int, in table: borrowing MemberTable) -> SlotIndex? {
    for step in 0..<order.count {
      let candidate = order[(position + distance + step) % order.count]
      if candidate != order[position], table.status(candidate).isLiving { return candidate }
    }
    return nil
  }

  /// The first place on the ring, from `start` on, whose member has this NodeID or a higher one.
  private func lowerBound(_ id: NodeID, from start: Int = 0, in table: borrowing MemberTable) -> Int {
    var low = start
    var high = order.count
    while low < high {
      let middle = (low + high) / 2
      if table.id(order[middle]) < id { low = middle + 1 } else { high = middle }
    }
    return low
  }

  // MARK: Changing the ring

  /// Applies the oldest changes to the ring, according to the present member table. So a member that has changed twice
  /// gets its latest state.
  private mutating func make(_ count: Int, in table: borrowing MemberTable) {
    if count <= Self.fewChanges {
      for index in changes[..<count] { update(index, in: table) }
    } else {
      merge(changes[..<count], in: table)
    }
    if count == changes.count {
      changes.removeAll(keepingCapacity: changes.capacity <= Self.spareChanges)
    } else {
      changes.removeFirst(count)
    }
  }

  private mutating func update(_ index: SlotIndex, in table: borrowing MemberTable) {
    guard table.isOccupied(index) else { return }
    let place = lowerBound(table.id(index), in: table)
    let isPresent = place < order.count && order[place] == index
    switch (isPresent, belongs(index, in: table)) {
    case (false, true):
      // Let the array grow by only a sixteenth, to save memory, like the arrays of the member table.
      if order.count == order.capacity { order.reserveCapacity(order.count + order.count / 16 + 16) }
      order.insert(index, at: place)
    case (true, false): order.remove(at: place)
    case (true, true), (false, false): break
    }
  }

  private mutating func merge(_ changed: ArraySlice<SlotIndex>, in table: borrowing MemberTable) {
    let keys = table.sortedByID(changed)
    var merged: [SlotIndex] = []
    merged.reserveCapacity(order.count + keys.count)
    var from = 0
    for key in keys {
      let place = lowerBound(key.id, from: from, in: table)
      if place > from { merged.append(contentsOf: order[from..<place]) }
      // Leave the changed member out of the copied part. It is added again if it is living.
      from = place < order.count && order[place] == key.index ? place + 1 : place
      if merged.last != key.index, belongs(key.index, in: table) { merged.append(key.index) }
    }
    merged.append(contentsOf: order[from...])
    order = merged
  }
}
