import Logging
import NIOCore
import ShoalCore
import ShoalStore

/// Runs placement and stores on a member. Any task can use it.
final class StoreDriver: StoreAccessProvider {
  let configuration: PlacementConfiguration
  let member: EngineDriver
  let placements: PlacementView
  /// The files with entries that stores have set aside; nil without a state file or without stores.
  let setAsideFiles: QuarantinedEntryFiles?
  let unreadableEntries = UnreadableEntries()
  let clusterClock: ClusterClock
  let clientWatches = ClientWatches()
  let quorumWarnings = QuorumWarnings()
  /// The homes of stores in this member's own settings.
  private let homes: StoreHomeRegions

  init(
    _ configuration: PlacementConfiguration, placements: PlacementView, setAsideFiles: QuarantinedEntryFiles?,
    on member: EngineDriver
  ) {
    (self.configuration, self.placements, self.setAsideFiles) = (configuration, placements, setAsideFiles)
    (self.member, homes) = (member, StoreHomeRegions(configuration))
    clusterClock = ClusterClock(reporter: member.reporter, gate: member.gate)
    if configuration.hasStores { member.reporter.meters.enable(.storeRead, .storeWrite, .storeList, .lock, .job) }
  }

  /// Whether this member has stores; see `PlacementConfiguration.storeMemoryLimit`.
  var hasStores: Bool { configuration.hasStores }
  var otherMembers: [Member] { member.members(living: true).filter { $0.id != member.identity.id } }
  var listLimit: Int { .max }
  var messageLimit: Int { member.configuration.messaging.messageLimit }
  var reporter: Reporter { member.reporter }
  var eventLoop: any EventLoop { member.eventLoop }

  // MARK: Calls of this member

  func call(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration
  ) async throws(StoreError) -> StoreOutcome {
    try requireStore(store)
    let start = reporter.meters.now
    let outcome = await withCheckedContinuation { (continuation: CheckedContinuation<StoreOutcome, Never>) in
      begin(operation, on: key, partition: partition, of: store, timeout: timeout) {
        continuation.resume(returning: $0)
      }
    }
    try finish(operation, since: start, with: outcome)
    return outcome
  }

  /// Throws if this member cannot make calls to a store.
  func requireStore(_ store: String) throws(StoreError) {
    guard hasStores else { throw refusal }
    if !homes.groups.isEmpty, let region = homes.unmetRegion(of: store, in: placements.map) {
      throw StoreError(
        .invalidInput,
        "\(member.identity.name) pins the store \(store) to the region \(region), but its cluster was created without that home; "
          + "correct placement.storeHomes (--store-home), or create a new cluster")
    }
  }

  /// Counts a call that has its outcome. Throws if the call has failed because this member stops.
  func finish(_ operation: StoreOperation, since start: Instant, with outcome: StoreOutcome) throws(StoreError) {
    reporter.meters.note(operation.meteredCall, since: start, with: outcome)
    switch outcome {
    case .notApplied(.noOwner) where placements.isClosed,
      .unknown where !operation.isChange && placements.isClosed:
      throw StoreError(.stopped, "\(member.identity.name) has stopped, or is leaving its cluster; ask another member")
    default: break
    }
  }

  /// The error of a call at a member without stores.
  private var refusal: StoreError {
    let name = member.identity.name
    guard member.configuration.coordination.role == .worker, member.configuration.placement == nil else {
      return .noStores(at: name)
    }
    return StoreError(.noStores, "\(name) is a worker, and holds no data; ask a server")
  }

  /// Begins a call. `body` gets its outcome, mostly on the event loop.
  func begin(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration,
    _ body: @escaping @Sendable (StoreOutcome) -> Void
  ) {
    if enqueue(operation, on: key, partition: partition, of: store, timeout: timeout, body) { wakeForCalls() }
  }

  /// Queues a call like `begin`, and returns whether `wakeForCalls()` must follow.
  func enqueue(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration,
    _ body: @escaping @Sendable (StoreOutcome) -> Void
  ) -> Bool {
    let body = reporter.debug.isOn(.stores) ? logging(operation, on: key, partition: partition, of: store, body) : body
    return placements.add(operation, on: key, partition: partition, of: store, timeout: timeout, body)
  }

  func wakeForCalls() { eventLoop.execute { self.makeCalls() } }

  private func makeCalls() {
    let calls = placements.takeCalls()
    var replicas: [UInt64: NodeID] = [:]
    for call in calls where call.operation == .getNearest { replicas[call.token] = nearestReplica(for: call) }
    let hasBegun: Void? = member.withComponent(PlacementComponent.self) { component, context in
      for call in calls { component.begin(call, at: replicas[call.token], in: &context) }
    }
    if hasBegun == nil { for call in calls { placements.finished(call.token, .notApplied(.noOwner)) } }
  }

