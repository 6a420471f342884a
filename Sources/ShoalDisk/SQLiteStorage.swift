import CShoalSQLite
public import Foundation
public import Shoal
import ShoalInput
import Synchronization

/// Keeps the entries of stores in a SQLite file.
///
/// ```swift
/// configuration.dataDirectory = "/var/lib/service"
/// configuration.entryStorage = SQLiteStorage(dataDirectory: "/var/lib/service")      // on all members
/// ```
public final class SQLiteStorage: EntryStorage {
  /// The path of the database file. While the member runs, and after a crash, the file beside it whose name ends with
  /// -wal belongs to the database.
  public let path: String
  private let file = Mutex<OpenFile?>(nil)

  private struct OpenFile {
    let database: SQLiteConnection
    var log: SQLiteLogGuard
    let staleLog: String?
  }

  /// The format that this version writes. Files of a later format are refused.
  private static let format = 1
  /// The columns of the table. Keys have an index of their own, so that a search never reads long values.
  private static let columns = "(key BLOB NOT NULL UNIQUE, value BLOB NOT NULL)"
  /// Unlike INSERT OR REPLACE, this leaves the index of keys unchanged when the key exists, and so writes fewer pages.
  private static let upsert = "INSERT INTO record VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value"

  /// Makes a storage for a file. The file is opened when the member starts, or created with access for this user only.
  /// Its folder must exist.
  public init(path: String) { self.path = path }

  /// Makes a storage for the file `entries` in a member's `MeshConfiguration.dataDirectory`.
  public convenience init(dataDirectory: String) {
    self.init(path: dataDirectory.isEmpty ? "" : dataDirectory + "/entries")
  }

  deinit { close() }

  public func load() throws -> [[UInt8]: [UInt8]] {
    var records: [[UInt8]: [UInt8]] = [:]
    try forEachRecord { records[$0] = $1 }
    return records
  }

  public func forEachRecord(_ body: (_ key: [UInt8], _ value: [UInt8]) -> Void) throws {
    try use { try $0.database.run("SELECT key, value FROM record") { body($0[0], $0[1]) } }
  }

  public func write(_ records: [StoredRecord]) throws {
    try use { file in
      let database = file.database
      try file.log.transaction { () throws(SQLiteConnection.Failure) in
        for record in records {
          if let value = record.value {
            try database.run(Self.upsert, record.key, value)
          } else {
            try database.run("DELETE FROM record WHERE key = ?", record.key)
          }
        }
      }
    }
  }

  public func write(_ records: [(key: [UInt8], value: [UInt8]?)]) throws {
    try write(records.map { StoredRecord(key: $0.key, value: $0.value) })
  }

  private func use(_ body: (inout OpenFile) throws -> Void) throws {
    try file.withLock { file in
      var opened = try file ?? open()
      defer { file = opened }
      do { try body(&opened) } catch let error as SQLiteConnection.Failure {
        throw SQLiteStorageError(path: path, reason: Self.reason(for: error))
      }
    }
  }

  private static func reason(for error: SQLiteConnection.Failure) -> String {
    switch error.code {
    case SQLITE_BUSY, SQLITE_LOCKED: "another process uses it; give each node a file of its own"
    case SQLITE_NOTADB: "it is not a SQLite database; name another file, or remove this one"
    case SQLITE_CORRUPT:
      "it is damaged; remove it and its -wal file. This node then copies its entries from other members; those that no other member has are lost"
    case SQLITE_FULL: "the disk is full; free some space"
    default: "\(error.message); it must be a file that this process may read and write"
    }
  }

