public import Shoal
import Synchronization

/// A cache that all members fill together. Each member keeps local copies of the values that it uses.
///
/// ```swift
/// let pages = ClusterCache("pages", on: mesh, of: Page.self, timeToLive: .seconds(600))
/// let page = try await pages.value(for: path) { try await render(path) }
/// ```
/// When any member changes or removes an entry, the local copies follow a moment later. A full cluster evicts the
/// entries that were not used for the longest time.
///
/// A member that cannot reach a key's owner keeps using its local copy. A member that lags misses a write whose entry
/// is evicted meanwhile. In both cases, the stale copy expires with its time to live (TTL) at the latest.
///
/// ```
/// reader ── no entry ─▶ sets a placeholder ── makes the value ─▶ sets it, if the placeholder is still there
/// remove ── removes the placeholder as well, so that an outdated value is not kept
/// ```
public final class ClusterCache<Value: Codable & Sendable>: Sendable {
  /// Placeholder in the store for a value that is being made. It is neither JSON nor Protobuf, so members of releases
  /// with another placeholder make their own value.
  private static var mark: [UInt8] { [0xFF] + "is being made".utf8 }
  /// Longest time to make a value. A value that takes longer is not kept.
  private static var markLife: Duration { .seconds(600) }
  /// After a member has not answered, it gets no more calls for this time.
  private static var rest: Duration { .seconds(5) }

  private enum Copy {
    /// The reader with this number is reading the entry from the store. If a change of the entry arrives meanwhile, the
    /// reader keeps no copy, since either of the two may be newer.
    case awaited(UInt64)
    case present(StoredValue<Value>, until: MeshClock.Instant)
  }

  /// What the store has for a key.
  private enum Found {
    case value(StoredValue<Value>)
    /// Nothing that can be returned: the entry with this version is a placeholder, or a value that this release cannot
    /// read.
    case nothing(version: UInt64)
    case noAnswer
  }

  /// An attempt of this member to make a missing value.
  private struct Attempt: Hashable {
    let key: [UInt8]
    /// Version of the key's entry in the store when this attempt to make a value began. When it is not known: how many
    /// removals this member had made by then, so that later readers do not get a value from before a removal.
    let version: UInt64
  }

  private struct State {
    var copies: [[UInt8]: Copy] = [:]
    var lastReader: UInt64 = 0
    /// How many values this member has removed.
    var removals: UInt64 = 0
    /// Readers that wait for values that other readers make.
    var making: [Attempt: [AsyncStream<Value>.Continuation]] = [:]
    /// Members that have not answered calls about the entries that they own, and until when they are not asked again.
    var silent: [NodeID?: MeshClock.Instant] = [:]
  }

  private let mesh: Mesh
  private let entries: Store<Value>
  private let life: Duration
  private let limit: Int
  private let timeout: Duration
  private let state = Mutex(State())
  private let follower: Mutex<Task<Void, Never>?>

  /// Creates this member's part of the cache, which follows the changes of other members.
  ///
  /// - Parameters:
  ///   - name: the cache's name, equal on all members.
  ///   - mesh: a member of a cluster with stores.
  ///   - type: the type of the values.
  ///   - life: the time to live (TTL) of each value.
  ///   - limit: how many local copies are kept. Default 1,000. Beyond it, an arbitrary copy is dropped for a new one.
  ///   - timeout: how long a reader waits for the store before it computes a value itself. Default 100 ms; raise it
  ///     where members are far from each other.
  public init(
    _ name: String, on mesh: Mesh, of type: Value.Type, timeToLive life: Duration, localCapacity limit: Int = 1_000,
    timeout: Duration = .milliseconds(100)
  ) {
    let isAllowed = name.utf8.count <= 100 && !name.utf8.contains(UInt8(ascii: "/")) && CacheKey.isAllowed(name)
    var entries = mesh.store("cache.\(isAllowed ? name : CacheKey.hash(of: name))", of: type)
    entries.bytes.isEvictable = true
    self.mesh = mesh
    self.entries = entries
    self.life = life
    self.limit = limit
    self.timeout = timeout
    follower = Mutex(nil)
    let changes = entries.bytes.changes { [weak self] partition in self?.dropCopies(of: partition) }
    // The task is detached, so that it goes on while the service that created this object shuts down: other services
    // may still use the object.
    let task = mesh.clock.runtime.detachedTask { [weak self] in
      for await change in changes { self?.follow(change) }
    }
    follower.withLock { $0 = task }
  }

