import CShoalSQLite

/// An open SQLite database. Only one thread may use it at a time, so its owner must keep it behind a lock.
///
/// The connection owns all of its pointers, hands none of them out, and frees them when it ends.
@safe final class SQLiteConnection: @unchecked Sendable {
  /// An error that SQLite has reported.
  struct Failure: Error {
    /// The primary result code, such as `SQLITE_FULL`.
    let code: Int32
    let message: String
  }

  private let database: OpaquePointer
  /// Compiled statements by their SQL. The texts are constants of this module, so the cache stays small.
  private var statements: [String: OpaquePointer] = unsafe [:]

  init(path: String) throws(Failure) {
    var opened: OpaquePointer?
    let code = unsafe sqlite3_open_v2(path, &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nil)
    guard code == SQLITE_OK, let database = unsafe opened else {
      unsafe sqlite3_close(opened)
      throw Failure(code: code, message: unsafe String(cString: sqlite3_errstr(code)))
    }
    unsafe self.database = database
  }

  deinit {
    unsafe statements.values.forEach { unsafe sqlite3_finalize($0) }
    unsafe sqlite3_close(database)
  }

  /// Runs one statement to its end.
  ///
  /// - Parameters:
  ///   - sql: the statement, with a `?` for each argument.
  ///   - arguments: the blobs to bind.
  ///   - row: gets the columns of each row of the result, as bytes. Numbers come as decimal text.
  func run(_ sql: String, _ arguments: [UInt8]..., row: ([[UInt8]]) -> Void = { _ in }) throws(Failure) {
    let statement = unsafe try compiled(sql)
    defer {
      unsafe sqlite3_reset(statement)
      unsafe sqlite3_clear_bindings(statement)
    }
    for (position, bytes) in zip(Int32(1)..., arguments) { unsafe try bind(bytes, at: position, in: statement) }
    while true {
      let code = unsafe sqlite3_step(statement)
      guard code == SQLITE_ROW else { return try expect(SQLITE_DONE, code) }
      var columns: [[UInt8]] = []
      for position in unsafe 0..<sqlite3_column_count(statement) {
        unsafe columns.append(try column(position, of: statement))
      }
      row(columns)
    }
  }

  /// Runs a statement whose text is no constant, and so is not cached.
  func runOnce(_ sql: String) throws(Failure) {
    unsafe try expect(SQLITE_OK, sqlite3_exec(database, sql, nil, nil, nil))
  }

  /// Commits all that `body` writes, or nothing of it.
  func transaction(_ body: () throws(Failure) -> Void) throws(Failure) {
    try run("BEGIN IMMEDIATE")
    do {
      try body()
      try run("COMMIT")
    } catch {
      // After some errors, such as a full disk, SQLite has already rolled back, and refuses to do it again.
      try? run("ROLLBACK")
      throw error
    }
  }

  /// The number of pages that were written to the log since `resetWrittenPages`.
  var writtenPages: Int { countWrittenPages(reset: false) }

  func resetWrittenPages() { _ = countWrittenPages(reset: true) }

  func keepLogAtClose() {
    var isKept: Int32 = 1
    unsafe sqlite3_file_control(database, "main", SQLITE_FCNTL_PERSIST_WAL, &isKept)
  }

  private func countWrittenPages(reset: Bool) -> Int {
    var (count, highest): (Int32, Int32) = (0, 0)
    unsafe sqlite3_db_status(database, SQLITE_DBSTATUS_CACHE_WRITE, &count, &highest, reset ? 1 : 0)
    return Int(count)
  }

  private func compiled(_ sql: String) throws(Failure) -> OpaquePointer {
    if let known = unsafe statements[sql] { return unsafe known }
    var made: OpaquePointer?
    let code = unsafe sqlite3_prepare_v2(database, sql, -1, &made, nil)
    guard let statement = unsafe made else { throw failure(code) }
    unsafe statements[sql] = statement
    return unsafe statement
  }

  private func bind(_ bytes: [UInt8], at position: Int32, in statement: OpaquePointer) throws(Failure) {
    // SQLITE_TRANSIENT, a macro that Swift cannot import: SQLite copies the bytes before the call returns.
    let transient = unsafe unsafeBitCast(-1, to: sqlite3_destructor_type.self)
    // An empty array may have no address, which SQLite would store as NULL.
    let code =
      unsafe bytes.isEmpty
      ? sqlite3_bind_zeroblob(statement, position, 0)
      : sqlite3_bind_blob64(statement, position, bytes, sqlite3_uint64(bytes.count), transient)
    try expect(SQLITE_OK, code)
  }

  private func column(_ position: Int32, of statement: OpaquePointer) throws(Failure) -> [UInt8] {
    guard let start = unsafe sqlite3_column_blob(statement, position) else {
      // No address stands for an empty value, or for a lack of memory.
      if unsafe sqlite3_errcode(database) == SQLITE_NOMEM { throw failure(SQLITE_NOMEM) }
      return []
    }
    return unsafe Array(UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement, position))))
  }

  private func expect(_ expected: Int32, _ code: Int32) throws(Failure) {
    guard code == expected else { throw failure(code) }
  }

  private func failure(_ code: Int32) -> Failure {
    Failure(code: code, message: unsafe String(cString: sqlite3_errmsg(database)))
  }
}
