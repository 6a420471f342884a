public import ShoalStore

/// A replicated key-value store that the members of a cluster share. `placement.copies` sets the number of replicas.
///
/// ```swift
/// let sessions = mesh.store("sessions", of: Session.self)
/// try await sessions.set("user:7", session, expiresAfter: .seconds(1_800))
/// let session = try await sessions.get("user:7")?.value
/// ```
/// By default, an acknowledged write is on at least two members, and every later read sees it, even after one of them
/// has died. With a quorum and a state file on each voter, each key is linearizable, also in a network partition: the
/// minority side can neither read nor write. Without a quorum, each side continues by itself, and after the network
/// heals all members have the writes of both sides; see `MessageHandlers.onConflict`.
///
/// The owner of a key is `mesh.placement.owner(of: key)`: work that needs the value is best done there.
///
/// Members that run adjacent releases share entries. A type may get new properties if they are optional, or if
/// `defaults` are set. A value that cannot be read causes an error in `get`. When many entries are read, it is left out
/// and logged once.
///
/// ## Values of other releases
///
/// An *unknown field* is a field of a stored JSON value that the running release's type lacks, usually because a newer
/// release has added it.
///
/// `update`, an `EntryUpdate`, `onConflict` and a job's `schedule` keep unknown fields. `set` drops them.
///
/// In an array, Shoal must first recognise which stored element a written one stands for. **Give elements an `id`
/// field** to make that certain:
///
/// | the written element | keeps its unknown fields |
/// |---|---|
/// | is unchanged | yes |
/// | has changed, and has the same `id` | yes |
/// | has changed, and has no `id` | only if it follows the same element as before, and at least half of its fields are unchanged. A similar new element in that position inherits the fields too. |
///
/// `defaults` does not apply inside arrays, so a new property of an element must be optional.
///
/// A value that a release cannot decode at all has these effects:
///
/// | reader | effect |
/// |---|---|
/// | `get`, `update` | They throw. |
/// | listings, watches | They skip the value, and log that. `checkedChanges()` reports it, and `bytes.keys()` lists its key. |
/// | `ClusterSettings` | It keeps its last good value. `replace(with:)` overwrites the unreadable one. |
/// | `JobScheduler` | The member offers the job to other members, whose release may read it. |
public struct Store<Value: Codable & Sendable>: Sendable {
  /// The store's entries as bytes, with settings for calls, such as the timeout.
  public var bytes: ByteStore
  /// Source of properties that a stored value lacks or has in an unreadable form, for instance from another release.
  /// Default nil: such a value cannot be read.
  ///
  /// Values must be JSON objects, as with the default serializer. Properties that are present but unreadable are
  /// logged.
  public var defaults: Value?
  let serializer: any MessageSerializer

  package init(bytes: ByteStore, serializer: any MessageSerializer, defaults: Value? = nil) {
    (self.bytes, self.serializer, self.defaults) = (bytes, serializer, defaults)
  }

  /// The value under a key; nil when there is none.
  public func get(_ key: String) async throws(StoreError) -> StoredValue<Value>? {
    try await get(key, from: .owner)
  }

  /// The value under a key, from the chosen replica; nil when there is none. With `.nearest` it may be stale.
  public func get(_ key: String, from source: ByteStore.ReadSource) async throws(StoreError) -> StoredValue<Value>? {
    guard let entry = try await bytes.get(key, from: source) else { return nil }
    return try decode(entry, of: key)
  }

  func decode(_ entry: StoredValue<[UInt8]>, of key: String) throws(StoreError) -> StoredValue<Value> {
    do {
      var decoded = StoredValue(
        value: try read(entry.value, of: key).value, version: entry.version, timeLeft: entry.timeLeft)
      decoded.wakesOwner = entry.wakesOwner
      return decoded
    } catch { throw StoreError(.notCodable, "\(key) has a value that cannot be decoded as \(Value.self): \(error)") }
  }

