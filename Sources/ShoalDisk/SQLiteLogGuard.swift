import Foundation

/// Keeps the `SQLiteStamp` of a database, which shows a missing write-ahead log, and a log from another time.
///
/// ```
/// stamp "needs its log" ─▶ move the log into the file ─▶ next write, stamped "whole" ─▶ further writes ─▶ …
/// ```
/// So the file says that it needs its log, and only the log says otherwise. An earlier release, or another program, that
/// applies the log thus leaves a whole file, unless the process was killed just before that next write.
struct SQLiteLogGuard {
  /// The files of a database before it is opened.
  struct Found {
    var stamp = SQLiteStamp()
    var hasLog = false
    /// The new path of a log that does not belong to the file.
    var staleLog: String?

    /// Renames a log from another time or copy to `…-wal.stale`, because SQLite would undo later writes with it.
    init(at path: String) throws {
      guard let file = FileHandle(forUpdatingAtPath: path) else { return }
      stamp = try SQLiteStamp(ofDatabase: file)
      guard let log = FileHandle(forReadingAtPath: path + "-wal"), try log.seekToEnd() > 0 else { return }
      // The files of a process that still runs must stay. Opening the database then fails.
      hasLog = try lockf(file.fileDescriptor, F_TEST, 0) != 0 || stamp.isContinued(by: SQLiteStamp.all(inLog: log))
      guard !hasLog else { return }
      // An earlier stale log may be the only one with some writes, so it stays.
      let paths = (1...).lazy.map { path + "-wal.stale" + ($0 == 1 ? "" : ".\($0)") }
      staleLog = paths.first { !FileManager.default.fileExists(atPath: $0) }
      if let staleLog { try FileManager.default.moveItem(atPath: path + "-wal", toPath: staleLog) }
    }
  }

  /// Pages after which the log is moved into the file, as by SQLite's default.
  private static let pageLimit = 1_000

  private let database: SQLiteConnection
  /// The stamp in the file itself.
  private var fileStamp: SQLiteStamp
  /// The stamp with the log applied.
  private var stamp: SQLiteStamp
  /// Whether the log is moved into the file before the next write, however short it is.
  private var isCheckpointDue: Bool
  /// Whether there is a log, which closing moves into the file.
  private var hasLog: Bool

  init(_ database: SQLiteConnection, found: Found) throws(SQLiteConnection.Failure) {
    // An automatic checkpoint would stamp the file as whole.
    try database.run("PRAGMA wal_autocheckpoint = 0")
    var number: UInt32?
    try database.run("PRAGMA application_id") { number = UInt32(String(decoding: $0[0], as: UTF8.self)) }
    (self.database, fileStamp, hasLog) = (database, found.stamp, found.hasLog)
    stamp = number.flatMap(SQLiteStamp.init(number:)) ?? SQLiteStamp()
    isCheckpointDue = found.hasLog || !found.stamp.needsLog
  }

  /// Whether the file lacks its log. The first write ends that.
  var isLogLost: Bool { stamp.needsLog && !hasLog }

  /// Commits all that `body` writes, or nothing of it.
  mutating func transaction(_ body: () throws(SQLiteConnection.Failure) -> Void) throws(SQLiteConnection.Failure) {
    // A log that begins after a checkpoint must get the file's generation first, or it would count as stale.
    let isAtCheckpoint = stamp.needsLog && stamp.generation == fileStamp.generation
    if !isAtCheckpoint, isCheckpointDue || database.writtenPages >= Self.pageLimit { try checkpoint() }
    var whole = stamp
    whole.needsLog = false
    try database.transaction { [self] () throws(SQLiteConnection.Failure) in
      if stamp.needsLog { try write(whole) }
      try body()
    }
    (stamp, hasLog) = (whole, true)
  }

  /// Stamps the file as whole, and as later than any copy of its log. If that fails, the log stays.
  func prepareToClose() {
    if hasLog, (try? beginGeneration(needsLog: false)) == nil { database.keepLogAtClose() }
  }

  private mutating func checkpoint() throws(SQLiteConnection.Failure) {
    let next = try beginGeneration(needsLog: true)
    (stamp, hasLog) = (next, true)
    // On a full disk the log may still have room, and the next write tries again.
    guard (try? database.run("PRAGMA wal_checkpoint")) != nil else { return }
    (fileStamp, isCheckpointDue) = (next, false)
    database.resetWrittenPages()
  }

  /// Stamps the log with a new generation. The file's own comes first, because only that ties the log to the file until
  /// the log has been moved.
  private func beginGeneration(needsLog: Bool) throws(SQLiteConnection.Failure) -> SQLiteStamp {
    var own = fileStamp
    own.needsLog = false
    try write(own)
    let next = fileStamp.next(needsLog: needsLog)
    try write(next)
    return next
  }

  private func write(_ stamp: SQLiteStamp) throws(SQLiteConnection.Failure) {
    try database.runOnce("PRAGMA application_id = \(stamp.number)")
  }
}
