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
      CREATE TABLE record (key BLOB PRIMARY KEY, value BLOB NOT NULL CHECK (value != x'66')) WITHOUT ROWID;
      INSERT INTO record VALUES (x'01', x'02');
      PRAGMA user_version = 1;
      """, on: "entries")
    let storage = SQLiteStorage(path: path("entries"))
    #expect(throws: SQLiteStorageError.self) { try storage.write([([1], nil), ([2], [3]), ([4], [0x66])]) }
    try storage.write([([5], [6])])
    #expect(try storage.load() == [[1]: [2], [5]: [6]])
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
      ("garbage", "it is no SQLite database"), ("used", "another process uses it"),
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
