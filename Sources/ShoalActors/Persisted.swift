import Shoal
import Synchronization

/// A value that an actor with a key keeps in a store of the mesh, so that it outlives the actor.
///
/// ```swift
/// distributed actor Cart {
///   typealias ActorSystem = MeshActorSystem
///   private let items = Persisted("items", default: [Item]())
///   distributed func add(_ item: Item) async throws -> Int {
///     try await items.update { items in
///       items.append(item)
///       return items.count
///     }
///   }
/// }
/// ```
/// The value is loaded before the actor's first call. An update returns when the value is on several members.
///
/// Only the latest instance of an actor can change the value. When a member was paused or cut off, its instance may be
/// outdated. Its update then fails, and the call is retried at the key's owner, unless the call has already changed
/// something. So let a method update its value first, and then do what cannot be undone, such as sending a mail.
///
/// Members that run adjacent releases share the value by the rules of `Store`. Properties that the stored value lacks
/// come from the default, and an update keeps fields that only another release knows.
///
/// The value of `Cart` "user:7" above is also in `mesh.store("Cart.items", of: [Item].self)`, under the key "user:7".
/// Only the actor should change it.
///
/// A release may find a stored property that it cannot decode, such as a new enum case. It logs that, and reads the
/// property's value from the default. The stored value is kept, and an update that would overwrite it fails.
///
/// If the default has no value for the property, as for a nil optional or an element of an array, the actor fails with
/// `cannotStart` in that release.
public final class Persisted<Value: Codable & Sendable>: Sendable {
  private struct State {
    var value: Value
    /// Version of the entry in the store; nil when there is none.
    var version: UInt64?
    /// Whether the entry has the default value, and may expire or be evicted.
    var isDefault = false
    /// The stored bytes, if they may have fields that `Value` does not know; nil otherwise.
    var foreign: [UInt8]?
    /// The number of properties that are stored in a form that `Value` cannot read.
    var unreadable = 0
  }

  /// Lifetime of the entry of an actor that still has the default value.
  private static var emptyLife: Duration { .seconds(3_600) }

  private let name: String
  private let initial: Value
  private let state: Mutex<State>
  private let turns = AsyncMutex()
  /// The instance of the actor that keeps the value; nil in an actor without a key.
  private let instance = ActorInstance.starting

  /// Declares a value that the actor keeps in a store.
  ///
  /// - Parameters:
  ///   - name: distinguishes the values of one actor. This name and the name of the actor's type have up to 127 bytes
  ///     together, without "/".
  ///   - value: the value until the first update, and after `remove()`. It also supplies the properties that a value of
  ///     another release lacks.
  public init(_ name: String, default value: Value) {
    (self.name, initial) = (name, value)
    state = Mutex(State(value: value))
    instance?.add { [self] in try await load() }
  }

  /// The value after the last update.
  public var value: Value { state.withLock { $0.value } }

  /// Changes the value. Concurrent updates happen one after the other, each on the result of the one before.
  ///
  /// - Parameter change: changes the value. When it throws, nothing changes.
  /// - Returns: what `change` returns.
  /// - Throws: `StoreError`, after which the value is as before. Do not catch this error in the actor's method, so that
  ///   the call can be retried on another member. `CancellationError` when the caller gives up while this update waits
  ///   for others, and the method has neither changed a value nor called an actor before.
  public func update<Result>(_ change: (inout Value) throws -> Result) async throws -> Result {
    try await waitForTurn()
    defer { turns.end() }
    let before = state.withLock { $0 }
    var next = before.value
    let result = try change(&next)
    let (store, key) = try home
    let bytes = try store.encode(next, for: key, inPlaceOf: before.foreign, before.value)
    if before.unreadable > 0, try store.read(bytes, of: key).replaced < before.unreadable {
      throw StoreError(
        .notCodable,
        "the update would overwrite a part of \(store.bytes.name)/\(key) that this release cannot read; give a property "
          + "that changes its type another name")
    }
    let version = try await changing { () throws(StoreError) in
      do throws(StoreError) {
        return try await store.bytes.set(key, bytes, if: before.version.map { .hasVersion($0) } ?? .isAbsent)
      } catch {
        // The condition may have failed because the entry, which held the default value, has expired. The entry is then
        // set anew.
        guard before.isDefault, error.code == .conditionFailed else { throw error }
        return try await store.bytes.set(key, bytes, if: .isAbsent)
      }
    }
    state.withLock { [next] in
      $0 = State(
        value: next, version: version, foreign: before.foreign.map { _ in bytes }, unreadable: before.unreadable)
    }
    return result
  }

