import ShoalCore

/// How the entries of a partition expire.
extension LocalPartition {
  /// Time for which a removed entry is remembered. Members that are away for longer get all entries anew.
  private static let memoryOfRemoved = Duration.seconds(60)
  /// Interval at which the application is notified again of a due entry that it has not changed.
  private static let wakeInterval = Duration.seconds(1)

  /// When an entry that is removed now will be forgotten.
  static func endOfRemoved(at now: Duration) -> Duration { now + memoryOfRemoved }

  mutating func noteEnd(of entry: StoredEntry, _ key: EntryKey, in context: inout StoreContext) {
    guard let end = entry.end else { return }
    context.timers.set(key, in: number, at: end)
    context.wake(at: end)
  }

  /// Handles the end of an entry's lifetime: the owner removes the entry or notifies the application. If the entry was
  /// removed before, every member with a copy forgets the removal.
  mutating func endLife(of key: EntryKey, in context: inout StoreContext) {
    guard let entry = replica.entries[key], let end = entry.end else { return }
    if end > context.now {
      context.timers.set(key, in: number, at: end)
    } else if entry.value == nil, entry.version > replica.settled, context.hasQuorum {
      // A removal that some copies lack could still be undone. Once it is forgotten, reads would not wait for it.
      context.timers.set(key, in: number, at: Self.endOfRemoved(at: context.now))
    } else if entry.value == nil {
      replica.forget(key)
      keep(key, in: &context)
      records.noteState(isOutdated: true)
    } else if owner?.isServing == true {
      finish(entry, key, in: &context)
    }
  }

  /// Removes an entry that has expired, or notifies the application if the entry asks for that.
  mutating func finish(_ entry: StoredEntry, _ key: EntryKey, in context: inout StoreContext) {
    guard entry.traits.contains(.wakesOwner) else { return remove(key, in: &context) }
    context.observer?.wake(for: key, entry.leaving(at: context.now), at: context.nodeID)
    // Notifies the application again, unless it has set another end by then.
    context.timers.set(key, in: number, at: context.now + Self.wakeInterval)
  }

  private mutating func remove(_ key: EntryKey, in context: inout StoreContext) {
    let entry = StoredEntry(
      value: nil, version: nextVersion(in: context), end: Self.endOfRemoved(at: context.now), traits: .hasExpired)
    change(key, to: entry, for: [], in: &context)
    // Callers that wait for changes are told when all copies have this removal. If there are no other copies, that is
    // now.
    if owner?.followers.isEmpty == true, owner?.lists.isEmpty == false { settle(in: &context) }
  }

  // MARK: Correcting expiry times when clocks differ

  /// Writes the expiry times of all entries to disk again, since this machine's clock was set to another time.
  mutating func keepEnds(in context: inout StoreContext) {
    for key in replica.keysWithEnds { keep(key, in: &context) }
  }

  /// Corrects the expiry times of entries that come from this member's disk.
  ///
  /// - Parameter difference: how much longer the entries live by other members' clocks.
  mutating func correctLives(by difference: Duration, in context: inout StoreContext) {
    for (key, end) in records.takeEnds(in: replica, movedBy: difference) {
      guard var entry = replica.entries[key] else { continue }
      entry.end = end
      replica.correct(entry, for: key)
      noteEnd(of: entry, key, in: &context)
      keep(key, in: &context)
    }
  }

  /// Corrects expiry times by comparing the lifetime of one entry here and at the owner.
  ///
  /// - Parameter rest: remaining lifetime of the entry at the owner.
  mutating func correctLives(bySample rest: Duration?, in context: inout StoreContext) {
    guard !records.restoredTTLs.isEmpty else { return }
    let sample = records.restoredTTLs.sample(at: context.now)
    correctLives(by: rest.flatMap { rest in sample.map { rest - $0.rest } } ?? .zero, in: &context)
  }
}
