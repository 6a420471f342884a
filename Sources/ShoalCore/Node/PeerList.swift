/// The living members except this one, sorted by NodeID, for broadcasts and components.
///
/// The list is made when it is first needed. From then on, members that have come or gone are merged into it. A new
/// sort for each change would take tens of milliseconds in a large cluster.
struct PeerList {
  private var sorted: [NodeID]?
  /// Members that may have come or gone since `sorted` was last read.
  private var changed: [NodeID] = []

  /// The list is dropped, until it is needed again, when the pending changes exceed its length by this number.
  private static let spareChanges = 4_096

  mutating func follow(_ event: EngineEvent) {
    guard let count = sorted?.count else { return }
    switch event {
    // A dead member that is suspected under a newer incarnation is living again.
    case .joined(let member), .recovered(let member), .suspected(let member), .died(let member), .left(let member):
      changed.append(member.id)
      if changed.count > count + Self.spareChanges { self = PeerList() }
    // A simulated member takes over a whole member list without an event for each member.
    case .admitted: if count == 0 { self = PeerList() }
    case .updated, .metadataChanged, .reaped, .joinFailed, .isolated, .isolationEnded, .coordinatorChanged, .stopped:
      break
    }
  }

  mutating func current<Membership: NodeEngine & ~Copyable>(in engine: borrowing Membership) -> [NodeID] {
    let before = sorted ?? engine.livingPeers()
    sorted = before
    guard !changed.isEmpty else { return before }
    var merged: [NodeID] = []
    merged.reserveCapacity(before.count + changed.count)
    var from = 0
    for id in changed.sorted() {
      let place = Self.place(of: id, in: before, from: from)
      merged.append(contentsOf: before[from..<place])
      from = place < before.count && before[place] == id ? place + 1 : place
      if merged.last != id, engine.isOtherLiving(id) { merged.append(id) }
    }
    merged.append(contentsOf: before[from...])
    (sorted, changed) = (merged, [])
    return merged
  }

  /// The first place, from `start` on, with this NodeID or a higher one.
  static func place(of id: NodeID, in ids: [NodeID], from start: Int) -> Int {
    var (low, high) = (start, ids.count)
    while low < high {
      let middle = (low + high) / 2
      if ids[middle] < id { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
