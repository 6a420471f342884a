import DequeModule
import ServiceLifecycle
import ShoalStore
import Synchronization

/// Asks the owners of all partitions for changes as long as a reader needs them.
final class ChangeFeed: Sendable {
  /// Timeout of a call that waits for changes. The owner answers it after 20 s at the latest.
  private static let waitTimeout = Duration.seconds(21)
  /// Time in which an owner must answer after a failed call. Otherwise its partition counts as stale.
  private static let checkTimeout = Duration.seconds(5)
  /// Timeout of a call that loads a page of entries.
  private static let loadTimeout = Duration.seconds(25)

  private let buffer: ChangeBuffer
  private let task: Task<Void, Never>

  /// - Parameters:
  ///   - key: the only key to follow, so that only its owner is asked for changes. Default nil: the owners of all
  ///     partitions are asked.
  ///   - byteLimit: size of unread changes at which owners are asked no more until the reader goes on. Default: none.
  ///   - onGap: see `ByteStore.changes(onGap:)`. Default nil: only removals of delivered entries are delivered.
  ///   - onStale: see `StoreChanges.onStale`.
  init(
    _ store: ByteStore, _ prefix: String, of key: String? = nil, byteLimit: Int = .max,
    onGap: (@Sendable (Int) -> Void)? = nil, onStale: (@Sendable (Bool) -> Void)? = nil
  ) {
    buffer = ChangeBuffer(byteLimit: byteLimit, onStale: onStale)
    task = store.runtime.task { [buffer] in
      defer { buffer.finish() }
      guard await Self.learnPartitions(of: store, under: prefix) else { return }
      // The number of partitions is unknown before the first map. It may change when the cluster merges with another
      // one.
      for await map in store.driver.placements.maps() where map.version.epoch > 0 {
        let all = store.driver.placements.map.partitions(ofStore: store.name)
        let partitions =
          key.map { [store.driver.placements.map.partition(of: $0, inStore: store.name)] } ?? Array(all)
        buffer.begin(partitions)
        await withTaskGroup { group in
          for partition in partitions {
            group.addTask {
              await Self.follow(partition, of: all, in: store, under: prefix, into: buffer, onGap: onGap)
            }
          }
        }
      }
    }
  }

  deinit { task.cancel() }

  /// The next change. Nil when the reading task is cancelled or its service shuts down, and when the node has stopped.
  func next() async -> StoreChange<[UInt8]>? {
    await withGracefulShutdownHandler {
      await buffer.next()
    } onGracefulShutdown: { [buffer] in
      buffer.finish()
    }
  }

  /// Waits until this process knows the partitions, which a client has to ask for.
  ///
  /// - Returns: false when the cluster has no stores, or this process has stopped.
  private static func learnPartitions(of store: ByteStore, under prefix: String) async -> Bool {
    let driver = store.driver
    while !Task.isCancelled, !driver.placements.isFinished {
      do throws(StoreError) {
        try await driver.learnPartitions()
        return true
      } catch {
        guard error.code != .noStores else {
          store.complain("cannot watch a store for changes", key: prefix, reason: error.message)
          return false
        }
        try? await store.clock.sleep(for: .milliseconds(200))
      }
    }
    return false
  }

  private static func follow(
    _ partition: Int, of all: Range<Int>, in store: ByteStore, under prefix: String, into buffer: ChangeBuffer,
    onGap: (@Sendable (Int) -> Void)?
  ) async {
    var follower = PartitionWatchCursor(tellsAllRemovals: onGap != nil)
    // Calls wait for changes only once all entries have arrived. If earlier calls waited, a lost answer would cost 20
    // seconds.
    var isCaughtUp = false
    var timeout = loadTimeout
    let placements = store.driver.placements
    while !Task.isCancelled, !placements.isFinished, placements.map.partitions(ofStore: store.name) == all {
      await buffer.waitForRoom(on: store.clock)
      let outcome = try? await store.driver.call(
        .list(after: follower.position, waits: isCaughtUp), on: prefix, partition: partition, of: store.name,
        timeout: timeout)
      guard case .listed(let page)? = outcome else {
        // A call that waits also times out when a new owner begins to wait anew, so the next call decides.
        if !isCaughtUp { buffer.noteStale(partition) }
        (timeout, isCaughtUp) = (isCaughtUp ? checkTimeout : loadTimeout, false)
        // The pause limits the retries: some refusals come at once, for instance from a cluster without stores.
        try? await store.clock.sleep(for: .milliseconds(200))
        continue
      }
      if page.isReset { onGap?(partition) }
      buffer.add(follower.take(page), of: partition, isWhole: page.isWhole)
      (timeout, isCaughtUp) = (page.isWhole ? waitTimeout : loadTimeout, page.isWhole)
    }
  }
}

