import ShoalCore

/// The state that all partitions of a member share, and what they can do during a call.
struct StoreContext {
  /// What the node offers its components, such as the time and the sending of messages. Valid only during a call of the
  /// node.
  var node: ComponentContext
  let settings: StoreSettings
  /// The partition map in force.
  private(set) var map: PlacementMap
  /// Until when to expect a new partition map that keeps more replicas of each partition than the present one, since a
  /// member has joined.
  private var awaitsMapUntil = Duration.zero
  /// Until when owners may rely on promises of this member's previous process. Disks do not keep promises.
  var formerPromisesEnd = Duration.zero
  var ownerPermit = OwnerPermit()
  /// Size of the entries of all partitions, in bytes.
  private(set) var byteCount = 0
  /// When the stores have something to do; nil while nothing waits.
  private(set) var nextDeadline: Duration?
  var timers = EntryExpiryTimers()
  var evictables = EvictionQueue()
  var hotKeys = HotKeyWatch()
  var barriers = ChannelBarriers()
  var parts = CatchUpWindow()
  private(set) var gathered = GatheredPatches()
  /// Work that a partition leaves to `StoreEngine`.
  var requests = DeferredPartitionWork()
  private var lastSession: UInt64 = 0
  private var lastTicket: UInt64 = 0

  init(_ settings: StoreSettings, map: PlacementMap, node: ComponentContext) {
    (self.settings, self.map, self.node) = (settings, map, node)
  }

  // MARK: Settings and permissions

  var now: Duration { node.now }
  var nodeID: NodeID { settings.nodeID }
  var isOnDisk: Bool { settings.isOnDisk }
  var observer: (any StoreDelegate)? { settings.observer }
  /// Whether a quorum keeps two sides of a split from both changing entries.
  var hasQuorum: Bool { node.seats != nil }

  /// Whether this member may answer calls as the owner of partitions.
  var isPermitted: Bool { ownerPermit.holds(at: now) }

  /// Number of members that must have a change before it is confirmed to the caller.
  var leastCopies: Int { now < awaitsMapUntil ? StoreSettings.leastCopies : min(StoreSettings.leastCopies, map.copies) }

  // MARK: Methods that `StoreEngine` calls

  mutating func use(_ next: PlacementMap) { (map, awaitsMapUntil) = (next, .zero) }

  mutating func awaitMap(until end: Duration) { awaitsMapUntil = end }

  mutating func noteSize(_ change: Int) { byteCount += change }

  /// Resets timers and sizes, which refer to partitions by number. The partitions get new numbers, and begin without
  /// entries.
  mutating func forgetPartitions() { (timers, evictables, byteCount) = (EntryExpiryTimers(), EvictionQueue(), 0) }

  mutating func takeRequests() -> DeferredPartitionWork {
    defer { requests = DeferredPartitionWork() }
    return requests
  }

  // MARK: Methods that partitions call

  /// Sends a message to another member. A message that reports what this member has waits until that is on its disk.
  /// Answers and patches do not wait for it: answers have waited already, and replicas write changes at the same time as
  /// their owner. Only answers, and the messages of `FollowerState.acknowledge`, overtake the patches that are gathered.
  mutating func send(_ message: StoreMessage, to member: NodeID) {
    switch message {
    case .answer: node.sendAhead(message.bytes(in: node.takeBuffer()), to: member)
    case .patch(let patch): send(patch, changes: nil, to: member)
    case .call, .open, .state, .have, .release, .report, .permit, .unread:
      sendGathered()
      node.send(message.bytes, to: member)
    }
  }

  /// - Parameters:
  ///   - changes: the patch's entries and results, if they are encoded already.
  ///   - mayWait: whether the patch may wait to leave with later ones, because no caller waits for it.
  mutating func send(_ patch: consuming ReplicationBatch, changes: [UInt8]?, mayWait: Bool = false, to member: NodeID) {
    // A member without a disk in the map runs Shoal 0.3.
    if !patch.origins.isEmpty, map.disks[member] == nil { patch.origins = [] }
    var bytes = node.takeBuffer()
    StoreMessage.write(patch, changes: changes, to: &bytes)
    guard !mayWait else { return gathered.append(bytes, for: member, in: &node) }
    sendGathered()
    node.sendAhead(bytes, to: member)
  }

  mutating func sendGathered() { gathered.send(in: &node) }

  /// Returns whether a member has handled all messages that were sent to it up to a time, so that they may be repeated.
  /// Asks the member if that is not known.
  mutating func checkHandled(_ member: NodeID, allSentBy time: Duration) -> Bool {
    barriers.checkHandled(member, allSentBy: time, in: &node)
  }

  /// Runs `body` with the parts of this context that calls need.
  mutating func withEchoes<Result>(_ body: (inout ChannelBarriers, inout ComponentContext) -> Result) -> Result {
    body(&barriers, &node)
  }

