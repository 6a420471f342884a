package import ShoalCore
import Synchronization

/// Receives new partition maps, and the copies that this member is to make, from `PlacementComponent`.
package protocol PlacementObserver: StoreDelegate {
  /// Publishes a partition map that is in force from now on.
  ///
  /// - Parameter moves: copies of partitions that this member is to make.
  /// - Returns: whether the application makes these copies. Otherwise it has nothing to copy.
  func publish(_ map: PlacementMap, moves: [PartitionMoveID], at member: NodeID) -> Bool
  /// Shows a map that this coordinator offers. The next coordinator may go on from it even if it never comes into force.
  func offer(_ map: PlacementMap)
  /// Announces that a new partition map with more copies of each partition is expected, since a member has joined.
  func expectMap()
  /// Reports that the coordinator cannot put a map in force, or that it can again.
  func noteStall(_ isStalled: Bool)
  /// Whether to report rebalancings through `note`. Default false: `PlacementComponent` then needs no timers for them.
  var hearsRebalancings: Bool { get }
  /// Reports that partitions begin to move to other members, or that all of them have moved.
  func note(_ rebalancing: PlacementMap.Rebalancing, at member: NodeID)
}

extension PlacementObserver {
  package func offer(_ map: PlacementMap) {}
  package func expectMap() {}
  package func noteStall(_ isStalled: Bool) {}
  package var hearsRebalancings: Bool { false }
  package func note(_ rebalancing: PlacementMap.Rebalancing, at member: NodeID) {}
}

/// What placement and stores need of the process that runs a node.
package protocol PlacementHostDelegate: AnyObject, Sendable {
  /// Reports a problem with placement or stores.
  func note(_ failure: PlacementFailure)
  /// Reports that partitions begin to move to other members, or that all of them have moved.
  func note(_ rebalancing: PlacementMap.Rebalancing)
  /// Runs the application's updates of an entry that this node owns.
  func carryOut(_ work: EntryUpdateBatch)
  /// The name of the update that resolves a store's conflicts between two sides of a split; nil when there is none.
  func conflictRule(of store: String) -> String?
  func note(_ report: SplitBrainMergeReport)
}

