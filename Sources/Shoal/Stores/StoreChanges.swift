import DequeModule
import ServiceLifecycle
import ShoalStore
import Synchronization

/// A change of an entry in a store.
#if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
#endif
public enum StoreChange<Value: Sendable>: Sendable {
  /// The entry under this key has this value now.
  case set(String, StoredValue<Value>)
  /// The entry was removed, or has expired.
  case removed(String)
  /// All entries that existed when the sequence began have been delivered.
  case caughtUp
}

extension StoreChange: Equatable where Value: Equatable {}

extension Store {
  /// All entries whose keys begin with a prefix, then each change of them, whichever member makes it.
  ///
  /// ```swift
  /// for await change in settings.changes(under: "mail/") { … }
  /// ```
  /// A slow reader misses values that were replaced meanwhile, but never the latest. After a network split, the changes
  /// of the other side arrive once the two sides are connected again. The sequence ends when the node stops, and when
  /// the service whose task reads it shuts down gracefully.
  ///
  /// A value that cannot be read as `Value` is left out and logged, once for each key. A reader that keeps copies then
  /// has an outdated one; `checkedChanges` reports this case.
  ///
  /// - Parameter prefix: what the keys begin with. Default: nothing, for all entries of the store.
  public func changes(under prefix: String = "") -> StoreChanges<Value> {
    StoreChanges(store: self, prefix: prefix, key: nil)
  }

  /// The entry under one key, then each change of it; see `changes(under:)`.
  public func changes(of key: String) -> StoreChanges<Value> { StoreChanges(store: self, prefix: key, key: key) }

  /// All changes that `changes` has, with an error in place of each value that cannot be read as `Value`.
  ///
  /// ```swift
  /// for await change in users.checkedChanges() {
  ///   switch change {
  ///   case .set(let key, let entry): copies[key] = try? entry.value.get()
  ///   case .removed(let key): copies[key] = nil
  ///   case .caughtUp: break
  ///   }
  /// }
  /// ```
  public func checkedChanges(under prefix: String = "") -> AsyncStream<StoreChange<Result<Value, StoreError>>> {
    let feed = ChangeFeed(bytes, prefix)
    return AsyncStream {
      switch await feed.next() {
      case nil: nil
      case .caughtUp: .caughtUp
      case .removed(let key): .removed(key)
      case .set(let key, let entry): .set(key, check(entry, of: key))
      }
    }
  }

  private func check(_ entry: StoredValue<[UInt8]>, of key: String) -> StoredValue<Result<Value, StoreError>> {
    let value: Result<Value, StoreError>
    do throws(StoreError) { value = .success(try decode(entry, of: key).value) } catch { value = .failure(error) }
    return StoredValue(value: value, version: entry.version, timeLeft: entry.timeLeft)
  }

  /// All entries whose keys begin with a prefix, as they are now.
  ///
  /// Entries that cannot be read as `Value` are left out and logged, once for each key. `bytes.keys` has their keys as
  /// well.
  ///
  /// - Throws: `StoreError` when not all owners can be reached.
  public func entries(under prefix: String = "") async throws(StoreError) -> [String: StoredValue<Value>] {
    var values: [String: StoredValue<Value>] = [:]
    for (key, entry) in try await bytes.entries(under: prefix) { values[key] = decodeOrNote(entry, of: key) }
    return values
  }

  /// Decodes the value of an entry. If that fails, logs the reason and returns nil.
  fileprivate func decodeOrNote(_ entry: StoredValue<[UInt8]>, of key: String) -> StoredValue<Value>? {
    do throws(StoreError) { return try decode(entry, of: key) } catch {
      bytes.noteUnreadable(key, error.message)
      return nil
    }
  }
}

extension ByteStore {
  /// All entries whose keys begin with a prefix, then each change of them; see `Store.changes`.
  ///
  /// - Parameter limit: size of unread changes at which no more are loaded until the reader goes on, in bytes. A page
  ///   of each partition may come on top.
  package func changes(under prefix: String, byteLimit limit: Int) -> AsyncStream<StoreChange<[UInt8]>> {
    let feed = ChangeFeed(self, prefix, byteLimit: limit)
    return AsyncStream { await feed.next() }
  }

  /// All changes of the store, for a reader that also keeps entries from `get` and `set`. Removals are delivered even
  /// for entries that the sequence never had.
  ///
  /// - Parameter onGap: called with a partition when its list of entries begins anew. Earlier removals of entries that
  ///   the sequence never had are not delivered, so the reader has to drop what it keeps of that partition.
  package func changes(onGap: @escaping @Sendable (_ partition: Int) -> Void) -> AsyncStream<StoreChange<[UInt8]>> {
    let feed = ChangeFeed(self, "", onGap: onGap)
    return AsyncStream { await feed.next() }
  }

