import ShoalCore

/// One member's replica of the entries of a partition.
///
/// Versions rise with each change, and every change up to `settled` is on all replicas in sync. A replica that was away
/// therefore lacks only changes after its own `settled`. It also needs the entries that it has changed itself after
/// that version.
struct PartitionReplica {
  private(set) var entries: [EntryKey: StoredEntry] = [:]
  /// The version of the latest change in this replica. Later changes get higher versions.
  private(set) var last: UInt64 = 0
  /// All replicas in sync have every change up to this version.
  private(set) var settled: UInt64 = 0
  private(set) var lineage = Lineage()
  private var log = ChangeLog()
  /// Removals of entries are remembered for a while. This is the highest version of a removal that is forgotten by now.
  private(set) var forgotten: UInt64 = 0
  /// Approximate size of all entries in bytes.
  private(set) var byteCount = 0
  private(set) var results = CallResults()
  /// While another member sends all of its entries, the keys in this replica that it has not sent yet; nil at other times.
  /// Their entries are removed only at the end, since this member may have to go on alone before.
  private var unnamed: Set<EntryKey>?
  /// Set after results of calls were lost. Repeated calls are refused until `end`, unless their first attempt was made
  /// under the partition map `knownSince` or a later one.
  private var lostResults: (end: Duration, knownSince: PlacementMap.Version?)?
  /// Earlier values of entries that this member has changed as the owner, oldest first. They are kept only without a
  /// quorum, and until all replicas have the latest change.
  private var former: [EntryKey: [StoredEntry]] = [:]
  /// Entries that were merged after a split: the version of each, and the version that its change had on the other side.
  private(set) var origins: [UInt64: UInt64] = [:]
  /// How far this replica goes. Nil unless the owner answers some changes when a majority of the replicas has them.
  private(set) var reach: LogPosition?
  /// Built for the second page of a long list, and dropped when a reader reaches the index's end.
  private var index: VersionIndex?

  init() {}

  /// Creates an empty replica that continues the history of a former one, without its log of changed keys.
  init(settled: UInt64, forgotten: UInt64, lineage: Lineage, reach: LogPosition? = nil) {
    (last, self.settled, self.forgotten, self.lineage, self.reach) = (settled, settled, forgotten, lineage, reach)
    log = ChangeLog(after: settled)
  }

  /// How far this replica goes in the partition's history.
  ///
  /// - Parameter hasGaps: whether this replica may lack entries. Its latest changes then do not count.
  func place(hasGaps: Bool) -> Lineage.Place {
    lineage.place(of: reach?.version ?? (hasGaps ? settled : last))
  }

  /// The latest version that this replica knows. It is above `last` after a term without changes, since a term's first
  /// version belongs to no change.
  var end: UInt64 { max(last, settled) }

  /// The highest version that this replica mentions anywhere. It is above `end` if another member has passed on the
  /// version of an undone write.
  var highestKnown: UInt64 { lineage.past.reduce(max(end, forgotten)) { max($0, $1.last) } }

  /// What a new owner has to know: the version that all replicas have, the owner's term in which it was assigned, and the
  /// keys that have changed since.
  var position: (settled: UInt64, ownerEpoch: PlacementMap.Version, changed: [EntryKey]) {
    (settled, lineage.ownerEpoch(of: settled), log.unsettledKeys)
  }

  /// The version of the latest write to a key, a removal included; 0 without one.
  func version(of key: EntryKey) -> UInt64 { entries[key]?.version ?? 0 }

  /// Whether all replicas in sync have the latest write to a key.
  func isSettled(_ key: EntryKey) -> Bool { version(of: key) <= settled }

  /// The version that all replicas must have before a caller may see an entry. A write that a replica lacks could still
  /// be lost.
  func versionToShow(_ key: EntryKey) -> UInt64 { isSettled(key) ? 0 : last }

  mutating func put(_ entry: StoredEntry, for key: EntryKey) {
    let before = entries.updateValue(entry, forKey: key)
    if let end = index?.end, entry.version <= end { index = nil }
    if !origins.isEmpty, let before { origins[before.version] = nil }
    byteCount += Self.size(of: entry, key) - (before.map { Self.size(of: $0, key) } ?? 0)
    last = max(last, entry.version)
    if entry.version > settled { noteChange(to: entry, of: key) }
  }