/// The partition map and the store calls of one node, for use from any task. `PlacementComponent` writes the map, and
/// readers do not wait for the node.
package final class PlacementView: PlacementObserver {
  private struct State {
    var map: PlacementMap
    /// Until when to expect a new partition map that keeps more copies of each partition than the present one; nil when
    /// none is expected.
    var mapExpectedUntil: Instant?
    var isStalled = false
    var watchers: [Int: AsyncStream<PlacementMap>.Continuation] = [:]
    /// The rebalancing under way; nil when there is none.
    var rebalancing: PlacementMap.Rebalancing?
    var rebalancingWatchers: [Int: AsyncStream<PlacementMap.Rebalancing>.Continuation] = [:]
    var nextWatcher = 0
    var isFinished = false
    /// Copies of partitions that the application was asked to make.
    var assigned: Set<PartitionMoveID> = []
    /// Calls to stores that wait for their outcomes.
    var calls: [SerialNumber: @Sendable (StoreOutcome) -> Void] = [:]
    var nextCall: UInt64 = 1
    /// Calls that wait for changes of entries. They end with the node, and `close` does not wait for them.
    var listening: Set<UInt64> = []
    /// Whether new calls to stores are refused.
    var isClosed = false
    var usage = 0
    /// New calls to stores, until `PlacementComponent` takes them.
    var newCalls: [StoreCallRequest] = []
    var application: (any PlacementHostDelegate)?
    /// Streams of due entries, by the name of their store.
    var woken: [EntryKey: AsyncStream<DueScheduledEntry>.Continuation] = [:]
    /// Problems with placement or stores that are reported once an application is connected.
    var untold: [PlacementFailure] = []

    func place(_ hash: UInt64) -> Int { Int(hash % UInt64(map.sharedCount)) }
    /// Whether all calls have ended that `close` waits for.
    var isQuiet: Bool { isClosed && calls.count == listening.count }
  }

  private let state: Mutex<State>
  private let keepsData: Bool
  private let now: @Sendable () -> Instant
  /// Copies of partitions that the application is to make. Supports one reader.
  package let moves: AsyncStream<PartitionMoveID>
  private let mover: AsyncStream<PartitionMoveID>.Continuation
  /// A stream without elements, which ends when all calls have ended for which `close` waits.
  private let (quiet, quieter) = AsyncStream.makeStream(of: Never.self)

  /// - Parameter now: reads the monotonic clock of the node.
  package init(_ configuration: PlacementConfiguration, now: @escaping @Sendable () -> Instant) {
    self.now = now
    state = Mutex(State(map: PlacementMap(configuration)))
    keepsData = configuration.keepsData
    (moves, mover) = AsyncStream.makeStream()
  }

  package var map: PlacementMap { state.withLock { $0.map } }

  /// Whether the partition map is about to change, since a member has joined that gets copies.
  package var isMapExpected: Bool { state.withLock { $0.mapExpectedUntil.map { now() < $0 } ?? false } }

  /// Time for which a new partition map is expected after a member has joined. None may come: the member may have left
  /// again, or run without placement.
  static let mapPatience = Duration.seconds(5)

  package func expectMap() { state.withLock { $0.mapExpectedUntil = now() + Nanoseconds(Self.mapPatience) } }

  /// Whether the coordinator has failed for several seconds to put a partition map in force.
  package var isStalled: Bool { state.withLock { $0.isStalled } }

  package func noteStall(_ isStalled: Bool) { state.withLock { $0.isStalled = isStalled } }

  // Services look up a key for each of their calls, so these methods hold the lock only briefly: they hash the key
  // before, and copy just the answer out of the map.

  package func partition(of key: String) -> Int {
    let hash = KeyHash.hash(of: key)
    return state.withLock { $0.place(hash) }
  }

  package func owner(of key: String) -> NodeID? {
    let hash = KeyHash.hash(of: key)
    return state.withLock { $0.map.partitions[$0.place(hash)].holders.first }
  }

  package func holders(of key: String) -> [NodeID] {
    let hash = KeyHash.hash(of: key)
    return state.withLock { $0.map.partitions[$0.place(hash)].holders }
  }

  package func publish(_ map: PlacementMap, moves: [PartitionMoveID], at member: NodeID) -> Bool {
    state.withLock { state in
      state.map = map
      state.mapExpectedUntil = nil
      for watcher in Self.inOrder(state.watchers) { watcher.yield(map) }
      guard keepsData else { return false }
      for move in moves where !state.assigned.contains(move) { mover.yield(move) }
      state.assigned = Set(moves)
      return true
    }
  }

  /// The present partition map, then each later one. A slow reader misses all but the latest.
  package func maps() -> AsyncStream<PlacementMap> { watch(\.watchers, limit: 1) { $0.map } }

  /// Maximum number of rebalancings that wait for one reader. Beyond it, the oldest are dropped.
  private static let rebalancingLimit = 100

  package var hearsRebalancings: Bool { true }

  package func note(_ rebalancing: PlacementMap.Rebalancing, at member: NodeID) {
    state.withLock { state in
      state.rebalancing = rebalancing.duration == nil ? rebalancing : nil
      for watcher in Self.inOrder(state.rebalancingWatchers) { watcher.yield(rebalancing) }
    }
    application?.note(rebalancing)
  }

  /// The rebalancing under way, if there is one, then the begin and the end of each later one.
  package func rebalancings() -> AsyncStream<PlacementMap.Rebalancing> {
    watch(\.rebalancingWatchers, limit: Self.rebalancingLimit) { $0.rebalancing }
  }

  /// Makes a stream for one more reader. It begins with `first`, and ends when the reader stops or the node does.
  private func watch<Element: Sendable>(
    _ watchers: any WritableKeyPath<State, [Int: AsyncStream<Element>.Continuation]> & Sendable, limit: Int,
    first: (State) -> Element?
  ) -> AsyncStream<Element> {
    let (stream, continuation) = AsyncStream.makeStream(of: Element.self, bufferingPolicy: .bufferingNewest(limit))
    let number = state.withLock { state in
      state.nextWatcher += 1
      state[keyPath: watchers][state.nextWatcher] = continuation
      if let first = first(state) { continuation.yield(first) }
      return state.isFinished ? nil : state.nextWatcher
    }
    if let number {
      continuation.onTermination = { [weak self] _ in
        self?.state.withLock { $0[keyPath: watchers][number] = nil }
      }
    } else {
      continuation.finish()
    }
    return stream
  }

  /// Queues a call to a store for the component. `body` gets the outcome.
  ///
  /// - Returns: whether `takeCalls` has to be called soon. Calls that arrive together are taken together.
  package func add(
    _ operation: StoreOperation, on key: String, partition: Int? = nil, of store: String, timeout: Duration,
    _ body: @escaping @Sendable (StoreOutcome) -> Void
  ) -> Bool {
    let (isFirst, isClosed) = state.withLock { state in
      guard !state.isClosed else { return (false, true) }
      let call = StoreCallRequest(
        token: state.nextCall, operation: operation, store: store, key: key, partition: partition, timeout: timeout)
      state.nextCall += 1
      state.calls[SerialNumber(call.token)] = body
      if case .list(_, waits: true) = operation { state.listening.insert(call.token) }
      state.newCalls.append(call)
      return (state.newCalls.count == 1, false)
    }
    if isClosed { body(.notApplied(.noOwner)) }
    return isFirst
  }

  /// The number of calls that `add` has accepted.
  package var callCount: UInt64 { state.withLock { $0.nextCall - 1 } }

  /// The number of calls that wait for their outcomes, without those of watches.
  package var openCallCount: Int { state.withLock { max(0, $0.calls.count - $0.listening.count) } }

  /// Refuses new calls. Returns a stream without elements, which ends when the calls under way have their outcomes.
  package func close() -> AsyncStream<Never> {
    let isQuiet = state.withLock { state in
      state.isClosed = true
      return state.isQuiet
    }
    if isQuiet { quieter.finish() }
    return quiet
  }

  /// Whether calls to stores are refused, since the node leaves or has stopped.
  package var isClosed: Bool { state.withLock { $0.isClosed } }

  package func noteUsage(_ bytes: Int) { state.withLock { $0.usage = bytes } }

  /// How many bytes the entries of this member take up, as of a moment ago.
  package var usage: Int { state.withLock { $0.usage } }

  package func takeCalls() -> [StoreCallRequest] {
    state.withLock { state in
      defer { state.newCalls = [] }
      return state.newCalls
    }
  }

  package func finished(_ call: UInt64, _ outcome: StoreOutcome) {
    let (body, isQuiet) = state.withLock { state in
      state.listening.remove(call)
      return (state.calls.removeValue(forKey: SerialNumber(call)), state.isQuiet)
    }
    body?(outcome)
    if isQuiet { quieter.finish() }
  }

  package func fail(_ failure: PlacementFailure) {
    let application = state.withLock { state in
      if state.application == nil, !state.isFinished { state.untold.append(failure) }
      return state.application
    }
    application?.note(failure)
  }

  /// Sets the application that handles the component's requests until `finish`.
  package func connect(to application: any PlacementHostDelegate) {
    let untold = state.withLock { state in
      defer { state.untold = [] }
      state.application = application
      return state.untold
    }
    for failure in untold { application.note(failure) }
  }

  private var application: (any PlacementHostDelegate)? { state.withLock { $0.application } }

  package func update(_ work: EntryUpdateBatch) { application?.carryOut(work) }
  package func conflictRule(for key: EntryKey) -> String? { application?.conflictRule(of: key.store) }
  package func merged(_ report: SplitBrainMergeReport) { application?.note(report) }

  package func wake(for key: EntryKey, _ entry: StoredEntry, at member: NodeID) {
    let woken = DueScheduledEntry(key: key.name, entry: entry)
    // The end of the stream takes the lock while its reader is being cancelled, so this must not yield under it.
    state.withLock { $0.woken[EntryKey(key.store)] }?.yield(woken)
  }

  /// Due entries of a store that this member owns. Supports one reader. Entries that the reader misses come again.
  package func wokenEntries(of store: String) -> AsyncStream<DueScheduledEntry> {
    let (stream, continuation) = AsyncStream.makeStream(
      of: DueScheduledEntry.self, bufferingPolicy: .bufferingNewest(1_024))
    let (former, isFinished) = state.withLock { state in
      (state.woken.updateValue(continuation, forKey: EntryKey(store)), state.isFinished)
    }
    continuation.onTermination = { [weak self] _ in
      self?.state.withLock { if $0.woken[EntryKey(store)] == continuation { $0.woken[EntryKey(store)] = nil } }
    }
    former?.finish()
    if isFinished { continuation.finish() }
    return stream
  }

  /// Whether the node has stopped.
  package var isFinished: Bool { state.withLock { $0.isFinished } }

  package func finish() {
    // The streams are taken out here and end after the lock is released, because the end of a stream takes the lock
    // again.
    let (watchers, rebalancingWatchers, unmade, calls, woken) = state.withLock { state in
      defer { (state.watchers, state.calls, state.newCalls, state.woken) = ([:], [:], [], [:]) }
      defer { state.rebalancingWatchers = [:] }
      state.application = nil
      (state.isClosed, state.isFinished) = (true, true)
      let unmade = state.newCalls.compactMap { state.calls.removeValue(forKey: SerialNumber($0.token)) }
      return (
        Self.inOrder(state.watchers), Self.inOrder(state.rebalancingWatchers), unmade, Self.inOrder(state.calls),
        state.woken.sorted { $0.key.store < $1.key.store }.map(\.value)
      )
    }
    for task in woken { task.finish() }
    for watcher in watchers { watcher.finish() }
    for watcher in rebalancingWatchers { watcher.finish() }
    for call in unmade { call(.notApplied(.noOwner)) }
    for call in calls { call(.unknown) }
    quieter.finish()
    mover.finish()
  }

  /// Returns values in the order of their keys, which unlike that of `values` is the same in each run of a test.
  private static func inOrder<Key: Comparable, Value>(_ values: [Key: Value]) -> [Value] {
    values.sorted { $0.key < $1.key }.map(\.value)
  }
}

/// An entry that is due, for the application to handle.
package struct DueScheduledEntry: Sendable {
  /// The entry's key in its store.
  package let key: String
  package let entry: StoredEntry
}

/// A call to a store that a task has requested.
package struct StoreCallRequest: Sendable {
  /// Identifies the call when its outcome is reported.
  package let token: UInt64
  package let operation: StoreOperation
  /// The store's name; empty to list the entries of all stores.
  package let store: String
  package let key: String
  /// The partition to call; nil for the partition in which the key lies.
  package let partition: Int?
  package let timeout: Duration
}
