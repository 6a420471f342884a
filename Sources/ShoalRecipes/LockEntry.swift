import Shoal

/// The entry of a cluster lock in the store "locks". The holder that has set the entry has the lock until the entry
/// expires.
///
/// Tasks of members (`ClusterLock`) and programs outside of the cluster (`LeasedLock`) use the same entry, and so
/// exclude each other.
struct LockEntry: Sendable {
  /// A lock that its holder has just taken or renewed.
  struct Hold: Sendable {
    /// The holder's fencing token: a number that is higher than those of all holders before.
    let token: UInt64
    /// When the holder has to stop its work. A tenth of the lease later, others can take the lock.
    let end: MeshClock.Instant
  }

  let name: String
  let entries: Store<String>
  /// The origins of the clients that have renewed their locks.
  let notes: Store<String>

  var clock: MeshClock { entries.bytes.clock }
  var meters: CallMeters { entries.bytes.meters }

  init(_ name: String, on mesh: Mesh) {
    self.name = name
    entries = mesh.store("locks", of: String.self)
    notes = mesh.store("shoal.locks.holders", of: String.self)
  }

  /// Waits until the lock is free, and takes it. Tries once even in a cancelled task.
  ///
  /// - Throws: `CancellationError`; `StoreError` when the store is full or has stopped, and when the task is cancelled
  ///   while the store cannot be reached. The lock may have been taken nevertheless: call `remove` after an error.
  func take(for holder: LockHolder, lease: Duration) async throws -> Hold {
    entries.bytes.warnWithoutQuorum(of: .locks)
    let begun = clock.now
    var entry: StoredValue<String>?
    var holders = 0.0
    while true {
      do {
        if let other = entry, !holder.has(other) {
          try await entries.waitUntilAbsent(name)
          holders += 1
          try await clock.sleep(for: courtesy(after: holders, in: clock.now - begun))
          entry = nil
        }
        let asked = clock.now
        let condition = entry.map { StoreCondition.hasVersion($0.version) } ?? .isAbsent
        let token = try await entries.set(name, holder.firstValue, expiresAfter: lease, if: condition)
        // After a late answer the lease is nearly over, so it is renewed before the holder begins.
        if clock.now - asked < lease / 2 { return Hold(token: token, end: Self.end(of: lease, from: asked)) }
      } catch let error as StoreError {
        switch error.code {
        case .conditionFailed: break
        case .noOwner, .tooFewCopies, .unknown:
          entries.bytes.complain("a lock waits, since its store cannot be reached", key: name, reason: "\(error)")
          guard (try? await clock.sleep(for: .milliseconds(clock.runtime.random(in: 20...200)))) != nil else {
            throw error
          }
        default: throw error
        }
      }
      try Task.checkCancellation()
      // The entry may be this holder's own: an earlier attempt may have set it although no answer came, or came too
      // late.
      do throws(StoreError) { entry = try await entries.get(name) } catch {
        // An entry that cannot be read here is another holder's, which has another serializer.
        entry = error.code == .notCodable ? StoredValue(value: "", version: 0) : nil
      }
    }
  }

  /// Pause before a caller asks for a lock that has become free. Members near the entry's owner hear of the free lock
  /// first. For fairness, callers that have waited for more holders pause for less time.
  private func courtesy(after holders: Double, in time: Duration) -> Duration {
    let share = min(max(.milliseconds(5), time / holders / 4), .milliseconds(20))
    return share * clock.runtime.random(in: 0.5...1) / holders
  }

  /// When a holder has to stop, counted from its request. The lock's entry expires later, so that the holder has time
  /// to stop.
  private static func end(of lease: Duration, from asked: MeshClock.Instant) -> MeshClock.Instant {
    asked + lease * 9 / 10
  }

  /// Renews the lock: its entry now expires after a whole lease again.
  ///
  /// - Returns: the new time at which the holder has to stop; nil when it has lost the lock.
  func prolong(for holder: LockHolder, by lease: Duration) async throws(StoreError) -> MeshClock.Instant? {
    while true {
      let asked = clock.now
      do throws(StoreError) {
        guard let entry = try await entries.get(name), holder.has(entry) else { return nil }
        try await entries.set(name, holder.value(renewing: entry), expiresAfter: lease, if: .hasVersion(entry.version))
        if holder.token != nil { clock.runtime.task { try? await keepNote(of: LockOrigin(entry), for: lease) } }
        return Self.end(of: lease, from: asked)
      } catch {
        // Another request of this holder may have renewed the entry just before.
        guard error.code == .conditionFailed else { throw error }
      }
    }
  }

  /// Keeps a client's origin for longer than the lease. The lock does not depend on it.
  ///
  /// - Parameter origin: what the lock's entry said before the renewal.
  private func keepNote(of origin: LockOrigin, for lease: Duration) async throws(StoreError) {
    let former = try await notes.get(name)
    let noted = former.map(LockOrigin.init)
    guard let kept = origin.member == nil ? noted : origin, kept.token == origin.token,
      noted?.token ?? 0 <= origin.token ?? 0
    else { return }
    // The note lasts two leases, so most renewals need not write it.
    guard noted != kept || former?.timeLeft ?? .zero < lease + .seconds(1) else { return }
    try await notes.set(
      name, kept.note, expiresAfter: lease * 2 + .seconds(1), if: former.map { .hasVersion($0.version) } ?? .isAbsent)
  }

  /// Removes the note on a client that has released the lock.
  func removeNote(of token: UInt64) async throws(StoreError) {
    guard let note = try await notes.get(name), LockOrigin(note).token == token else { return }
    try await notes.remove(name, if: .hasVersion(note.version))
  }

  /// Removes the lock's entry if this holder has set it.
  ///
  /// - Returns: whether the entry was removed. False means that the holder had lost the lock.
  func remove(for holder: LockHolder, within timeout: Duration = .seconds(10)) async throws(StoreError) -> Bool {
    let entries = entries.within(timeout)
    while true {
      do throws(StoreError) {
        guard let entry = try await entries.get(name), holder.has(entry) else { return false }
        try await entries.remove(name, if: .hasVersion(entry.version))
        return true
      } catch {
        // The condition fails when this holder has just renewed the entry once more. Then the removal is repeated.
        guard error.code == .conditionFailed else { throw error }
      }
    }
  }
}