  /// All entries whose keys begin with a prefix, as they are now.
  ///
  /// A store compares keys by their bytes, but for a Swift dictionary "é" as one character equals "é" as two. The
  /// dictionary then has only one of the two entries; `keys` and `changes` have both.
  ///
  /// - Throws: `StoreError` when not all owners can be reached.
  public func entries(under prefix: String = "") async throws(StoreError) -> [String: StoredValue<[UInt8]>] {
    Dictionary(try await digests(under: prefix) { ($0, $1) }, uniquingKeysWith: { $1 })
  }

  /// The keys of all entries that begin with a prefix, in no order. It takes as long as `entries`.
  ///
  /// - Throws: `StoreError` when not all owners can be reached.
  public func keys(under prefix: String = "") async throws(StoreError) -> [String] {
    try await digests(under: prefix) { key, _ in key }
  }

  /// Returns the results of `digest` for all entries whose keys begin with a prefix, in no order. The values themselves
  /// are loaded page by page.
  ///
  /// - Parameter limit: how many partitions are listed at once, with a page each.
  package func digests<Digest: Sendable>(
    under prefix: String, atOnce limit: Int = .max,
    _ digest: @escaping @Sendable (_ key: String, StoredValue<[UInt8]>) -> Digest
  ) async throws(StoreError) -> [Digest] {
    try await driver.learnPartitions()
    let count = driver.placements.map.partitions.count
    let lanes = min(limit, driver.listLimit, count)
    let parts = await withTaskGroup { group in
      for lane in 0..<lanes {
        group.addTask { await digests(of: stride(from: lane, to: count, by: lanes), under: prefix, digest) }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
    var all: [Digest] = []
    for part in parts { all += try part.get() }
    return all
  }

  private func digests<Digest: Sendable>(
    of partitions: StrideTo<Int>, under prefix: String, _ digest: @Sendable (String, StoredValue<[UInt8]>) -> Digest
  ) async -> Result<[Digest], StoreError> {
    var all: [Digest] = []
    do throws(StoreError) {
      for partition in partitions { all += try await list(partition, under: prefix, digest).values }
      return .success(all)
    } catch { return .failure(error) }
  }

  private func list<Digest: Sendable>(
    _ partition: Int, under prefix: String, _ digest: @Sendable (String, StoredValue<[UInt8]>) -> Digest
  ) async throws(StoreError) -> [EntryKey: Digest] {
    var found: [EntryKey: Digest] = [:]
    var position: StorePosition?
    while case .listed(let page) = try await call(
      .list(after: position, waits: false), on: prefix, partition: partition)
    {
      // An entry that was removed since the first page has no value.
      for item in page.items {
        found[item.key] = item.entry.value == nil ? nil : digest(item.key.name, StoredValue(item.entry))
      }
      guard !page.isWhole else { break }
      position = page.position
    }
    return found
  }
}

/// The entries of a store and their changes; see `Store.changes`.
public struct StoreChanges<Value: Codable & Sendable>: AsyncSequence, Sendable {
  let store: Store<Value>
  let prefix: String
  /// The only key whose changes are delivered; nil for all keys under the prefix.
  let key: String?

  public func makeAsyncIterator() -> Iterator {
    Iterator(store: store, key: key.map { Array($0.utf8) }, feed: ChangeFeed(store.bytes, prefix, of: key))
  }

  /// Reads changes until its task is cancelled, its service shuts down gracefully, or the node stops.
  public struct Iterator: AsyncIteratorProtocol {
    let store: Store<Value>
    let key: [UInt8]?
    let feed: ChangeFeed

    public mutating func next() async -> StoreChange<Value>? {
      while let change = await feed.next() {
        switch change {
        case .caughtUp: return .caughtUp
        case .removed(let key): if isMeant(key) { return .removed(key) }
        case .set(let key, let entry):
          if isMeant(key), let value = store.decodeOrNote(entry, of: key) { return .set(key, value) }
        }
      }
      return nil
    }

    private func isMeant(_ other: String) -> Bool { key.map { $0.elementsEqual(other.utf8) } ?? true }
  }
}

/// Asks the owners of all partitions for changes as long as a reader needs them.
final class ChangeFeed: Sendable {
  private let buffer: ChangeBuffer
  private let task: Task<Void, Never>

  /// - Parameters:
  ///   - key: the only key to follow, so that only its owner is asked for changes. Default nil: the owners of all
  ///     partitions are asked.
  ///   - byteLimit: size of unread changes at which owners are asked no more until the reader goes on. Default: none.
  ///   - onGap: see `ByteStore.changes(onGap:)`. Default nil: only removals of delivered entries are delivered.
  init(
    _ store: ByteStore, _ prefix: String, of key: String? = nil, byteLimit: Int = .max,
    onGap: (@Sendable (Int) -> Void)? = nil
  ) {
    buffer = ChangeBuffer(byteLimit: byteLimit)
    task = Task { [buffer] in
      defer { buffer.finish() }
      guard await Self.learnPartitions(of: store, under: prefix) else { return }
      // The number of partitions is unknown before the first map. It may change when the cluster merges with another
      // one.
      for await map in store.driver.placements.maps() where map.version.epoch > 0 {
        let count = store.driver.placements.map.partitions.count
        let partitions = key.map { [store.driver.placements.partition(of: $0)] } ?? Array(0..<count)
        buffer.begin(partitions)
        await withTaskGroup { group in
          for partition in partitions {
            group.addTask {
              await Self.follow(partition, of: count, in: store, under: prefix, into: buffer, onGap: onGap)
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
          store.complain("the changes of a store cannot be followed", key: prefix, reason: error.message)
          return false
        }
        try? await Task.sleep(for: .milliseconds(200))
      }
    }
    return false
  }

  private static func follow(
    _ partition: Int, of count: Int, in store: ByteStore, under prefix: String, into buffer: ChangeBuffer,
    onGap: (@Sendable (Int) -> Void)?
  ) async {
    var follower = ChangeFollower(tellsAllRemovals: onGap != nil)
    // Calls wait for changes only once all entries have arrived. If earlier calls waited, a lost answer would cost 20
    // seconds.
    var isCaughtUp = false
    let placements = store.driver.placements
    while !Task.isCancelled, !placements.isFinished, placements.map.partitions.count == count {
      await buffer.waitForRoom()
      let outcome = try? await store.driver.call(
        .list(after: follower.position, waits: isCaughtUp), on: prefix, partition: partition, of: store.name,
        timeout: .seconds(60))
      guard case .listed(let page)? = outcome else {
        // The pause limits the retries: some refusals come at once, for instance from a cluster without stores.
        try? await Task.sleep(for: .milliseconds(200))
        continue
      }
      if page.isReset { onGap?(partition) }
      buffer.add(follower.take(page), of: partition, isWhole: page.isWhole)
      isCaughtUp = page.isWhole
    }
  }
}

/// The changes that were not read yet, only the latest one for each entry.
private final class ChangeBuffer: Sendable {
  private struct State {
    var changes: [EntryKey: Entry?] = [:]
    /// Keys in the order of their first unread change.
    var keys: Deque<EntryKey> = []
    /// Partitions that still have to deliver entries from before the sequence began; nil before they are known, and
    /// after `caughtUp`.
    var behind: Set<Int>?
    /// Approximate size of `changes`.
    var byteCount = 0
    var isFinished = false
  }

  private let byteLimit: Int
  private let state = Mutex(State())
  private let signals: AsyncStream<Void>
  private let signal: AsyncStream<Void>.Continuation

  init(byteLimit: Int) {
    self.byteLimit = byteLimit
    (signals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
  }

  /// Approximate size of a change in bytes, with 200 bytes for its key.
  private static func size(of entry: Entry?) -> Int { 200 + (entry?.value?.count ?? 0) }

  /// Returns when the unread changes take less than the limit, and when the task is cancelled.
  func waitForRoom() async {
    var pause = Duration.milliseconds(5)
    while state.withLock({ $0.byteCount >= byteLimit }), (try? await Task.sleep(for: pause)) != nil {
      pause = min(pause * 2, .seconds(1))
    }
  }

  func begin(_ partitions: [Int]) { state.withLock { $0.behind = Set(partitions) } }

  func add(_ changes: [(key: EntryKey, entry: Entry?)], of partition: Int, isWhole: Bool) {
    state.withLock { state in
      for (key, entry) in changes {
        let former = state.changes.updateValue(entry, forKey: key)
        if former == nil { state.keys.append(key) }
        state.byteCount += Self.size(of: entry) - (former.map(Self.size) ?? 0)
      }
      if isWhole { state.behind?.remove(partition) }
    }
    signal.yield()
  }

  func finish() {
    state.withLock { $0.isFinished = true }
    signal.finish()
  }

  func next() async -> StoreChange<[UInt8]>? {
    while true {
      if let change = take() { return change }
      var signals = signals.makeAsyncIterator()
      guard await signals.next() != nil else { return take() }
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