  deinit { follower.withLock { $0 }?.cancel() }

  /// Returns the value under a key. On a cache miss, this computes the value with `make` and caches it. Of concurrent
  /// readers on one member, only one computes the value, but several members may each compute it.
  ///
  /// - Throws: what `make` throws; `CancellationError`. If the store does not answer within `timeout`, the value is
  ///   computed but not cached, and the key's owner is not asked for five seconds.
  public func value(for key: String, _ make: () async throws -> Value) async throws -> Value {
    let place = CacheKey(key)
    while true {
      if case .present(let entry, let end) = state.withLock({ $0.copies[place.bytes] }), mesh.clock.now < end {
        return entry.value
      }
      let reader = begin(place)
      let version: UInt64?
      switch await find(place) {
      case .value(let entry):
        keep(entry, for: place, by: reader)
        return entry.value
      case .nothing(let found): version = found
      case .noAnswer: version = nil
      }
      let attempt = Attempt(key: Array(key.utf8), version: version ?? state.withLock { $0.removals })
      if let values = join(attempt) {
        for await value in values { return value }
        // The other reader has failed to make the value, so this reader tries again.
        try Task.checkCancellation()
        continue
      }
      var made: Value?
      defer { finish(attempt, made) }
      // Another reader may have stored a value under this key meanwhile, so the store is asked again.
      let isMissing = await ask(for: place) { store async throws(StoreError) -> Bool in
        try await store.get(place.name)?.version == version
      }
      if version != nil, isMissing == false { continue }
      let value = try await make()
      if let version, let entry = await set(value, at: place, inPlaceOf: version) {
        keep(entry, for: place, by: reader)
      }
      made = value
      return value
    }
  }

  /// Invalidates a value on all members. Call this when the source of the value has changed. A value that is being
  /// computed at this moment is not cached.
  public func remove(_ key: String) async throws(StoreError) {
    let place = CacheKey(key)
    // Copies that readers make during the removal may be outdated, too.
    defer {
      state.withLock { state in
        state.copies[place.bytes] = nil
        state.removals += 1
      }
    }
    try await entries.remove(place.name)
  }

  // MARK: Reading and changing the cache's entries in the store

  /// Reads the entry of a key from the store. If there is none, leaves a placeholder there, since the caller will make
  /// the value.
  private func find(_ place: CacheKey) async -> Found {
    await ask(for: place) { store async throws(StoreError) -> Found in
      while true {
        if let entry = try await store.get(place.name) {
          guard let value = read(entry.value, at: place) else { return .nothing(version: entry.version) }
          return .value(StoredValue(value: value, version: entry.version, timeLeft: entry.timeLeft))
        }
        do throws(StoreError) {
          return .nothing(
            version: try await store.set(place.name, Self.mark, expiresAfter: Self.markLife, if: .isAbsent))
        } catch {
          guard error.code == .conditionFailed else { throw error }
        }
      }
    } ?? .noAnswer
  }

  /// Stores a value that this reader has made, unless the placeholder for it was replaced or removed meanwhile.
  private func set(_ value: Value, at place: CacheKey, inPlaceOf version: UInt64) async -> StoredValue<Value>? {
    let text = place.isHashed ? try? mesh.serializer.encode([place.key: value]) : try? mesh.serializer.encode(value)
    guard let text else { return nil }
    return await ask(for: place) { store async throws(StoreError) -> StoredValue<Value> in
      let next = try await store.set(place.name, text, expiresAfter: life, if: .hasVersion(version))
      return StoredValue(value: value, version: next, timeLeft: life)
    }
  }

  private func read(_ text: [UInt8], at place: CacheKey) -> Value? {
    guard text != Self.mark else { return nil }
    guard place.isHashed else { return try? mesh.serializer.decode(Value.self, from: text) }
    return try? mesh.serializer.decode([String: Value].self, from: text)[place.key]
  }

  /// Calls the store with a short timeout, but not if the key's owner has recently failed to answer.
  private func ask<Answer>(
    for place: CacheKey, _ body: (ByteStore) async throws(StoreError) -> Answer
  ) async -> Answer? {
    let owner = entries.bytes.owner(of: place.name)
    guard state.withLock({ $0.silent[owner].map { $0 <= mesh.clock.now } ?? true }) else { return nil }
    var store = entries.bytes
    store.timeout = timeout
    do throws(StoreError) { return try await body(store) } catch {
      guard error.code != .conditionFailed else { return nil }
      state.withLock { state in
        state.silent = state.silent.filter { $1 > mesh.clock.now }
        state.silent[owner] = mesh.clock.now + Self.rest
      }
      return nil
    }
  }

