import Programs
import Foundation
import ShoalDisk
import Testing

/// The file in which members keep the entries of their stores.
struct SQLiteStorageTests {
  private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("sqlite-\(UUID().uuidString)")

  init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

  private func path(_ name: String) -> String { folder.appendingPathComponent(name).path }

  @Test("records are there for the next process, in a file that others cannot read")
  func records() throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    do {
      let storage = SQLiteStorage(path: path("entries"))
      #expect(!FileManager.default.fileExists(atPath: storage.path))
      #expect(try storage.load().isEmpty)
      try storage.write([([1], [2]), ([3], []), ([4], [5])])
      try storage.write([([4], nil)])
    }
    #expect(try SQLiteStorage(path: path("entries")).load() == [[1]: [2], [3]: []])
    let rights = try FileManager.default.attributesOfItem(atPath: path("entries"))[.posixPermissions] as? Int
    #expect(rights == 0o600)
  }

  /// Runs SQL on a file with Python's SQLite, as another program would.
  private func run(_ sql: String, on name: String) async throws {
    let script = "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])"
    let result = try await FinishedProgram.run(
      ["/usr/bin/env", "python3", "-c", script, path(name), sql], environment: ProcessInfo.processInfo.environment)
    try #require(result.status == 0, "\(result.errors)")
  }

  @Test("empty, long and binary keys and values come back unchanged")
  func bytes() throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    let all = Array(UInt8.min...UInt8.max)
    let records: [[UInt8]: [UInt8]] = [[]: [0], [0]: [], [0, 0]: all, all: Array(repeating: 0, count: 2 << 20)]
    try SQLiteStorage(path: path("entries")).write(records.map { ($0.key, $0.value) })
    #expect(try SQLiteStorage(path: path("entries")).load() == records)
  }

  @Test("a write that fails halfway leaves nothing, and the next one works")
  func rollback() async throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    try await run(
      """
      CREATE TABLE record (key BLOB NOT NULL UNIQUE, value BLOB NOT NULL CHECK (value != x'66'));
      INSERT INTO record VALUES (x'01', x'02');
      PRAGMA user_version = 1;
      """, on: "entries")
    let storage = SQLiteStorage(path: path("entries"))
    #expect(throws: SQLiteStorageError.self) { try storage.write([([1], nil), ([2], [3]), ([4], [0x66])]) }
    try storage.write([([5], [6])])
    #expect(try storage.load() == [[1]: [2], [5]: [6]])
  }

  /// Makes a file as release 0.3 does, with 1,000 values of 1,000 bytes.
  private static let formerFile = """
    PRAGMA journal_mode = WAL;
    CREATE TABLE record (key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
    WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 1000)
      INSERT INTO record SELECT CAST(n AS BLOB), zeroblob(1000) FROM numbers;
    PRAGMA user_version = 1;
    """
  private let formerRecords = Dictionary(
    uniqueKeysWithValues: (1...1_000).map { (Array("\($0)".utf8), [UInt8](repeating: 0, count: 1_000)) })

  private func contents(of name: String) throws -> Data { try Data(contentsOf: URL(fileURLWithPath: path(name))) }

  @Test("values of 1,000 bytes take less than 1,500 bytes each in a new file")
  func layout() throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    try SQLiteStorage(path: path("entries")).write(formerRecords.map { ($0.key, $0.value) })
    #expect(try contents(of: "entries").count < 1_500_000)
  }

  @Test("a file of release 0.3 is converted once, and that release's statements still work on it")
  func conversion() async throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    try await run(Self.formerFile, on: "entries")
    #expect(try contents(of: "entries").count > 4_000_000)
    #expect(try SQLiteStorage(path: path("entries")).load() == formerRecords)
    let converted = try contents(of: "entries")
    // Byte 18 is 2 with a write-ahead log, and bytes 60 to 63 are the format.
    #expect(converted.count < 1_500_000 && converted[18] == 2 && Array(converted[60..<64]) == [0, 0, 0, 1])
    _ = try SQLiteStorage(path: path("entries")).load()
    #expect(try contents(of: "entries") == converted)
    #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["entries"])

    try await run(
      "INSERT OR REPLACE INTO record VALUES (x'31', x'07'); DELETE FROM record WHERE key = x'32'",
      on: "entries")
    var expected = formerRecords
    (expected[[0x31]], expected[[0x32]]) = ([7], nil)
    #expect(try SQLiteStorage(path: path("entries")).load() == expected)
    // Fails if a key has two rows.
    try await run("CREATE UNIQUE INDEX single ON record (key)", on: "entries")
  }

  @Test("a file whose conversion fails halfway keeps its records and its layout, and is used")
  func failedConversion() async throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    // SQLite refuses to rename a table while a view is broken, so the last step fails.
    try await run(Self.formerFile + "CREATE VIEW broken AS SELECT * FROM missing;", on: "entries")
    try SQLiteStorage(path: path("entries")).write([([1], [2])])
    #expect(try SQLiteStorage(path: path("entries")).load() == formerRecords.merging([[1]: [2]]) { $1 })
    let file = try contents(of: "entries")
    #expect((4_000_000..<5_000_000).contains(file.count) && file[18] == 2)
  }

  @Test("a file of a later format is refused")
  func laterFormat() async throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    try await run("PRAGMA user_version = 2", on: "entries")
    let error = #expect(throws: SQLiteStorageError.self) { try SQLiteStorage(path: path("entries")).load() }
    #expect(error?.reason.contains("a later version") == true)
  }

  @Test("a file that cannot be used is named, with what to do")
  func failures() throws {
    defer { try? FileManager.default.removeItem(at: folder) }
    try Data(repeating: 7, count: 5_000).write(to: URL(fileURLWithPath: path("garbage")))
    let used = SQLiteStorage(path: path("used"))
    _ = try used.load()
    let cases = [
      ("", "a path is missing"), ("none/entries", "its folder must exist"), (".", "a file that this process may"),
      ("garbage", "it is not a SQLite database"), ("used", "another process uses it"),
    ]
    for (name, hint) in cases {
      let path = name.isEmpty ? "" : path(name)
      do {
        _ = try SQLiteStorage(path: path).load()
        Issue.record("\(name) was used.")
      } catch {
        let text = "\(error)"
        #expect(text.contains(hint) && (path.isEmpty || text.contains(path)), "\(text)")
      }
    }
  }
}