  /// Gives up the parts that a member has ignored, and returns whether `CatchUpWindow` has room for another one.
  mutating func makeRoomForPart(to member: NodeID, isComplete: Bool) -> Bool {
    while let part = parts.blockingPart(to: member, isComplete: isComplete) {
      guard now > part.sentAt + FollowerProgress.lease, checkHandled(member, allSentBy: part.sentAt) else {
        return false
      }
      parts.end(part.partition, at: member)
    }
    return true
  }

  /// Answers a call of another member, or of this one.
  mutating func answer(_ number: UInt64, of caller: NodeID, _ outcome: StoreOutcome, _ verdict: StoreVerdict) {
    if caller == nodeID {
      requests.answers.append((number, outcome, verdict))
    } else {
      send(.answer(number: number, outcome, verdict), to: caller)
    }
  }

  /// Keeps entries for an operator that are about to be deleted, although no other member may have them.
  mutating func setAside(_ entries: [(key: EntryKey, value: StoredEntry)], of partition: Int, areDoubtful: Bool = false)
  {
    guard !entries.isEmpty else { return }
    for (key, entry) in entries {
      let kept = QuarantinedEntry(key: key, entry, isDoubtful: areDoubtful, in: node)
      node.keep(kept.value, under: kept.recordKey)
    }
    observer?.fail(areDoubtful ? .rolledBack : .setAside(partition: partition, entries: entries.count))
  }

  /// Schedules the next time at which the stores go on with work that waits.
  mutating func wake(after span: Duration) { wake(at: now + span) }

  mutating func wake(at due: Duration) { nextDeadline = min(nextDeadline ?? due, due) }

  mutating func endDeadline() { nextDeadline = nil }

  mutating func drawSession() -> UInt64 {
    lastSession += 1
    return lastSession
  }

  mutating func drawTicket() -> UInt64 {
    lastTicket += 1
    return lastTicket
  }

  /// Requests the eviction of entries that this member owns.
  ///
  /// - Parameter key: the entry that is to be changed. It stays.
  /// - Returns: whether at least this number of bytes becomes free.
  mutating func evict(_ bytes: Int, besides key: EntryKey) -> Bool {
    var (free, kept) = (0, nil as (partition: Int, key: EntryKey, size: Int)?)
    defer { if let kept { evictables.append(kept.key, in: kept.partition, size: kept.size) } }
    while free < bytes {
      guard let next = evictables.popFirst() else { return false }
      if next.key == key {
        kept = next
      } else {
        free += next.size
        requests.evictions.append((next.partition, next.key))
      }
    }
    return true
  }
}

/// Settings of a member's stores, which stay the same while it runs.
struct StoreSettings {
  /// Fewest members that must have a change before it is confirmed to the caller. A partition map with fewer replicas
  /// lowers this number.
  static let leastCopies = 2
  /// Interval at which the stores check again whether waiting work can go on.
  static let pause = Duration.milliseconds(20)

  let nodeID: NodeID
  let byteLimit: Int
  let isOnDisk: Bool
  let majorityIdleTime: Duration
  let observer: (any StoreDelegate)?
}

/// Work that a partition leaves to the stores, since it concerns other partitions or calls of this member. The stores
/// carry it out when the partition has finished.
struct DeferredPartitionWork {
  /// Answers to calls of this member.
  var answers: [(call: UInt64, outcome: StoreOutcome, verdict: StoreVerdict)] = []
  /// Entries to remove, to make room.
  var evictions: [(partition: Int, key: EntryKey)] = []
  /// Changes that this member made as an owner, and that the next owner may lack.
  var divergences: [Divergence] = []
  /// Request for later entries of a partition, to the member `source`.
  var fetch: Fetch?
  /// Request to the owner of a partition for the proof that other members have this member's entries.
  var proof: (partition: Int, ticket: EntryKey, history: Lineage)?

  struct Fetch {
    let partition: Int
    let position: StoreChangeCursor?
    let source: NodeID
  }

  var isEmpty: Bool { answers.isEmpty && evictions.isEmpty && divergences.isEmpty && fetch == nil && proof == nil }
}

/// A member's permission to answer as an owner. With a quorum, the coordinator has to renew it again and again.
struct OwnerPermit {
  /// Time for which an owner goes on without hearing from the coordinator, with a quorum. A partition whose replicas are
  /// all away starts anew only later, since their members may have served it until then on another side of a split. The
  /// time is longer than a coordinator can stall without being declared dead.
  static let span = Duration.seconds(12)

  /// Until when this member may answer as an owner; nil without a quorum, when it needs no permission.
  private var until: Duration?

  func holds(at now: Duration) -> Bool { until.map { now < $0 } ?? true }

  mutating func follow(hasQuorum: Bool) { until = hasQuorum ? until ?? .zero : nil }

  /// Extends the permission to answer as an owner, counted from the time of the report that the coordinator has
  /// answered.
  ///
  /// - Returns: whether the permission had run out before.
  mutating func extend(since time: Duration, at now: Duration) -> Bool {
    guard time <= now, let before = until else { return false }
    until = max(before, time + Self.span)
    return before <= now
  }
}
