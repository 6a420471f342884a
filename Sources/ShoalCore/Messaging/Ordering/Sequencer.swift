/// The coordinator's state in total order. It numbers all publications, and tracks which of them each member has.
struct Sequencer {
  enum Phase {
    /// No member has asked for total order yet.
    case idle
    /// Waits for the list of living members.
    case awaitingMembers
    /// Asks the members which ordered publications they have.
    case collecting(SequencerRecovery)
    /// Fetches missing publications from the member that has the most.
    case fetching(from: NodeID, upTo: UInt64, since: Instant)
    /// Gives numbers to new publications.
    case open
  }

  let reign: SequencerTerm
  var phase = Phase.idle
  /// All living members except the coordinator itself, sorted by NodeID.
  private(set) var members: [NodeID] = []
  /// Last report of each member, the coordinator included, about the publications that it has. Never iterated, because
  /// a dictionary's order differs from run to run.
  private var held: [NodeID: TotalOrderReceivedRange] = [:]
  /// Members that were too slow. The order does not wait for them, so publications that they lack may be deleted.
  private var left: Set<NodeID> = []
  var hasLeftBehind: Bool { !left.isEmpty }
  /// All members have the publications up to this number, except for slow members in `left`.
  private(set) var stable: UInt64 = 0
  /// When `stable`, the number that all members have reached, last rose.
  var stableSince = Instant.zero
  /// The number up to which all members have all publications, as the members were last told.
  var stableTold: UInt64 = 0
  /// Last publication accepted from each publisher, by the publisher's own number. It reveals duplicates.
  private var taken: [NodeID: UInt64] = [:]
  var waiting = Fifo<TotalOrderPublication>()
  var waitingCost = 0

  /// How long a slow member may block new publications when memory is full. Then the order continues without it.
  static let patience = Nanoseconds.seconds(10)

  init(_ reign: SequencerTerm) { self.reign = reign }

  var isOpen: Bool { if case .open = phase { true } else { false } }
  var isIdle: Bool { if case .idle = phase { true } else { false } }
  var isFetching: Bool { if case .fetching = phase { true } else { false } }

  // MARK: Keeping the list of living members

  mutating func take(members ids: [NodeID]) {
    members = ids.filter { $0 != reign.sequencer }.sorted()
  }

  mutating func insert(_ id: NodeID) {
    let place = members.firstIndex { $0 >= id } ?? members.count
    if place == members.count || members[place] != id { members.insert(id, at: place) }
    // Drops the member's old report on its publications, because it may have fallen out of the total order meanwhile.
    held[id] = nil
  }

  mutating func remove(_ id: NodeID) {
    members.removeAll { $0 == id }
    held[id] = nil
    left.remove(id)
  }

  // MARK: Which publications all members have

  /// Starts to accept publications. Members have to report again which ones they have after `base`.
  mutating func open(base: UInt64, now: Instant) {
    phase = .open
    stable = base
    stableTold = base
    stableSince = now
    held = [:]
  }

  mutating func note(_ news: TotalOrderReceivedRange, of id: NodeID, now: Instant) {
    let isMember = id == reign.sequencer || members.contains(id)
    guard isMember else { return }
    held[id] = news
    if news.top >= stable { left.remove(id) }
    advance(now: now)
  }

  mutating func advance(now: Instant) {
    guard var least = held[reign.sequencer]?.top else { return }
    for id in members where !left.contains(id) {
      guard let top = held[id]?.top else { return }
      least = min(least, top)
    }
    guard least > stable else { return }
    stable = least
    stableSince = now
  }

  /// Stops waiting for slow members that have blocked all others for too long.
  mutating func leaveBehind(now: Instant) {
    for id in members where (held[id]?.top ?? 0) <= stable { left.insert(id) }
    stableSince = now
    advance(now: now)
  }

  func lacks(_ id: NodeID, of top: UInt64) -> Bool { (held[id]?.top ?? 0) < top }

  /// Members that have every publication up to `stable`, each with the first number that it has received.
  var holders: [TotalOrderLogHolder] {
    ([reign.sequencer] + members).compactMap { id in
      guard let held = held[id], held.top >= stable else { return nil }
      return TotalOrderLogHolder(id: id, begin: held.begin)
    }
  }

  /// Removes and returns the publishers whose publications have reached all members, so that they can be told.
  mutating func takeAwaiting() -> [NodeID] {
    let ids = ([reign.sequencer] + members).filter { id in
      guard let awaits = held[id]?.awaits else { return false }
      return awaits > 0 && awaits <= stable
    }
    // A publisher that waits for further outcomes says so in its next report.
    for id in ids { held[id]?.awaits = 0 }
    return ids
  }

  // MARK: Accepting publications from publishers

  /// Whether a publication is the next of its publisher: not taken before, and with none missing before it.
  func isNext(_ entry: TotalOrderPublication, previous: UInt64) -> Bool {
    let last = taken[entry.publisher] ?? 0
    return entry.publisherNumber > last && previous <= last
  }

  /// Notes that a publication was accepted, so that a repetition is recognised.
  mutating func noteTaken(_ entry: TotalOrderPublication) {
    taken[entry.publisher] = max(taken[entry.publisher] ?? 0, entry.publisherNumber)
  }

  func hasTaken(of publisher: NodeID) -> Bool { taken[publisher] != nil }

  mutating func forget(_ publisher: NodeID) { taken[publisher] = nil }
}
