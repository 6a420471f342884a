import ShoalCore
import ShoalStore

/// Loads the entries of a backup into a running cluster.
///
/// ```
/// begin: no entries? ─▶ higher versions ─▶ note the backup's ID ─▶ load, block by block ─▶ end: remove the note
/// ```
/// While the note exists, only this backup can be restored, and the stores need not be empty for it. Entries are written
/// only to absent keys. So an interrupted restore can be repeated.
package struct StoreRestore: Sendable {
  /// Longest content of a block, in bytes.
  package static let blockLimit = BackupBlock.contentLimit
  /// The store with the note on an unfinished restore.
  private static let noteStore = "shoal.restore"
  private static let noteKey = "backup"
  /// Most partitions that are asked at a time.
  private static let laneLimit = 16

  let stores: StoreDriver

  private var notes: ByteStore { stores.bulkStore(Self.noteStore) }
  private var partitions: Range<Int> { stores.placements.map.partitions.indices }

  var isUnfinished: Bool { get async throws(BackupError) { try await note() != nil } }

  /// Throws if the cluster has entries that are not from this backup.
  func requireNoEntries(besides id: UInt64) async throws(BackupError) {
    guard try await note() == nil else { return try await requireNote(of: id) }
    _ = try await concurrently(partitions, limit: Self.laneLimit) { partition throws(BackupError) in
      let page = try await stores.page(in: partition, after: nil)
      guard let item = page.items.first(where: { $0.entry.value != nil }) else { return }
      throw BackupError(
        .notEmpty,
        "the store \(item.key.store) has entries, and nothing was changed; restore into a cluster with empty stores")
    }
  }

  /// Notes which backup is restored. Its first attempt acknowledges the losses so far, since the backup replaces all entries.
  func claim(for id: UInt64) async throws(BackupError) {
    do { try await notes.set(Self.noteKey, Array("\(id)".utf8), if: .isAbsent) } catch {
      guard error.code == .conditionFailed else { throw failure(error) }
      return try await requireNote(of: id)
    }
    // If this fails, health goes on reporting them, with the remedy.
    if !stores.placements.map.unacknowledgedLosses.isEmpty { try? await Placement(source: stores).acknowledgeLosses() }
  }

  /// Makes all partitions assign versions above `floor` from now on.
  func raiseVersions(above floor: UInt64) async throws(BackupError) {
    _ = try await concurrently(partitions, limit: Self.laneLimit) { partition throws(BackupError) in
      let outcome: StoreOutcome
      do throws(StoreError) {
        outcome = try await notes.call(.raise(above: floor), on: "\(partition)", partition: partition)
      } catch { throw failure(error) }
      guard case .done(let version) = outcome, version > floor else {
        throw BackupError(
          .clusterFailed,
          "a member of an earlier release has a clock behind the backup's, so fencing tokens would go back; upgrade it")
      }
    }
  }

  /// Writes the entries of one block, and returns how many of them had not expired.
  package func load(_ content: [UInt8], of id: UInt64) async throws(BackupError) -> Int {
    try BackupError.checkCancellation()
    guard case .entries(let entries, _)? = try? BackupBlock(content: content) else {
      throw BackupError(.invalidFile, "this is not a block of entries from a backup")
    }
    try await requireNote(of: id)
    do throws(StoreError) {
      return try await concurrently(entries.indices, limit: StoreDriver.loadLimit) { number throws(StoreError) in
        try await stores.load(Self.withoutLockHolder(entries[number]))
      }.count { $0 != .expired }
    } catch { throw failure(error) }
  }

  /// A renewed lock has its holder's token as its value. The restored lock stays taken, but that token must not work.
  private static func withoutLockHolder(_ entry: ExportedStoreEntry) -> ExportedStoreEntry {
    var entry = entry
    if entry.store == "locks", entry.value.starts(with: #""client "#.utf8) { entry.value = Array(#""restored""#.utf8) }
    return entry
  }

  /// Explains a failed write. The key of a write that has timed out says nothing about the cause.
  private func failure(_ error: StoreError) -> BackupError {
    guard [.unknown, .noOwner, .tooFewCopies].contains(error.code) else { return BackupError(error) }
    let cause =
      stores.member.publisher.read { $0.stateFailures.values.min() }.map {
        "this member cannot write to its disk: \($0)"
      }
      ?? "run \"shoal status\" for the cause, such as a full disk"
    return BackupError(StoreError(error.code, "the stores acknowledge no writes; \(cause). Then restore again"))
  }

  package func end(_ id: UInt64) async throws(BackupError) {
    try await requireNote(of: id)
    do { try await notes.remove(Self.noteKey) } catch { throw failure(error) }
  }

  private func note() async throws(BackupError) -> [UInt8]? {
    do { return try await notes.get(Self.noteKey)?.value } catch { throw BackupError(error) }
  }

  private func requireNote(of id: UInt64) async throws(BackupError) {
    let note = try await note()
    guard note != Array("\(id)".utf8) else { return }
    throw BackupError(
      .notEmpty,
      note == nil
        ? "no restore of this backup is under way"
        : "a restore of another backup is unfinished; finish it, or restore into a cluster with empty stores")
  }
}

extension StoreDriver {
  /// One page of a partition's entries, from one store, or by default from all.
  func page(of store: String? = nil, in partition: Int, after position: StoreChangeCursor?) async throws(BackupError)
    -> StoreChangePage
  {
    do throws(StoreError) {
      let outcome = try await call(
        .list(after: position, waits: false), on: "", partition: partition, of: store ?? "", timeout: Self.bulkTimeout)
      guard case .listed(let page) = outcome else {
        throw StoreError(.noOwner, "partition \(partition) cannot be read now; run \"shoal status\"")
      }
      return page
    } catch { throw BackupError(error) }
  }
}