  /// Replaces an entry to correct its expiry time. Version and value are as before.
  mutating func correct(_ entry: StoredEntry, for key: EntryKey) { entries[key] = entry }

  /// Replaces an entry by the owner's version of it; nil removes it.
  mutating func take(_ entry: StoredEntry?, for key: EntryKey) {
    unnamed?.remove(key)
    if let entry { put(entry, for: key) } else { remove(key) }
  }

  private mutating func remove(_ key: EntryKey) {
    guard let before = entries.removeValue(forKey: key) else { return }
    byteCount -= Self.size(of: before, key)
    origins[before.version] = nil
  }

  /// Takes over the history of another replica, which has every entry that is here now.
  mutating func become(replicaOf lineage: Lineage, settled: UInt64, forgotten: UInt64) {
    (self.lineage, self.settled, self.forgotten) = (lineage, settled, forgotten)
    log = ChangeLog(after: settled)
    let later = entries.filter { $1.version > settled }.sorted { $0.value.version < $1.value.version }
    for (key, entry) in later { noteChange(to: entry, of: key) }
  }

  private mutating func noteChange(to entry: StoredEntry, of key: EntryKey) {
    log.append(key, entry.version, bytes: key.count + (entry.value?.count ?? 0))
  }

  mutating func note(_ note: DeduplicatedCallResult) { results.note(note) }

  /// Drops the results of all calls.
  ///
  /// - Parameter end: until when repeated calls are refused; nil when no results were lost.
  mutating func forgetResults(until end: Duration?) { (results, lostResults) = (CallResults(), end.map { ($0, nil) }) }

  func isForgetful(at now: Duration) -> Bool { lostResults.map { now < $0.end } ?? false }

  /// Whether an earlier attempt of a change may have been carried out, although this replica has no result of it.
  func mayHaveForgotten(_ call: StoreCall, at now: Duration) -> Bool {
    guard call.isRepeated, call.operation.isChange, isForgetful(at: now) else { return false }
    guard let first = call.firstMap, let knownSince = lostResults?.knownSince else { return true }
    return first < knownSince
  }

  /// Notes that this replica gets the result of each call of an owner's term, which began with this partition map.
  mutating func keepResults(since ownerEpoch: PlacementMap.Version?) {
    if lostResults?.knownSince == nil { lostResults?.knownSince = ownerEpoch }
  }

  /// Refuses repeated calls for a while, since this replica has taken entries from another one without the results of their
  /// calls. Those entries may have undone unsettled writes, so only the results of settled ones stay.
  mutating func refuseRepeatedCalls(until end: Duration) {
    results.forget(after: settled)
    lostResults = (end, nil)
  }

  /// Drops the recorded results of a member's calls.
  mutating func forget(_ caller: NodeID) { results.forget(caller) }

  mutating func settle(_ version: UInt64) {
    guard version > settled else { return }
    settled = version
    if !former.isEmpty {
      for key in log.unsettledKeys(upTo: version) where entries[key].map({ $0.version <= version }) ?? true {
        former[key] = nil
      }
    }
    log.settle(version)
  }

  // MARK: Changes on one side of a split

  /// Maximum number of earlier values of one entry. Beyond it, no more are kept until all replicas have caught up.
  private static let formerLimit = 64

  /// Keeps the present value of an entry that is about to change. A split may end before the change is confirmed, and
  /// the present value is then merged into the other side's entries.
  mutating func keepFormer(_ key: EntryKey) {
    guard let entry = entries[key] else { return }
    if entry.version <= settled {
      former[key] = [entry]
    } else if former[key, default: []].count < Self.formerLimit {
      former[key, default: []].append(entry)
    }
  }

  /// Notes that a change from another side of a split got a new version here.
  mutating func noteOrigin(_ origin: UInt64, of version: UInt64) { origins[version] = origin }

  /// The origins of those of these entries that were merged after a split.
  func origins(of entries: [(key: EntryKey, entry: StoredEntry?)]) -> [(version: UInt64, origin: UInt64)] {
    guard !origins.isEmpty else { return [] }
    return entries.compactMap { $1.flatMap { entry in origins[entry.version].map { (entry.version, $0) } } }
  }