  // MARK: Readers that wait for a value that another reader makes

  /// A stream with the value that another reader is making; nil when the caller is to make it.
  private func join(_ attempt: Attempt) -> AsyncStream<Value>? {
    state.withLock { state in
      guard state.making[attempt] != nil else {
        state.making[attempt] = []
        return nil
      }
      let (values, reader) = AsyncStream.makeStream(of: Value.self)
      state.making[attempt]?.append(reader)
      return values
    }
  }

  /// Hands a value to all readers that wait for it; nil when it could not be made.
  private func finish(_ attempt: Attempt, _ value: Value?) {
    for reader in state.withLock({ $0.making.removeValue(forKey: attempt) }) ?? [] {
      if let value { reader.yield(value) }
      reader.finish()
    }
  }

  // MARK: Local copies of cached values

  private func begin(_ place: CacheKey) -> UInt64 {
    state.withLock { state in
      state.lastReader += 1
      guard !place.isHashed else { return state.lastReader }
      if state.copies.count >= limit, let other = state.copies.keys.first { state.copies[other] = nil }
      state.copies[place.bytes] = .awaited(state.lastReader)
      return state.lastReader
    }
  }

  /// Keeps a local copy of an entry that was read or set, unless a newer write has arrived.
  private func keep(_ entry: StoredValue<Value>, for place: CacheKey, by reader: UInt64) {
    state.withLock { state in
      if case .awaited(reader) = state.copies[place.bytes] { state.copies[place.bytes] = copy(of: entry) }
    }
  }

  /// Makes a local copy, which expires with its entry at the latest.
  private func copy(of entry: StoredValue<Value>) -> Copy {
    .present(entry, until: mesh.clock.now + (entry.timeLeft ?? life))
  }

  /// Drops the local copies of a partition's entries, since some of them may have been removed without notice.
  private func dropCopies(of partition: Int) {
    let keys = state.withLock { Array($0.copies.keys) }
    let outdated = keys.filter { bytes in
      let key = String(decoding: bytes, as: UTF8.self)
      // Stores put a key that begins with a combining mark into another partition than placement names for it.
      return entries.bytes.partition(of: key) == partition || "/\(key)".first != "/"
    }
    state.withLock { state in for key in outdated { state.copies[key] = nil } }
  }

  private func follow(_ change: StoreChange<[UInt8]>) {
    let value: Value? = if case .set(let key, let entry) = change { read(entry.value, at: CacheKey(key)) } else { nil }
    state.withLock { state in
      switch change {
      case .set(let key, let entry):
        let key = Array(key.utf8)
        guard case .present(let known, _) = state.copies[key] else { return state.copies[key] = nil }
        guard known.version <= entry.version else { return }
        state.copies[key] = value.map {
          copy(of: StoredValue(value: $0, version: entry.version, timeLeft: entry.timeLeft))
        }
      case .removed(let key): state.copies[Array(key.utf8)] = nil
      case .caughtUp: break
      }
    }
  }
}

/// Maps a key of the cache to a key that the store accepts.
private struct CacheKey {
  /// The key that the user of the cache has given.
  let key: String
  /// The key under which the store has the value.
  let name: String
  /// Whether the store does not accept the key. The value is then stored under a hash, together with the whole key, and
  /// no local copy is kept.
  let isHashed: Bool

  init(_ key: String) {
    self.key = key
    // Hashed names have the greatest length of a key, and unhashed keys are shorter, so the two never collide.
    isHashed = key.utf8.count >= ByteStore.keyLimit || !Self.isAllowed(key)
    let hash = isHashed ? Self.hash(of: key) : ""
    name = isHashed ? String(repeating: "-", count: ByteStore.keyLimit - hash.utf8.count) + hash : key
  }

  var bytes: [UInt8] { Array(name.utf8) }

  static func isAllowed(_ text: String) -> Bool {
    text.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7F }
  }

  /// 64-bit FNV-1a as hexadecimal text.
  static func hash(of text: String) -> String {
    String(text.utf8.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }, radix: 16)
  }
}