/// The changes that were not read yet, only the latest one for each entry.
private final class ChangeBuffer: Sendable {
  private struct State {
    var changes: [EntryKey: StoredEntry?] = [:]
    /// Keys in the order of their first unread change.
    var keys: Deque<EntryKey> = []
    /// Partitions that still have to deliver entries from before the sequence began; nil before they are known, and
    /// after `caughtUp`.
    var behind: Set<Int>?
    /// Partitions whose owners do not answer, and whether the reader was last told that there are any.
    var stale: Set<Int> = []
    var isToldStale = false
    /// Approximate size of `changes`.
    var byteCount = 0
    var isFinished = false
  }

  private let byteLimit: Int
  private let onStale: (@Sendable (Bool) -> Void)?
  private let state = Mutex(State())
  private let signals: AsyncStream<Void>
  private let signal: AsyncStream<Void>.Continuation

  init(byteLimit: Int, onStale: (@Sendable (Bool) -> Void)?) {
    (self.byteLimit, self.onStale) = (byteLimit, onStale)
    (signals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
  }

  /// Approximate size of a change in bytes, with 200 bytes for its key.
  private static func size(of entry: StoredEntry?) -> Int { 200 + (entry?.value?.count ?? 0) }

  /// Returns when the unread changes take less than the limit, and when the task is cancelled.
  func waitForRoom(on clock: MeshClock) async {
    var pause = Duration.milliseconds(5)
    while state.withLock({ $0.byteCount >= byteLimit }), (try? await clock.sleep(for: pause)) != nil {
      pause = min(pause * 2, .seconds(1))
    }
  }

  func begin(_ partitions: [Int]) { state.withLock { ($0.behind, $0.stale) = (Set(partitions), []) } }

  func noteStale(_ partition: Int) {
    state.withLock { _ = $0.stale.insert(partition) }
    signal.yield()
  }

  func add(_ changes: [(key: EntryKey, entry: StoredEntry?)], of partition: Int, isWhole: Bool) {
    state.withLock { state in
      for (key, entry) in changes {
        let former = state.changes.updateValue(entry, forKey: key)
        if former == nil { state.keys.append(key) }
        state.byteCount += Self.size(of: entry) - (former.map(Self.size) ?? 0)
      }
      guard isWhole else { return }
      state.behind?.remove(partition)
      state.stale.remove(partition)
    }
    signal.yield()
  }

  func finish() {
    state.withLock { $0.isFinished = true }
    signal.finish()
  }

  func next() async -> StoreChange<[UInt8]>? {
    while true {
      if let isStale = takeStaleness() { onStale?(isStale) }
      if let change = take() { return change }
      var signals = signals.makeAsyncIterator()
      guard await signals.next() != nil else { return take() }
    }
  }

  /// Whether the sequence is stale, if the reader is to be told. It stays stale until the reader has all changes.
  private func takeStaleness() -> Bool? {
    state.withLock { state in
      let isStale = !state.stale.isEmpty || state.isToldStale && !state.keys.isEmpty
      guard isStale != state.isToldStale else { return nil }
      state.isToldStale = isStale
      return isStale
    }
  }

  private func take() -> StoreChange<[UInt8]>? {
    state.withLock { state in
      if let key = state.keys.popFirst(), let entry = state.changes.removeValue(forKey: key) {
        let name = key.name
        state.byteCount -= Self.size(of: entry)
        return entry.flatMap { entry in entry.value.map { _ in .set(name, StoredValue(entry)) } } ?? .removed(name)
      }
      guard state.behind?.isEmpty == true, !state.isFinished else { return nil }
      state.behind = nil
      return .caughtUp
    }
  }
}
