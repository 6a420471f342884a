package import ShoalCore

/// The entries that members keep for each other, in memory: each partition at its owner and on further members.
///
/// `LocalPartition` has the entries and the rules. This type passes the node's calls and messages to the partitions,
/// and does what concerns several of them.
package struct StoreEngine {
  private static let mergeTimeout = Duration.seconds(30)
  /// Interval of `sweepCallers`. A member that has joined is known everywhere long before it is over.
  private static let sweepInterval = Duration.seconds(600)

  var context: StoreContext
  var partitions: [LocalPartition]
  private var caller: StoreCaller
  private var merger = SplitBrainMerger()
  /// Members that may have missed a message from this member, until they are asked again.
  private var unreached: Set<NodeID> = []
  /// When this member last reported to the coordinator that it runs.
  private var reportedAt = Duration.zero - OwnerPermit.span
  /// When this member last looked for replicas to drop, and for replicas that do not know of acknowledged changes.
  private var tidiedAt = Duration.zero
  /// When `sweepCallers` last ran, and the unknown callers that it found.
  private var sweep = (time: Duration.zero, strangers: Set<NodeID>())
  /// The latest report on this member's replicas.
  private var replicaReport: ReplicaReport?
  /// A report on this member's replicas that `takeOwnReport` has not taken yet, while this member coordinates.
  private var ownReport: ReplicaReport?
  /// Identity of this member's disk, or of this process if it keeps entries in memory only.
  var disk: UInt64 = 0
  /// Whether the disk has lost its latest writes, and no partition map has come since.
  var isDiskIncomplete = false
  /// Whether this member is the coordinator and has the latest partition map, so that it may act as an owner without
  /// asking.
  private var permitsItself = false
  /// When the states of partitions were last written to disk.
  var recordedAt = Duration.zero
  /// By how much this machine's clock was ahead of the node's own time when expiry times of entries were written to
  /// disk.
  var clockOffset: Duration?

  package init(
    map: PlacementMap, _ configuration: PlacementConfiguration, observer: (any StoreDelegate)?,
    in node: ComponentContext
  ) {
    let settings = StoreSettings(
      nodeID: node.nodeID, byteLimit: configuration.storeMemoryLimit ?? 0, isOnDisk: configuration.isOnDisk,
      majorityIdleTime: configuration.majorityIdleTime, observer: observer)
    context = StoreContext(settings, map: map, node: node)
    caller = StoreCaller(at: node.nodeID, homes: StoreHomeRegions(configuration), observer: observer)
    partitions = map.partitions.indices.map { LocalPartition($0) }
  }

  // MARK: State of the stores

  /// When `advance` has something to do; nil while nothing waits.
  package var nextDeadline: Duration? {
    guard let due = context.gathered.deadline else { return context.nextDeadline }
    return min(due, context.nextDeadline ?? due)
  }

  /// Whether this member has all entries of a partition that it copies from another member. Without a source, it uses
  /// the entries on its own disk.
  package func isComplete(_ partition: Int, from source: NodeID?) -> Bool {
    guard let source else { return !lacksRecords(of: partition) }
    let following = partitions[partition].local.following
    return following.knownOwner?.id == source && following.isWhole(for: context.map.partitions[partition].moves)
  }

  /// The first invariant of `PartitionOwner` that a partition breaks; nil if all hold.
  package var brokenInvariant: String? {
    partitions.indices.lazy.compactMap { number in
      partitions[number].brokenInvariant.map { "as the owner of partition \(number), \($0)" }
    }.first
  }

  /// The partitions that the map gives to this member as their owner. Asking each partition would copy it.
  private var ownedPartitions: [Int] {
    let (places, nodeID) = (context.map.partitions, context.nodeID)
    return places.indices.filter { places[$0].owner == nodeID }
  }

  /// Partitions that this member still has on its disk from before its restart.
  var recordedPartitions: [Int] {
    partitions.indices.filter { partitions[$0].local.replica.lineage != Lineage() }
  }

  /// Whether absent members may have entries of a partition on disk, while this member has none.
  func lacksRecords(of partition: Int) -> Bool {
    context.isOnDisk && !context.map.partitions[partition].away.isEmpty
      && partitions[partition].local.replica.lineage == Lineage()
  }

  // MARK: Work on one partition

  /// Swaps the context that the node has passed with the stored one, at the beginning and at the end of each call by
  /// the node.
  mutating func exchange(_ node: inout ComponentContext) { swap(&context.node, &node) }

  /// Runs `body` on a partition, and then does the work that the partition has left to the stores.
  mutating func at(_ number: Int, _ body: (inout LocalPartition, inout StoreContext) -> Void) {
    let before = partitions[number].local.byteCount
    body(&partitions[number], &context)
    context.noteSize(partitions[number].local.byteCount - before)
    if !context.requests.isEmpty { carryOutRequests() }
  }

  /// Runs `body` on the owner of a partition. Does nothing unless the partition exists and this member owns it.
  private mutating func asOwner(
    of number: Int, _ body: (inout PartitionOwner, inout LocalReplica, inout StoreContext) -> Void
  ) {
    at(known: number) { partition, context in partition.asOwner { body(&$0, &$1, &context) } }
  }

  private mutating func carryOutRequests() {
    let requests = context.takeRequests()
    for (call, outcome, verdict) in requests.answers {
      caller.answered(call, by: context.nodeID, outcome, verdict, at: context.now)
    }
    for divergence in requests.divergences { merger.append(divergence) }
    for (number, key) in requests.evictions { asOwner(of: number) { $0.evict(key, &$1, in: &$2) } }
    if let (number, ticket, history) = requests.proof {
      begin(.compare(history), on: ticket, partition: number, timeout: Self.mergeTimeout, token: nil)
    }
    if let fetch = requests.fetch {
      caller.dropFetches(of: fetch.partition)
      begin(
        .list(after: fetch.position, waits: false), on: "", partition: fetch.partition, at: fetch.source,
        timeout: ReplicaComparison.fetchTime, token: nil)
    }
  }

  private mutating func serve(_ call: StoreCall, for caller: NodeID) {
    // A caller that knows nothing of the homes of stores looks for keys in other partitions.
    let isMisplaced =
      !context.map.homes.groups.isEmpty && call.operation.isOfOneEntry
      && context.map.partition(ofEntry: call.key) != call.partition
    guard partitions.indices.contains(call.partition), !isMisplaced else {
      let verdict = StoreVerdict(sending: call.sending)
      return context.answer(call.number, of: caller, .notApplied(.notOwner), verdict)
    }
    at(call.partition) { $0.serve(call, for: caller, in: &$1) }
  }

  // MARK: Calls that this member makes to stores

  /// Begins a call to a store. The observer gets the call's outcome, perhaps before this function returns.
  package mutating func begin(
    _ operation: StoreOperation, on key: EntryKey, partition: Int? = nil, at replica: NodeID? = nil, timeout: Duration,
    token: UInt64,
    in node: inout ComponentContext
  ) {
    exchange(&node)
    defer { exchange(&node) }
    begin(operation, on: key, partition: partition, at: replica, timeout: timeout, token: token)
  }

  private mutating func begin(
    _ operation: StoreOperation, on key: EntryKey, partition: Int?, at member: NodeID? = nil, timeout: Duration,
    token: UInt64?
  ) {
    let own = caller.begin(
      operation, on: key, partition: partition, at: member, timeout: timeout, token: token, map: context.map,
      in: &context.node)
    if let own { serve(own, for: context.nodeID) }
    noteCalls()
  }

  private mutating func noteCalls() {
    if let due = caller.nextDeadline { context.wake(at: due) }
  }

  /// Takes the result of the application's updates of an entry.
  package mutating func updated(
    _ key: EntryKey, ticket: UInt64, _ result: EntryUpdateResult, in node: inout ComponentContext
  ) {
    exchange(&node)
    defer { exchange(&node) }
    asOwner(of: context.map.partition(ofEntry: key)) { $0.updated(key, ticket: ticket, result, &$1, in: &$2) }
  }

  // MARK: New partition maps

  /// Expects a partition map with more replicas of each partition for a while, since a member has joined.
  mutating func awaitMap(until end: Duration) { context.awaitMap(until: end) }

  /// Takes over the roles that a new partition map gives this member.
  ///
  /// - Parameters:
  ///   - former: processes of this member before it was restarted.
  ///   - isLeaving: whether this member has said that it leaves.
  package mutating func use(_ next: PlacementMap, former: Set<NodeID>, isLeaving: Bool, in node: inout ComponentContext)
  {
    exchange(&node)
    defer { exchange(&node) }
    // Different partitions mean another cluster's map: this member has joined that cluster, or the two
    // have merged.
    let isOfThisCluster = next.dividesKeys(as: context.map)
    if !isOfThisCluster { divide(as: next) }
    if isDiskIncomplete, next.version.epoch > 0 {
      isDiskIncomplete = false
      keepIdentity()
    }
    let formerMap = context.map
    // The first map of a new coordinator does not tell which one came before it, so it always counts as a gap.
    let mayHaveMissedMaps = next.version > formerMap.version.next
    context.use(next)
    for (number, place) in next.partitions.enumerated() {
      let before = isOfThisCluster ? formerMap.partitions[number] : nil
      at(number) {
        $0.use(
          place, after: before, mayHaveMissedMaps: mayHaveMissedMaps, former: former, isLeaving: isLeaving, in: &$1)
      }
    }
    report()
    // Only a report on the latest map earns a permission, so a member without one reports again at once.
    if !context.isPermitted { reportedAt = context.now - .seconds(1) }
    context.wake(after: .zero)
  }

  /// Moves all entries to the partitions of another cluster's map, which divides keys differently. Then they are
  /// merged as after a split.
  private mutating func divide(as map: PlacementMap) {
    for number in partitions.indices { at(number) { $0.local.correctLives(by: .zero, in: &$1) } }
    for number in partitions.indices { partitions[number].local.eraseRecords(in: &context) }
    let replicas = partitions.map(\.local.replica)
    partitions = map.partitions.indices.map { LocalPartition($0) }
    // Timers, merges and their calls are dropped, since they refer to partitions by their old numbers.
    context.forgetPartitions()
    merger = SplitBrainMerger()
    caller.dropMerges()
    let homes = context.map.homes
    for (number, replica) in replicas.enumerated() {
      let entries = replica.entries.sorted { $0.key < $1.key }
      // Entries that are bound to a region must not be copied to others.
      func isHomeless(_ key: EntryKey) -> Bool { homes.unmetRegion(of: key.store, in: map) != nil }
      context.setAside(entries.filter { isHomeless($0.key) && $0.value.value != nil }, of: number)
      for (key, entry) in entries where !isHomeless(key) {
        at(map.partition(ofEntry: key)) { $0.local.takeOver(entry, for: key, of: replica, in: &$1) }
      }
    }
  }

  // MARK: Received messages

  package mutating func receive(_ message: StoreMessage, from sender: NodeID, in node: inout ComponentContext) {
    exchange(&node)
    defer { exchange(&node) }
    switch message {
    case .call(let call) where call.number >= ChannelBarriers.firstNumber:
      // Unlike other answers, this one waits for the disk, as the confirmations before it do. Replacing one of
      // those could delay it beyond this answer.
      context.node.sealMessages()
      context.node.send(
        StoreMessage.answer(number: call.number, .notApplied(.notReady), .ofAllAttempts).bytes, to: sender)
    case .call(let call): serve(call, for: sender)
    case .answer(let number, _, _) where number >= ChannelBarriers.firstNumber:
      context.barriers.answered(number, by: sender, at: context.now)
    case .answer(let number, let outcome, let verdict):
      caller.answered(number, by: sender, outcome, verdict, at: context.now)
      if caller.hasEndedMerges { merge() }
      noteCalls()
    case .open(let partition, let ownerEpoch, let map):
      at(known: partition) { $0.open(by: sender, ownerEpoch: ownerEpoch, map: map, in: &$1) }
    case .state(let state): asOwner(of: state.partition) { $0.begin(with: state, of: sender, &$1, in: &$2) }
    case .patch(let patch): at(known: patch.partition) { $0.local.apply(patch, from: sender, in: &$1) }
    case .have(let partition, let session, let number, let isPrepared):
      at(known: partition) { $0.confirm(number, session: session, isPrepared: isPrepared, by: sender, in: &$1) }
    case .release(let partition):
      at(known: partition) {
        $0.local.following.release(by: sender)
        $0.settle(in: &$1)
      }
    case .permit(let time):
      guard context.node.coordinator?.coordinator == sender else { return }
      extendPermission(since: .nanoseconds(Int64(clamping: time)))
    case .report, .unread: break
    }
  }

  /// Runs `body` on a partition if it exists. Another member's map may have a different number of partitions.
  private mutating func at(known number: Int, _ body: (inout LocalPartition, inout StoreContext) -> Void) {
    if partitions.indices.contains(number) { at(number, body) }
  }

  /// Notes that a message to a member may have been lost.
  package mutating func undelivered(to receiver: NodeID, at now: Duration) {
    unreached.insert(receiver)
    context.wake(at: now + StoreSettings.pause)
  }

  /// Drops the results of calls from a member that is gone for good.
  mutating func forget(_ caller: NodeID) {
    for number in partitions.indices { partitions[number].local.replica.forget(caller) }
    context.barriers.forget(caller)
    context.parts.forget(caller)
  }

  /// Drops the results of calls from members that were unknown both now and at the previous sweep. A replica of a partition
  /// brings results of members that this one has never met, or has forgotten.
  mutating func sweepCallers(at now: Duration, isKnown: (NodeID) -> Bool) {
    guard now >= sweep.time + Self.sweepInterval else { return }
    let strangers = Set(partitions.flatMap(\.local.replica.results.callers)).filter { !isKnown($0) }
    for caller in strangers.intersection(sweep.strangers) { forget(caller) }
    sweep = (now, strangers)
  }

  // MARK: Permission to act as an owner

  /// Tells the coordinator that this member runs, and with a quorum asks whether it may go on as an owner.
  private mutating func report() {
    context.ownerPermit.follow(hasQuorum: context.hasQuorum)
    // The timer runs without a coordinator too: a coordinator's map may arrive before the news of its election.
    context.wake(after: .seconds(1))
    guard let coordinator = context.node.coordinator?.coordinator else { return }
    let isDue = context.now >= reportedAt + .seconds(1)
    reportReplicas(to: coordinator, isDue: isDue)
    guard isDue else { return }
    reportedAt = context.now
    if permitsItself {
      extendPermission(since: context.now)
    } else if coordinator != context.nodeID {
      context.send(.report(Nanoseconds(context.now), context.map.version), to: coordinator)
    }
  }

  /// Tells the coordinator about this member's disk and about the partitions that it owns, when the report is due or
  /// has updates.
  private mutating func reportReplicas(to coordinator: NodeID, isDue: Bool) {
    var items: [ReplicaReport.Item] = []
    for number in ownedPartitions {
      asOwner(of: number) { owner, local, context in
        guard let state = owner.makeMajorityReport(local, in: context) else { return }
        items.append(.init(partition: number, state: state))
      }
    }
    let report = ReplicaReport(disk: disk, map: context.map.version, items: items)
    guard isDue || !items.isEmpty && report != replicaReport else { return }
    replicaReport = report
    if coordinator == context.nodeID {
      ownReport = report
    } else {
      context.node.send(ReplicaMessage.report(report).bytes, to: coordinator)
    }
  }

  /// Takes the report on this member's replicas that is meant for this member itself, as the coordinator.
  mutating func takeOwnReport() -> ReplicaReport? { ownReport.take() }

  private mutating func extendPermission(since time: Duration) {
    guard context.ownerPermit.extend(since: time, at: context.now) else { return }
    for number in partitions.indices where partitions[number].local.isBusy { at(number) { $0.settle(in: &$1) } }
  }

  // MARK: Work that is due

  /// Does all work of the stores that is due.
  ///
  /// - Parameter permitsItself: whether this member is the coordinator and has the latest partition map, so that it may
  ///   act as an owner without asking.
  package mutating func advance(permitsItself: Bool, in node: inout ComponentContext) {
    exchange(&node)
    defer { exchange(&node) }
    self.permitsItself = permitsItself
    noteWritten()
    if let due = context.gathered.deadline, context.now >= due { context.sendGathered() }
    guard let due = context.nextDeadline, context.now >= due else { return }
    context.endDeadline()
    if context.now >= reportedAt + .seconds(1) { context.observer?.noteUsage(context.byteCount) }
    followClock()
    while let (number, key) = context.timers.popDue(at: context.now) {
      at(known: number) { $0.endLife(of: key, in: &$1) }
    }
    keepStates()
    if context.now >= tidiedAt + .seconds(1) {
      tidiedAt = context.now
      for number in partitions.indices where partitions[number].local.surplus == .kept {
        at(number) { $0.local.retire(in: &$1) }
      }
      for number in ownedPartitions {
        asOwner(of: number) { owner, local, context in
          owner.tellSettled(local, in: &context)
          owner.probeTargets(&local, in: &context)
        }
      }
    }
    askUnreached()
    attendToOwners()
    report()
    for number in ownedPartitions { asOwner(of: number) { $0.answerLateLists(&$1, in: &$2) } }
    let own = context.withEchoes { [map = context.map] in caller.pursue(with: map, &$0, in: &$1) }
    for call in own { serve(call, for: context.nodeID) }
    merge()
    noteCalls()
    // Waits at least for `StoreSettings.pause`, so that entries that expire at almost the same time are handled
    // together.
    if let next = context.timers.next { context.wake(after: max(StoreSettings.pause, next - context.now)) }
  }

  /// Continues the work of partitions that had to wait until changes were on disk.
  private mutating func noteWritten() {
    guard context.isOnDisk else { return }
    for number in partitions.indices
    where partitions[number].local.isBusy && !partitions[number].local.records.isFlushed {
      at(number) { $0.settle(in: &$1) }
    }
  }

  private mutating func askUnreached() {
    guard !unreached.isEmpty else { return }
    for number in partitions.indices { partitions[number].asOwner { [unreached] in $0.interrupt(unreached, &$1) } }
    caller.askAgain(unreached, at: context.now)
    unreached = []
  }

  private mutating func attendToOwners() {
    let attended = partitions.indices.filter { partitions[$0].local.isBusy }
    for number in attended { partitions[number].local.isBusy = false }
    for number in attended {
      asOwner(of: number) { $0.compareReplicas(&$1, in: &$2) }
      asOwner(of: number) { owner, local, context in
        owner.openFollowers(local, in: &context)
        owner.sendParts(local, in: &context)
        owner.settle(&local, in: &context)
      }
    }
  }

  // MARK: Merging changes after a split

  private mutating func merge() {
    repeat {
      for (call, outcome) in caller.takeEndedMerges() {
        if let source = call.member, let number = call.partition {
          asOwner(of: number) { $0.fetched(outcome, from: source, &$1, in: &$2) }
        } else if case .compare = call.operation, call.key != "", let number = call.partition {
          at(known: number) { $0.local.proved(outcome, ticket: call.key, in: &$1) }
        } else {
          if case .merge(let entry, _) = call.operation, outcome == .notApplied(.full) {
            context.setAside([(call.key, entry.arriving(at: context.now))], of: call.partition ?? 0)
          }
          merger.ended(call, outcome, at: context.now)
        }
      }
      for step in merger.nextSteps(at: context.now) {
        switch step {
        case .call(let operation, let key, let number):
          begin(operation, on: key, partition: number, timeout: Self.mergeTimeout, token: nil)
        case .release(let number):
          partitions[number].local.mergingUntil = merger.end(of: number)
          at(number) { $0.local.endMerging(in: &$1) }
        }
      }
      if let report = merger.takeReport() { context.observer?.merged(report) }
      // Calls to partitions that this member owns end at once, so there may be results to handle already.
    } while caller.hasEndedMerges
  }
}
