import ShoalCore

/// How the entries of a partition expire.
extension LocalReplica {
  /// Time for which a removed entry is remembered. Members that are away for longer get all entries anew.
  private static let memoryOfRemoved = Duration.seconds(60)

  /// When an entry that is removed now will be forgotten.
  static func endOfRemoved(at now: Duration) -> Duration { now + memoryOfRemoved }

  mutating func noteEnd(of entry: StoredEntry, _ key: EntryKey, in context: inout StoreContext) {
    guard let end = entry.end else { return }
    context.timers.set(key, in: number, at: end)
    context.wake(at: end)
  }

  /// Handles the timer of an entry. The timer of a removed entry makes every replica forget the removal.
  ///
  /// - Returns: the entry if it has expired, for the owner to remove it.
  mutating func handleTimer(of key: EntryKey, in context: inout StoreContext) -> StoredEntry? {
    guard let entry = replica.entries[key], let end = entry.end else { return nil }
    if end > context.now {
      context.timers.set(key, in: number, at: end)
    } else if entry.value != nil {
      return entry
    } else if entry.version > replica.settled, context.hasQuorum {
      // A removal that some replicas lack could still be undone. Once it is forgotten, reads would not wait for it.
      context.timers.set(key, in: number, at: Self.endOfRemoved(at: context.now))
    } else {
      replica.forget(key)
      keep(key, in: &context)
      records.noteState(isOutdated: true)
    }
    return nil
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
