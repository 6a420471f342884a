import ShoalStore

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
  /// Watches the entries whose keys begin with a prefix: delivers all current entries, then each change to them by any
  /// member.
  ///
  /// ```swift
  /// for await change in settings.changes(under: "mail/") { … }
  /// ```
  /// A slow reader misses values that were replaced meanwhile, but never the latest. After a network partition, the
  /// writes of the other side arrive once the two sides are connected again. The sequence ends when the node stops, and
  /// when the service whose task reads it shuts down gracefully. While owners do not answer, the sequence is silent;
  /// `StoreChanges.onStale` tells of that.
  ///
  /// A value that cannot be read as `Value` is left out and logged, once for each key. A reader that caches values then
  /// has a stale one; `checkedChanges` reports this case.
  ///
  /// - Parameter prefix: what the keys begin with. Default: empty, for all entries of the store.
  public func changes(under prefix: String = "") -> StoreChanges<Value> {
    StoreChanges(store: self, prefix: prefix, key: nil)
  }

  /// Watches one key: delivers its current entry, then each change to it; see `changes(under:)`.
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
  /// well. Of two Unicode forms of one key, a Swift dictionary keeps only one; `page` has both, and suits large stores.
  ///
  /// - Throws: `StoreError` when not all owners can be reached.
  public func entries(under prefix: String = "") async throws(StoreError) -> [String: StoredValue<Value>] {
    var values: [String: StoredValue<Value>] = [:]
    for (key, entry) in try await bytes.entries(under: prefix) { values[key] = decodeOrNote(entry, of: key) }
    return values
  }

  /// Decodes the value of an entry. If that fails, logs the reason and returns nil.
  func decodeOrNote(_ entry: StoredValue<[UInt8]>, of key: String) -> StoredValue<Value>? {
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
  /// - Parameter onStale: see `StoreChanges.onStale`.
  package func changes(
    under prefix: String, byteLimit limit: Int, onStale: (@Sendable (Bool) -> Void)? = nil
  ) -> AsyncStream<StoreChange<[UInt8]>> {
    let feed = ChangeFeed(self, prefix, byteLimit: limit, onStale: onStale)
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
  /// dictionary then has only one of the two entries; `page`, `keys` and `changes` have both.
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
  private func digests<Digest: Sendable>(
    under prefix: String,
    _ digest: @escaping @Sendable (_ key: String, StoredValue<[UInt8]>) -> Digest
  ) async throws(StoreError) -> [Digest] {
    try await driver.learnPartitions()
    let own = driver.placements.map.partitions(ofStore: name)
    let lanes = min(driver.listLimit, own.count)
    let parts = await withTaskGroup { group in
      for lane in 0..<lanes {
        group.addTask {
          await digests(of: stride(from: own.lowerBound + lane, to: own.upperBound, by: lanes), under: prefix, digest)
        }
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
      for partition in partitions {
        let found = try await list(partition, under: prefix, digest)
        all += found.sorted { $0.key.name.utf8.lexicographicallyPrecedes($1.key.name.utf8) }.map(\.value)
      }
      return .success(all)
    } catch { return .failure(error) }
  }

  private func list<Digest: Sendable>(
    _ partition: Int, under prefix: String, _ digest: @Sendable (String, StoredValue<[UInt8]>) -> Digest
  ) async throws(StoreError) -> [EntryKey: Digest] {
    var found: [EntryKey: Digest] = [:]
    try await read(partition, under: prefix) { items in
      for item in items {
        found[item.key] = item.entry.value == nil ? nil : digest(item.key.name, StoredValue(item.entry))
      }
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
  var onStale: (@Sendable (Bool) -> Void)?

  /// Returns a sequence of these changes that also tells when changes may be missing because an owner does not answer.
  ///
  /// ```swift
  /// for await change in settings.changes().onStale({ isStale in … }) { … }
  /// ```
  /// - Parameter body: called in the reading task, between two changes. It gets true within 30 s after an owner was
  ///   lost, and false once all missed changes have been delivered.
  public func onStale(_ body: @escaping @Sendable (_ isStale: Bool) -> Void) -> StoreChanges {
    StoreChanges(store: store, prefix: prefix, key: key, onStale: body)
  }

  public func makeAsyncIterator() -> Iterator {
    let feed = ChangeFeed(store.bytes, prefix, of: key, onStale: onStale)
    return Iterator(store: store, key: key.map { Array($0.utf8) }, feed: feed)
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