  /// Decodes a stored value. If that fails, properties that are missing or unreadable are taken from `defaults`.
  ///
  /// - Returns: the value, and the number of its properties that are stored in an unreadable form.
  package func read(_ value: [UInt8], of key: String) throws -> (value: Value, replaced: Int) {
    do { return (try serializer.decode(Value.self, from: value), 0) } catch {
      guard let defaults, let mended = serializer.decode(value, mending: error, from: defaults) else { throw error }
      if mended.replaced > 0 { bytes.noteUnreadable(key, "a part of it, which is the default here: \(error)") }
      return mended
    }
  }

  /// Encodes a value. Fields of the stored value that `Value` does not know are kept.
  ///
  /// - Parameters:
  ///   - stored: the bytes that the value replaces; nil when there are none.
  ///   - former: the value that was read from `stored`.
  package func encode(
    _ value: Value, for key: String, inPlaceOf stored: [UInt8]? = nil, _ former: Value? = nil
  ) throws(StoreError) -> [UInt8] {
    do { return try serializer.encode(value, inPlaceOf: stored, former) } catch {
      throw StoreError(.notCodable, "the value for \(key) cannot be encoded: \(error)")
    }
  }

  /// Sets the value under a key.
  ///
  /// - Parameters:
  ///   - life: the time to live (TTL), after which the entry expires. Default nil: it does not expire.
  ///   - condition: what must be true of the current entry, for a compare-and-set. Default: no condition.
  /// - Returns: the new entry's version, higher than all earlier versions.
  /// - Throws: `StoreError`. The write was not applied, and never will be, unless its `mayBeApplied` is true.
  @discardableResult
  public func set(
    _ key: String, _ value: Value, expiresAfter life: Duration? = nil, if condition: StoreCondition = .always
  ) async throws(StoreError) -> UInt64 {
    try await bytes.set(key, try encode(value, for: key), expiresAfter: life, if: condition)
  }

  /// Removes the entry under a key; does nothing when there is none.
  ///
  /// - Throws: as `set` does.
  public func remove(_ key: String, if condition: StoreCondition = .always) async throws(StoreError) {
    try await bytes.remove(key, if: condition)
  }

  /// Sets a new value that `change` computes from the current one, as an atomic read-modify-write. Each of several
  /// concurrent updates sees the result of the one before.
  ///
  /// This member writes the value with a compare-and-set, and retries if the entry has changed meanwhile. For keys that
  /// many members write to, use an `EntryUpdate`.
  ///
  /// In values that are JSON objects, fields that `Value` does not know stay as they are: a newer release may have
  /// added them. `set` replaces the whole value.
  ///
  /// - Parameters:
  ///   - life: the time to live (TTL), after which the entry expires. Default nil: the entry keeps its remaining TTL.
  ///   - change: gets the current value and returns the next one, or nil to remove the entry. It is called again if the
  ///     entry has changed meanwhile.
  /// - Returns: the value that `change` has returned last.
  /// - Throws: as `set` does, and what `change` throws; `.conditionFailed` when other members have changed the entry each
  ///   time until the timeout.
  @discardableResult
  public func update(
    _ key: String, expiresAfter life: Duration? = nil, _ change: (Value?) throws -> Value?
  ) async throws -> Value? {
    let end = bytes.clock.now + bytes.timeout
    var longest = Duration.zero
    while true {
      let begun = bytes.clock.now
      let entry = try await bytes(until: end).get(key)
      let former = try entry.map { try decode($0, of: key).value }
      let next = try change(former)
      let condition = entry.map { StoreCondition.hasVersion($0.version) } ?? .isAbsent
      do throws(StoreError) {
        guard let next else {
          try await bytes(until: end).remove(key, if: condition)
          return nil
        }
        var traits = bytes.traits
        if life == nil, entry?.wakesOwner == true { traits.insert(.wakesOwner) }
        let value = try encode(next, for: key, inPlaceOf: entry?.value, former)
        let timeLeft = entry?.timeLeft.map { max(.zero, $0 - (bytes.clock.now - begun)) }
        _ = try await bytes(until: end).set(key, value, life ?? timeLeft, traits: traits, if: condition)
        return next
      } catch {
        // An attempt that the timeout cuts off would have an unknown outcome, so none begins without ample time.
        longest = max(longest, bytes.clock.now - begun)
        guard error.code == .conditionFailed, bytes.clock.now + longest * 3 < end else { throw error }
      }
    }
  }
}