  private func open() throws(SQLiteStorageError) -> OpenFile {
    guard !path.isEmpty else { throw SQLiteStorageError(path: path, reason: "a path is missing") }
    let path = FilePath.target(of: path)
    func failure(_ reason: String) -> SQLiteStorageError { SQLiteStorageError(path: path, reason: reason) }
    if !FileManager.default.fileExists(atPath: path),
      !FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: 0o600])
    {
      throw failure("it cannot be made; its folder must exist, and this process must be allowed to write there")
    }
    if !FileManager.default.isWritableFile(atPath: path), let remedy = FileFailure.ownerRemedy(path) {
      throw failure(remedy)
    }
    let database: SQLiteConnection
    let format: Int?
    let log: SQLiteLogGuard
    let found: SQLiteLogGuard.Found
    do { found = try SQLiteLogGuard.Found(at: path) } catch {
      throw failure("its -wal file cannot be read or renamed: \(FileFailure.reason(for: error))")
    }
    do {
      database = try SQLiteConnection(path: path)
      format = try Self.prepare(database)
      log = try SQLiteLogGuard(database, found: found)
    } catch { throw failure(Self.reason(for: error)) }
    guard format == Self.format else { throw failure("a later version of Shoal has written it") }
    // Both layouts work, so a file that cannot be converted now is used as it is.
    try? Self.convert(database, at: path)
    return OpenFile(database: database, log: log, staleLog: found.staleLog)
  }

  /// Locks the file, and makes the table in a new one. Returns the file's format.
  private static func prepare(_ database: SQLiteConnection) throws(SQLiteConnection.Failure) -> Int? {
    // Only one process uses the file at a time, and each commit is on the disk before it returns. On macOS, only
    // fullfsync empties the drive's cache.
    for setting in ["locking_mode = EXCLUSIVE", "journal_mode = WAL", "synchronous = FULL", "fullfsync = ON"] {
      try database.run("PRAGMA \(setting)")
    }
    var found: Int?
    try database.transaction { () throws(SQLiteConnection.Failure) in
      try database.run("PRAGMA user_version") { found = Int(String(decoding: $0[0], as: UTF8.self)) }
      guard found == 0 else { return }
      try database.run("CREATE TABLE IF NOT EXISTS record \(columns)")
      try database.run("PRAGMA user_version = \(format)")
      found = format
    }
    return found
  }

  /// Converts the table of releases up to 0.3, which keeps values inside the index of keys, in one transaction.
  ///
  /// The format stays the same, because those releases read and write the converted table with the same statements.
  private static func convert(_ database: SQLiteConnection, at path: String) throws {
    var isFormer = false
    try database.run("SELECT 1 FROM sqlite_master WHERE name = 'record' AND sql LIKE '%WITHOUT ROWID%'") { _ in
      isFormer = true
    }
    guard isFormer else { return }
    try database.run("PRAGMA wal_checkpoint(TRUNCATE)")
    // The copy and its journal must fit. An attempt that fails would fill the disk for a moment at each start.
    guard let size = try FileManager.default.attributesOfItem(atPath: path)[.size] as? UInt64,
      let free = try FileManager.default.attributesOfFileSystem(forPath: path)[.systemFreeSize] as? UInt64,
      free > 2 * size
    else { return }
    // A rollback journal returns all space after a failure. A write-ahead log could commit, and then lack the room to
    // move its pages into the file.
    try database.run("PRAGMA journal_mode = TRUNCATE")
    defer { try? database.run("PRAGMA journal_mode = WAL") }
    try database.transaction { () throws(SQLiteConnection.Failure) in
      try database.run("CREATE TABLE converted \(columns)")
      try database.run("INSERT INTO converted SELECT key, value FROM record")
      try database.run("DROP TABLE record")
      try database.run("ALTER TABLE converted RENAME TO record")
    }
    // Returns the pages of the former table to the file system. If this fails, later writes reuse them.
    try database.run("VACUUM")
  }
}

extension SQLiteStorage: ClosableEntryStorage {
  package var isIncomplete: Bool { file.withLock { $0?.log.isLogLost ?? false } }
  package var staleLog: String? { file.withLock { $0?.staleLog } }

  /// Closes the database, which moves the write-ahead log into the file.
  package func close() { file.withLock { $0.take()?.log.prepareToClose() } }
}

/// Why entries could not be read from a file, or written to it.
public struct SQLiteStorageError: LocalizedError, CustomStringConvertible {
  /// The path of the file.
  public let path: String
  /// The cause of the error, and what to do about it.
  public let reason: String

  public var errorDescription: String? { description }
  public var description: String { "\(path.isEmpty ? "the file" : path): \(reason)" }
}
