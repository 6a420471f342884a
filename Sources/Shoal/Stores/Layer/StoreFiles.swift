import Logging
import ShoalCore
import ShoalStore

/// Keeps the entries of a member's stores on disk, and those that it has set aside.
struct StoreFiles: ComponentRecordStorage {
  let storage: (any EntryStorage)?
  /// Nil without stores.
  let setAside: QuarantinedEntryFiles?
  let logger: Logger

  var component: String { PlacementComponent.name }
  var close: (@Sendable () -> Void)? {
    guard let storage = storage as? any ClosableEntryStorage else { return nil }
    return { storage.close() }
  }

  /// - Throws: `MeshError`: `.invalidConfiguration` for data that this release cannot read, `.diskFailed` when the
  ///   storage fails.
  func load(into component: inout any Component, after state: [UInt8]?, from path: String) throws(MeshError) {
    var records = PackedRecords()
    do { try storage?.forEachRecord { records.append($1, under: $0) } } catch {
      throw MeshError(.diskFailed, "cannot read the store file: \(error)")
    }
    if let log = (storage as? any ClosableEntryStorage)?.staleLog {
      logger.warning(
        "the -wal file belongs to another copy of the store file, and was renamed instead of applied; if entries are missing, stop this member, and copy both files again",
        metadata: ["file": "\(log)"])
    }
    guard !records.hasUnknownKind else {
      throw MeshError(
        .invalidConfiguration,
        "the store file was written by a later version of Shoal; start that version, or give this one a file of its own"
      )
    }
    if let state { try Self.check(state, in: path) }
    records.isIncomplete = (storage as? any ClosableEntryStorage)?.isIncomplete ?? false
    guard var placement = component as? PlacementComponent else { return }
    placement.restore(packed: records)
    component = placement
  }

  func write(_ changes: [PersistedComponentRecord]) throws {
    var (records, entries) = ([StoredRecord](), [QuarantinedEntry]())
    for record in changes {
      if let entry = QuarantinedEntry(recordKey: record.key, value: record.value) {
        entries.append(entry)
      } else {
        records.append(StoredRecord(key: record.key, value: record.value))
      }
    }
    // Entries are set aside before the records that delete them are written.
    let (doubtful, lost) = (entries.filter(\.isDoubtful), entries.filter { !$0.isDoubtful })
    if !lost.isEmpty { try setAside?.write(lost) }
    if !doubtful.isEmpty { try setAside?.addToRollbackFile(doubtful) }
    if !records.isEmpty { try storage?.write(records) }
  }

  /// Throws when the stored map of which member has which keys cannot be read. Without it, other members would treat
  /// this member's entries as worthless.
  private static func check(_ state: [UInt8], in path: String) throws(MeshError) {
    do throws(UnreadableDisk) { _ = try PartitionMapRecord(state) } catch {
      let reason =
        switch error {
        case .laterVersion: "was written by a later version of Shoal; start that version"
        case .damaged: "is corrupt; restore it"
        }
      throw MeshError(
        .invalidConfiguration,
        "\(path) \(reason), or remove it: this node then gets the partition map from other members"
      )
    }
  }
}