  /// The nearest member that has a replica of a call's entry and answers.
  private func nearestReplica(for call: StoreCallRequest) -> NodeID? {
    let (map, me) = (placements.map, member.identity.id)
    let holders = map.partitions[map.partition(of: call.key, inStore: call.store)].holders
    guard !holders.contains(me) else { return me }
    let answering = holders.compactMap(member.member).filter { $0.status == .alive && $0.isResponsive }
    return member.engine.proximity.nearest(answering).first?.id
  }

  /// Does nothing, because a member always knows the partitions.
  func learnPartitions() {}
}

/// Connects stores to the application: runs its updates, finds its rules for conflicts, and logs problems.
extension StoreDriver: PlacementHostDelegate {
  func note(_ failure: PlacementFailure) { eventLoop.execute { self.log(failure) } }

  func conflictRule(of store: String) -> String? {
    let name = MessageHandlers.conflictRule(of: store)
    return member.handlers.updateHandler(name) == nil ? nil : name
  }

  func note(_ report: SplitBrainMergeReport) {
    reporter.logger.notice(
      "merged entries that were written during a network partition",
      metadata: [
        "entries": "\(report.entries)", "conflicts": "\(report.conflicts)", "lost": "\(report.refused)",
      ])
  }

  /// Runs the application's updates on an entry, off the event loop.
  func carryOut(_ work: EntryUpdateBatch) {
    reporter.runtime.task { [self] in
      var entry = UndecodedStoreEntry(value: work.value, timeLeft: work.timeLeft)
      var isChanged = false
      var room = ByteStore.valueLimit
      let replies = work.updates.map { update in
        let before = entry
        let reply = carryOut(update, on: &entry, for: work, room: room)
        room -= reply?.count ?? 0
        isChanged = isChanged || entry != before
        return reply
      }
      let result = EntryUpdateResult(value: entry.value, life: entry.timeLeft, replies: replies, isChanged: isChanged)
      eventLoop.execute {
        _ = self.member.withComponent(PlacementComponent.self) { component, context in
          component.updated(work.key, ticket: work.ticket, result, in: &context)
        }
      }
    }
  }

  /// Runs one update on an entry.
  ///
  /// - Parameter room: how long the answer may be, since the answers of all updates in `work` go to other members in
  ///   one message.
  /// - Returns: the update's answer; nil when the update is left to its caller.
  private func carryOut(
    _ update: StoreReadModifyWrite, on entry: inout UndecodedStoreEntry, for work: EntryUpdateBatch, room: Int
  ) -> [UInt8]? {
    guard let handler = member.handlers.updateHandler(update.name) else {
      complain(
        about: update, in: work,
        "no handler for a store update on this member; callers fall back to compare-and-set")
      return nil
    }
    do {
      var next = entry
      let reply = try handler(&next, update.argument)
      guard next.value?.count ?? 0 <= ByteStore.valueLimit, reply.count <= ByteStore.valueLimit else {
        throw StoreError(.invalidInput, "its value or its answer is longer than \(ByteStore.valueLimit) bytes")
      }
      guard reply.count <= room else { return nil }
      entry = next
      return reply
    } catch {
      complain(about: update, in: work, "a store update failed", reason: "\(error)")
      return nil
    }
  }

  private func complain(
    about update: StoreReadModifyWrite, in work: EntryUpdateBatch, _ message: Logger.Message, reason: String? = nil
  ) {
    var metadata: Logger.Metadata = ["update": "\(update.name)", "key": "\(work.key)"]
    if let reason { metadata["reason"] = "\(reason)" }
    eventLoop.execute { [metadata] in self.reporter.complain(message, metadata, cause: "\(message) \(update.name)") }
  }
}

extension ByteStore {
  /// The clock, threads and random numbers of the member or client.
  package var runtime: any NodeRuntime { driver.reporter.runtime }
  package var clock: MeshClock { runtime.clock }
  package var meters: CallMeters { driver.reporter.meters }
  /// The owner of a key, as this process has learned it last.
  package func owner(of key: String) -> NodeID? {
    let map = driver.placements.map
    let number = partition(of: key)
    return map.partitions.indices.contains(number) ? map.partitions[number].owner : nil
  }

  package func partition(of key: String) -> Int { driver.placements.map.partition(of: key, inStore: name) }

  /// The number of calls that the member has begun, to all stores.
  package var callCount: UInt64 { driver.placements.callCount }

  /// Logs a problem of a store or a recipe, such as a cluster-wide lock, as a warning, at most once a minute for each
  /// key.
  package func complain(_ message: String, key: String, reason: String) {
    driver.reporter.eventLoop.execute { [driver] in
      driver.reporter.complain(
        "\(message)", ["store": "\(name)", "key": "\(key)", "reason": "\(reason)"], cause: "\(message) \(name)/\(key)")
    }
  }
}
