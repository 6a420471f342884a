/// Tells when a database has lost its write-ahead log, and so its latest writes. SQLite itself does not notice that.
///
/// ```
/// set the mark ─▶ move the log into the file ─▶ next write, which clears the mark ─▶ further writes ─▶ set the mark …
/// ```
/// So the file has a mark in its header, and only the log clears it. An earlier release, or another program, that
/// applies the log thus removes the mark too, unless the process was killed just before that write. A file that has the mark and no log was copied without it.
struct SQLiteLogGuard {
  /// The value of `application_id` in a file that needs its log: "Shwl" in ASCII.
  private static let mark = 0x5368_776C
  /// Pages after which the log is moved into the file, as by SQLite's default.
  private static let pageLimit = 1_000

  private let database: SQLiteConnection
  /// Whether the database has the mark, with the log applied.
  private var isMarked = false
  /// Whether this connection has put the mark into the file itself.
  private var isFileMarked = false
  /// Whether the file lacks its log. The first write ends that.
  private(set) var isLogLost = false

  /// - Parameter hasFoundLog: whether the log existed before the database was opened.
  init(_ database: SQLiteConnection, hasFoundLog: Bool) throws(SQLiteConnection.Failure) {
    self.database = database
    // An automatic checkpoint would clear the mark in the file.
    try database.run("PRAGMA wal_autocheckpoint = 0")
    var found: Int?
    try database.run("PRAGMA application_id") { found = Int(String(decoding: $0[0], as: UTF8.self)) }
    (isMarked, isLogLost) = (found == Self.mark, found == Self.mark && !hasFoundLog)
  }

  /// Commits all that `body` writes, or nothing of it.
  mutating func transaction(_ body: () throws(SQLiteConnection.Failure) -> Void) throws(SQLiteConnection.Failure) {
    if !isFileMarked || database.writtenPages >= Self.pageLimit { try markFile() }
    try database.transaction { [database, isMarked] () throws(SQLiteConnection.Failure) in
      if isMarked { try database.run("PRAGMA application_id = 0") }
      try body()
    }
    (isMarked, isLogLost) = (false, false)
  }

  /// Clears a mark that a failed write has left, since closing deletes the log. If that fails too, the log stays.
  func prepareToClose() {
    if isMarked, !isLogLost, (try? database.run("PRAGMA application_id = 0")) == nil { database.keepLogAtClose() }
  }

  private mutating func markFile() throws(SQLiteConnection.Failure) {
    if !isMarked { try database.run("PRAGMA application_id = \(Self.mark)") }
    isMarked = true
    // On a full disk the log may still have room, and the next write tries again.
    guard (try? database.run("PRAGMA wal_checkpoint")) != nil else { return }
    isFileMarked = true
    database.resetWrittenPages()
  }
}
