/// Disk storage for store entries, such as `SQLiteStorage` of the product `ShoalDisk`.
///
/// One member calls it, one call at a time, and never on the event loop. A storage implements `load()` and one of the
/// two functions `write(_:)`. The second `write(_:)` exists for storages that were written for Shoal 0.2.
public protocol EntryStorage: Sendable {
  /// Returns all records, by their keys.
  func load() throws -> [[UInt8]: [UInt8]]

  /// Passes each record to `body`, in any order. Called once, when the member starts. The default calls `load()`, and so
  /// needs memory for all records on top of their entries.
  func forEachRecord(_ body: (_ key: [UInt8], _ value: [UInt8]) -> Void) throws

  /// Writes records in this order, all or none. Returns when they are safe from a crash and a power loss.
  func write(_ records: [StoredRecord]) throws

  /// Writes records in this order, all or none. A record without a value is removed.
  func write(_ records: [(key: [UInt8], value: [UInt8]?)]) throws
}

/// A write or removal of one record on disk.
public struct StoredRecord: Sendable, Hashable {
  /// The key of the record.
  public var key: [UInt8]
  /// The new value; nil to remove the record.
  public var value: [UInt8]?

  /// Creates a write of a record, or a removal if `value` is nil.
  public init(key: [UInt8], value: [UInt8]?) { (self.key, self.value) = (key, value) }
}

extension EntryStorage {
  public func forEachRecord(_ body: (_ key: [UInt8], _ value: [UInt8]) -> Void) throws {
    var records = try load()
    for key in Array(records.keys) { body(key, records.removeValue(forKey: key) ?? []) }
  }

  public func write(_ records: [StoredRecord]) throws { try write(records.map { (key: $0.key, value: $0.value) }) }

  public func write(_ records: [(key: [UInt8], value: [UInt8]?)]) throws {
    try write(records.map { StoredRecord(key: $0.key, value: $0.value) })
  }
}

/// A storage with files that are complete only when they are closed.
package protocol ClosableEntryStorage: EntryStorage {
  /// Whether the records that were read may lack acknowledged writes, because a file is missing. The next write ends
  /// that.
  var isIncomplete: Bool { get }
  /// The path to which a log of another file was renamed when this file was opened; nil if there was none.
  var staleLog: String? { get }

  /// Called off the event loop after the member's last write. A later call opens the files again.
  func close()
}