  /// Returns each entry with its latest value that was confirmed to a caller, and forgets earlier values.
  ///
  /// - Parameter isConfirmed: whether the change with this version was confirmed.
  mutating func takeConfirmed(_ isConfirmed: (UInt64) -> Bool) -> [EntryKey: StoredEntry] {
    defer { former = [:] }
    var confirmed = entries.filter { isConfirmed($1.version) }
    for (key, values) in former where confirmed[key] == nil && entries[key] != nil {
      confirmed[key] = values.last { isConfirmed($0.version) }
    }
    return confirmed
  }

  // MARK: Changes that are answered when a majority of the replicas has them

  /// Number of changes that some replicas may lack, and their size.
  var unsettled: (count: Int, bytes: Int) { (log.unsettledCount, log.unsettledBytes) }

  /// Notes that this member, as the owner, answers some changes when a majority of the replicas has them.
  mutating func beginMajorityAnswers() { reach = reach ?? LogPosition(version: end) }

  /// Notes that this replica has all changes up to the latest version that it knows, and no part of later ones.
  mutating func completeReach() { if reach != nil { reach = LogPosition(version: end) } }

  /// Notes that this replica has some later changes, but not yet all that it lacks.
  mutating func breakReach() { reach = reach.map { LogPosition(version: $0.version, isExact: false) } }

  /// Notes how far this replica goes before it takes over later changes from another member.
  mutating func beginReach(at version: UInt64) { reach = reach ?? LogPosition(version: version) }

  /// Forgets how far this replica goes, until its owner answers changes when a majority of the replicas has them.
  mutating func endReach() { reach = nil }

  /// Notes how far this replica goes after changed entries from the owner were applied.
  mutating func extendReach(by patch: ReplicationBatch) {
    guard patch.isWhole else { return breakReach() }
    reach = patch.last.map { LogPosition(version: $0) }
  }

  /// Ensures that later changes get higher versions than this one.
  mutating func noteVersion(_ version: UInt64) { last = max(last, version) }

  /// Begins the term of another owner.
  ///
  /// - Parameter complete: the version up to which this replica has all changes; nil with a quorum. Without one, the
  ///   former owner may go on elsewhere, and later merges only its writes after the end of its term. So the term must
  ///   not end at the version of an undone write, which may be far ahead.
  mutating func begin(_ ownerEpoch: PlacementMap.Version, after complete: UInt64?) {
    guard let complete else { return lineage.begin(ownerEpoch, after: end) }
    let latest = entries.values.reduce(max(settled, forgotten)) { max($0, $1.version) }
    lineage.begin(ownerEpoch, after: min(complete, latest))
  }

  /// Gives another epoch to the present term, in which no write has been made yet.
  mutating func renameTerm(to ownerEpoch: PlacementMap.Version) { lineage.renameTerm(to: ownerEpoch) }

  mutating func follow(_ lineage: Lineage) { self.lineage = lineage }

  /// Forgets a removed entry, which was remembered so that absent members learn of the removal.
  mutating func forget(_ key: EntryKey) {
    guard let entry = entries[key], entry.value == nil else { return }
    remove(key)
    forgotten = max(forgotten, entry.version)
  }

  /// The keys of entries that another replica lacks or has in another version, sorted.
  ///
  /// - Returns: all keys with `isReset`, when the other replica was away for too long or on another side of a split.
  func missing(at state: ReplicaStatus) -> (keys: [EntryKey], isReset: Bool) {
    guard state.settled >= forgotten, lineage.contains(state.settled, of: state.lineage) else {
      return (entries.keys.sorted(), true)
    }
    return (Set(state.changed + keys(after: state.settled)).sorted(), false)
  }

  /// Keys of entries whose time is over, including those that stay and only notify the application.
  func endedKeys(at now: Duration) -> [EntryKey] {
    entries.filter { $1.value != nil && $1.end.map { $0 <= now } ?? false }.keys.sorted()
  }

  var keysWithEnds: [EntryKey] { entries.filter { $1.end != nil }.keys.sorted() }