  /// Removes the value from the store. The actor goes on with the default.
  ///
  /// - Throws: as `update` does.
  public func remove() async throws {
    try await waitForTurn()
    defer { turns.end() }
    if let version = state.withLock({ $0.isDefault ? nil : $0.version }) {
      let (store, key) = try home
      try await changing { () throws(StoreError) in try await store.remove(key, if: .hasVersion(version)) }
    }
    state.withLock { state in
      if !state.isDefault { state = State(value: initial) }
    }
  }

  /// Waits for earlier updates. The caller must end its turn, unless this throws.
  private func waitForTurn() async throws {
    // A method whose caller gave up earlier has done work of its own since it began, so it goes on.
    let call = ActorCallContext.running.flatMap { $0.isAbandoned ? nil : $0 }
    await turns.begin()
    guard let call, call.isAbandoned, !call.hasBegunChange else { return }
    turns.end()
    throw CancellationError()
  }

  /// The store and the key under which the value is kept.
  private var home: (store: Store<Value>, key: String) {
    get throws(StoreError) {
      guard let instance, let store = instance.store(named: name, default: initial) else {
        throw StoreError(
          .invalidInput, "only actors that are started by a key keep values; get the actor from `actor(_:_:)`")
      }
      return (store, instance.identity.key)
    }
  }

  /// Makes a change in the store. If its failure may mean that this instance of the actor is outdated, the instance
  /// gets no more calls.
  private func changing<Answer>(_ change: () async throws(StoreError) -> Answer) async throws(StoreError) -> Answer {
    do throws(StoreError) { return try await ActorCallContext.noting(change) } catch {
      if error.mayBeApplied || error.mayPass { instance?.noteOutdated() }
      throw error
    }
  }

  // MARK: Loading

  /// Loads the value, and writes it back to give its entry a new version. Later updates by earlier instances of the
  /// actor fail, because they require the old version.
  private func load() async throws {
    let (store, key) = try home
    while true {
      let entry = try await store.bytes.get(key)
      var (loaded, bytes) = try read(entry, from: store, key)
      var quick = store.bytes
      (quick.confirmation, quick.isEvictable) = (.owner, loaded.isDefault)
      do throws(StoreError) {
        loaded.version = try await quick.set(
          key, bytes, expiresAfter: loaded.isDefault ? Self.emptyLife : nil,
          if: entry.map { .hasVersion($0.version) } ?? .isAbsent)
      } catch {
        // An earlier instance of the actor has just changed the value, so it is read again.
        if error.code == .conditionFailed { continue }
        // An actor starts also when the store has no room for its entry, because calls that change nothing still work.
        guard error.code == .full else { throw error }
      }
      return state.withLock { [loaded] in $0 = loaded }
    }
  }

  /// Returns the state that an entry stands for, and the bytes to write back.
  private func read(_ entry: StoredValue<[UInt8]>?, from store: Store<Value>, _ key: String) throws -> (State, [UInt8])
  {
    // Only entries with the default value have a limited lifetime, so `timeLeft` tells them from others.
    let isDefault = entry == nil || entry?.timeLeft != nil
    if let entry {
      do {
        let (value, unreadable) = try store.read(entry.value, of: key)
        // The default of another release has nothing that is worth keeping unread.
        if !isDefault || unreadable == 0 {
          let isOwn =
            try unreadable == 0
            && JSONFields.isEqual(entry.value[...], store.encode(value, for: key)[...], isOrdered: false)
          let foreign = isOwn || isDefault ? nil : entry.value
          return (
            State(value: value, version: entry.version, isDefault: isDefault, foreign: foreign, unreadable: unreadable),
            entry.value
          )
        }
      } catch { if !isDefault { throw error } }
    }
    let bytes = try store.encode(initial, for: key)
    return (State(value: try store.read(bytes, of: key).value, version: entry?.version, isDefault: true), bytes)
  }
}
