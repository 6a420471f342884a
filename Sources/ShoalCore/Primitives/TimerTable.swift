/// The timers of a state machine: a binary heap with the earliest deadline first.
///
/// Timers are never cancelled. Their handler checks whether they still have a purpose. Timers without a purpose are
/// dropped when they come first, so that they do not wake the process. Each kind has a bounded number of owners, and
/// each owner sets a bounded number of timers, so the table stays bounded.
package struct TimerTable<Kind: BitwiseCopyable & Equatable> {
  package struct Timer: BitwiseCopyable {
    package var deadline: Instant
    /// Number of this timer, in the order in which timers were set. Of timers with equal deadlines, the lowest fires
    /// first, so that runs are reproducible.
    package var order: UInt64
    package var kind: Kind
    /// Whether the timer was postponed. That happens only once, so that it also fires on a member that is always late.
    var isPostponed = false
    package var key: UInt64
  }

  private var heap: [Timer] = []
  private(set) var nextOrder: UInt64 = 0
  /// The number of timers that the latest `replace` has kept.
  private var keptCount = 0

  /// More timers than a quiet member has at once. When fewer are left, the memory that a burst of timers has taken is
  /// freed.
  private static var usualCount: Int { 32 }

  package init() {}

  package var first: Timer? { heap.first }
  package var nextDeadline: Instant? { heap.first?.deadline }
  package var count: Int { heap.count }

  package mutating func set(_ kind: Kind, key: UInt64 = 0, at deadline: Instant) {
    heap.append(Timer(deadline: deadline, order: nextOrder, kind: kind, key: key))
    nextOrder &+= 1
    siftUp(heap.count - 1)
  }

  /// Removes and returns the earliest timer if it is due.
  package mutating func popDue(at now: Instant) -> Timer? {
    guard let first = heap.first, first.deadline <= now else { return nil }
    removeFirst()
    return first
  }

  package mutating func removeFirst() {
    guard let last = heap.popLast(), !heap.isEmpty else { return }
    heap[0] = last
    siftDown(0)
    keptCount = min(keptCount, heap.count)
    // Frees the memory that a burst of timers has taken, once few are left.
    if heap.capacity > 16 * Self.usualCount, heap.count < Self.usualCount { heap = heap.map { $0 } }
  }

  /// Postpones the timers of these kinds that are due. Timers that were postponed before stay as they are.
  mutating func postpone(_ kinds: [Kind], dueBy instant: Instant, to later: Instant) {
    func moves(_ timer: Timer) -> Bool { timer.deadline <= instant && !timer.isPostponed && kinds.contains(timer.kind) }
    guard heap.contains(where: moves) else { return }
    let all = heap
    heap.removeAll(keepingCapacity: true)
    for var timer in all {
      if moves(timer) {
        timer.deadline = later
        timer.isPostponed = true
      }
      heap.append(timer)
      siftUp(heap.count - 1)
    }
  }

  /// Whether the table has more than doubled since the latest `replace`, so that many timers may have no purpose.
  var isCrowded: Bool { heap.count > 2 * keptCount + 4 * Self.usualCount }

  /// All timers, in no particular order.
  var all: [Timer] { heap }

  /// The keys of all timers of one kind. O(timers).
  func keys(of kind: Kind) -> Set<UInt64> { Set(heap.filter { $0.kind == kind }.map(\.key)) }

  /// The last deadline of each key that has timers of one kind. O(timers).
  func lastDeadlines(of kind: Kind) -> [UInt64: Instant] {
    Dictionary(heap.filter { $0.kind == kind }.map { ($0.key, $0.deadline) }, uniquingKeysWith: max)
  }

  /// Keeps only these timers.
  mutating func replace(with kept: [Timer]) {
    (heap, keptCount) = (kept, kept.count)
    for place in heap.indices { siftUp(place) }
  }

  package mutating func removeAll() { heap.removeAll(keepingCapacity: true) }

  private static func precedes(_ left: Timer, _ right: Timer) -> Bool {
    left.deadline == right.deadline ? left.order < right.order : left.deadline < right.deadline
  }

  private mutating func siftUp(_ start: Int) {
    var child = start
    while child > 0 {
      let parent = (child - 1) / 2
      guard Self.precedes(heap[child], heap[parent]) else { return }
      heap.swapAt(child, parent)
      child = parent
    }
  }

  private mutating func siftDown(_ start: Int) {
    var parent = start
    while true {
      var least = parent
      let left = 2 * parent + 1
      if left < heap.count, Self.precedes(heap[left], heap[least]) { least = left }
      if left + 1 < heap.count, Self.precedes(heap[left + 1], heap[least]) { least = left + 1 }
      guard least != parent else { return }
      heap.swapAt(parent, least)
      parent = least
    }
  }
}

/// What a member has to do when a timer of this kind fires.
package enum TimerKind: UInt8, BitwiseCopyable, Sendable {
  case probe
  case probeStep
  case pendingPing
  case suspicion
  case gossip
  case seeds
  case stream
  case heal
  case reap
  case comeback
  case farewell
  /// Dial a seed a second time, because the first attempt may be lost.
  case redial
  /// Ping the member that checks this joiner again, or turn to another source of the member list.
  case joiner
  case compare
  case news
  case treeForward
  case metadata
  case coordination
  /// Probe a member in place of its usual prober, because members have just joined or left.
  case standIn
  /// Ping a newcomer's address again, or give it up.
  case check
  /// Begin the checks of further newcomers' addresses.
  case checkRound
  /// Admit the newcomers that have answered at their addresses.
  case cohort
  /// Ask a member to dial this node, because it has not accepted a connection in time.
  case dialRequest
  /// Probe a region that does not answer once more.
  case cut
  /// Probe further members after a mass failure.
  case sweep
  /// Send a joiner the changes that broadcast trees may have missed.
  case catchUp
  /// Bring the probe order up to date at the start of a period, and plan that period's probe by it.
  case ringChange
}

/// What a timer waits for, where timers of one kind serve several settings.
package enum TimerPurpose: UInt64, BitwiseCopyable, Sendable {
  /// The kind of the timer says it all.
  case usual
  /// The suspect's machine accepts connections.
  case pause
  /// The member has lost many packets, and tests whether that has ended.
  case lossTest
  /// The list of candidates for coordinator must stay unchanged.
  case settling
  /// A lease or a vote runs out, or is renewed.
  case lease
  /// The coordinator renews its lease, until it may replace a dead voter.
  case missingVoter
}