  /// Entries that may be removed to make room, with their sizes.
  var evictables: [(key: EntryKey, size: Int)] {
    entries.filter { $1.value != nil && $1.traits.contains(.isEvictable) }.sorted { $0.key < $1.key }
      .map { ($0.key, Self.size(of: $0.value, $0.key)) }
  }

  // MARK: Replacing all entries by another member's

  var isNaming: Bool { unnamed != nil }
  /// Keys that another member, which is sending all of its entries, has not sent so far. At the end, their entries are
  /// removed.
  var unnamedKeys: [EntryKey] { unnamed?.sorted() ?? [] }

  mutating func beginNaming() { unnamed = Set(entries.keys) }

  mutating func endNaming() { unnamed = nil }

  // MARK: Listing changed entries page by page

  /// The next entries that have changed after a position. Callers may get the page once all replicas have every change up
  /// to the page's own position.
  ///
  /// - Parameter hasEnded: whether to include entries whose time is over, but which the owner has not removed yet. Then
  ///   entries that were removed to make room are listed as removed, too. The reader is the next owner, which may still
  ///   have an older value of them.
  mutating func page(
    of prefix: EntryKey, after position: StoreChangeCursor?, at now: Duration, withEnded hasEnded: Bool = false
  ) -> StoreChangePage {
    let known = position.flatMap { position in
      position.start >= forgotten && lineage.contains(position.version, of: position.ownerEpoch) ? position : nil
    }
    let (version, start) = (known?.version ?? 0, known?.start ?? last)
    let logged = hasEnded ? log.versions(after: version) : [:]
    func item(_ key: EntryKey, in entries: [EntryKey: StoredEntry]) -> StoreChangePage.Item? {
      func evicted() -> StoredEntry? {
        logged[key].map { StoredEntry(value: nil, version: $0, end: LocalReplica.endOfRemoved(at: now)) }
      }
      guard key.hasPrefix(prefix), let entry = entries[key] ?? evicted(), entry.version > version,
        hasEnded && entry.value != nil || entry.lives(at: now) || entry.value == nil && entry.version > start
      else { return nil }
      return StoreChangePage.Item(key: key, entry: entry)
    }
    var (items, isWhole) = ([StoreChangePage.Item](), true)
    // The index does not have the evicted entries of the log.
    if logged.isEmpty, let keys = index?.keys(after: version) {
      (items, isWhole) = Self.firstPage(
        of: keys.lazy.compactMap { [entries] version, key in
          item(key, in: entries).flatMap { $0.entry.version == version ? $0 : nil }
        })
      if isWhole { index = nil }
    }
    if isWhole {
      let changes = keys(after: version).compactMap { item($0, in: entries) }
      (items, isWhole) = Self.firstPage(of: changes.sorted { $0.entry.version < $1.entry.version })
      if known != nil, logged.isEmpty, changes.count > 2 * items.count {
        index = VersionIndex(of: entries, after: version)
      }
    }
    let seen = isWhole ? last : items.last?.entry.version ?? version
    return StoreChangePage(
      items: items.map { StoreChangePage.Item(key: $0.key, entry: $0.entry.leaving(at: now)) },
      position: StoreChangeCursor(
        ownerEpoch: lineage.ownerEpoch(of: seen), version: seen, start: isWhole ? seen : start),
      isReset: known == nil, isWhole: isWhole)
  }

  private static func firstPage(of changes: some Sequence<StoreChangePage.Item>) -> (
    items: [StoreChangePage.Item], isWhole: Bool
  ) {
    var (items, size) = ([StoreChangePage.Item](), 0)
    for item in changes {
      guard size < StoreChangePage.byteLimit else { return (items, false) }
      items.append(item)
      size += Self.size(of: item.entry, item.key)
    }
    return (items, true)
  }

  // MARK: Changed keys, and sizes of entries

  private func keys(after version: UInt64) -> [EntryKey] {
    log.keys(after: version) ?? entries.filter { $1.version > version }.map(\.key)
  }

  /// Overhead of an entry besides its key and value, in bytes, as measured in processes with many entries.
  private static let entrySize = 160

  static func size(of entry: StoredEntry, _ key: EntryKey) -> Int {
    entrySize + key.count + (entry.value?.count ?? 0)
  }
}
