import ShoalCore

/// How an owner changes entries: for callers, to make room, and when they expire.
extension PartitionOwner {
  /// Interval at which the application is notified again of a due entry that it has not changed.
  private static let wakeInterval = Duration.seconds(1)

  /// The entry that the next write of a value makes; a nil value removes the entry. Its version follows the clock, so
  /// that writes from two sides of a split can be ordered.
  func nextEntry(
    _ value: [UInt8]?, life: Duration?, traits: EntryFlags, _ local: borrowing LocalReplica,
    in context: borrowing StoreContext
  ) -> StoredEntry {
    let now = context.now
    let highest = max(local.replica.last, highestReportedVersion)
    let version = max(highest + 1, min(context.node.wallMilliseconds, 1 << 50) << 10)
    let end = value == nil ? LocalReplica.endOfRemoved(at: now) : life.map { now + $0 }
    return StoredEntry(value: value, version: version, end: end, traits: traits)
  }

  /// Changes an entry here, and sends the write to all followers.
  ///
  /// - Parameters:
  ///   - notes: the results of the calls that made the write, by which any later owner recognises their retries.
  ///   - mayWait: whether the patches may wait to leave with later ones, because no caller waits for them.
  mutating func write(
    _ entry: StoredEntry, under key: EntryKey, for notes: [DeduplicatedCallResult], mayWait: Bool = false,
    _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    if !context.hasQuorum { local.replica.keepFormer(key) }
    local.replica.put(entry, for: key)
    local.keep(key, in: &context)
    if entry.value != nil, entry.traits.contains(.isEvictable) {
      context.evictables.append(key, in: local.number, size: PartitionReplica.size(of: entry, key))
    } else {
      context.evictables.remove(key)
    }
    for note in notes { local.replica.note(note) }
    local.noteEnd(of: entry, key, in: &context)
    sendPatch([(key, entry.leaving(at: context.now))], notes, mayWait: mayWait, local, in: &context)
  }

  /// Checks that a value can be written, and evicts other entries if it needs their room.
  ///
  /// - Returns: why the owner refuses the value; nil when it accepts the value.
  func makeRoom(
    for value: [UInt8]?, under key: EntryKey, _ local: borrowing LocalReplica, in context: inout StoreContext
  ) -> StoreRefusal? {
    let replicasInSync = 1 + followers.count(where: \.isInSync)
    guard replicasInSync >= context.leastCopies, !isFrozen else { return .tooFewCopies }
    let stored = local.replica.entries[key]
    let next = StoredEntry(value: value, version: 0)
    let growth = PartitionReplica.size(of: next, key) - (stored.map { PartitionReplica.size(of: $0, key) } ?? 0)
    guard growth > 0, value != nil else { return nil }
    let excess = context.byteCount + growth - context.settings.byteLimit
    if excess <= 0 || context.evict(excess, besides: key) { return nil }
    // Locks and consumers are what empties a full store, so they have room beyond the limit.
    let isReserved = key.hasPrefix("locks/") || key.hasPrefix("shoal.topics.consumers/")
    return isReserved && excess <= context.settings.byteLimit / 64 ? nil : .full
  }

  mutating func evict(_ key: EntryKey, _ local: inout LocalReplica, in context: inout StoreContext) {
    local.replica.take(nil, for: key)
    local.keep(key, in: &context)
    sendPatch([(key, nil)], [], local, in: &context)
  }

  /// Removes an entry that has expired, or notifies the application if the entry asks for that. An owner that does not
  /// serve yet does so when it begins to.
  mutating func expire(
    _ entry: StoredEntry, _ key: EntryKey, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    guard isServing else { return }
    if entry.traits.contains(.wakesOwner) {
      context.observer?.wake(for: key, entry.leaving(at: context.now), at: context.nodeID)
      // Notifies the application again, unless it has set another end by then.
      return context.timers.set(key, in: local.number, at: context.now + Self.wakeInterval)
    }
    let removal = nextEntry(nil, life: nil, traits: .hasExpired, local, in: context)
    write(removal, under: key, for: [], &local, in: &context)
    // Long polls are answered when all replicas have this removal. Without followers, that is now.
    if followers.isEmpty, !lists.isEmpty { settle(&local, in: &context) }
  }
}
