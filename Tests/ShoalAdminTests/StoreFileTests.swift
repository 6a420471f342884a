import Foundation
import Programs
import Shoal
import ShoalAdmin
import ShoalDisk
import ShoalTesting
import Testing

/// Members whose SQLite files are copied to other disks, whole or in part.
@Suite(.timeLimit(.minutes(10))) final class StoreFileTests: Sendable {
  private let folder = FileManager.default.temporaryDirectory.path + "/files-\(UUID().uuidString)"

  init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
  deinit { try? FileManager.default.removeItem(atPath: folder) }

  private func copy(_ name: String, to other: String, endings: [String]) throws {
    for ending in endings {
      try FileManager.default.copyItem(atPath: "\(folder)/\(name)\(ending)", toPath: "\(folder)/\(other)\(ending)")
    }
  }

  private func isIncomplete(_ name: String) throws -> Bool {
    let storage = SQLiteStorage(path: "\(folder)/\(name)")
    _ = try storage.load()
    return storage.isIncomplete
  }

  @Test("a file is incomplete without its log, also after checkpoints, until it is written", arguments: [1, 30])
  func mark(writes: UInt8) throws {
    let storage = SQLiteStorage(path: folder + "/entries")
    for key in 0..<writes { try storage.write([([key], [UInt8](repeating: 0, count: 500_000))]) }
    #expect(try FileManager.default.attributesOfItem(atPath: folder + "/entries-wal")[.size] as? Int ?? .max < 6 << 20)
    try copy("entries", to: "whole", endings: ["", "-wal"])
    try copy("entries", to: "part", endings: [""])
    storage.close()
    for _ in 0..<2 { #expect(try ["entries", "whole", "part"].map(isIncomplete) == [false, false, true]) }
    try SQLiteStorage(path: folder + "/part").write([([1], [2])])
    #expect(try !isIncomplete("part"))
  }

  @Test("a log from an earlier copy does not undo later writes", arguments: [true, false])
  func staleLog(isClosed: Bool) throws {
    let (storage, value) = (SQLiteStorage(path: folder + "/entries"), [UInt8](repeating: 0, count: 500_000))
    try storage.write([([0], [1])])
    try copy("entries", to: "moved", endings: ["-wal"])
    for key in 0..<(isClosed ? 2 : 12) as Range<UInt8> { try storage.write([([key], value)]) }
    if isClosed { storage.close() }
    try copy("entries", to: "moved", endings: [""])
    #expect(
      try isIncomplete("moved") == !isClosed && FileManager.default.fileExists(atPath: folder + "/moved-wal.stale"))
    #expect(try SQLiteStorage(path: folder + "/moved").load()[[0]] == value)
  }

  @Test("the log of a copy that was tried and killed is not applied to a later copy", arguments: [true, false])
  func divergedCopy(isCopiedRunning: Bool) throws {
    let original = SQLiteStorage(path: folder + "/entries")
    try original.write([([0], [1])])
    if !isCopiedRunning { original.close() }
    try copy("entries", to: "trial", endings: isCopiedRunning ? ["", "-wal"] : [""])
    let trial = SQLiteStorage(path: folder + "/trial")
    try trial.write([([0], [9])])
    try original.write([([0], [2]), ([1], [2])])
    original.close()
    for ending in ["", ".2"] {
      try? FileManager.default.removeItem(atPath: folder + "/moved")
      try copy("trial", to: "moved", endings: ["-wal"])
      try copy("entries", to: "moved", endings: [""])
      let moved = SQLiteStorage(path: folder + "/moved")
      #expect(try moved.load() == [[0]: [2], [1]: [2]])
      #expect(moved.staleLog?.hasSuffix("/moved-wal.stale" + ending) == true)
      moved.close()
    }
    trial.close()
  }

  @Test(
    "a file is not continued by its own later log, nor by the log of another file", arguments: ["entries", "other"])
  func archive(logOf name: String) throws {
    let storages = ["entries", "other"].map { SQLiteStorage(path: "\(folder)/\($0)") }
    for storage in storages {
      try storage.write([([0], [1])])
      storage.close()
    }
    try copy("entries", to: "archive", endings: [""])
    for storage in storages { try storage.write([([0], [2])]) }
    try copy(name, to: "archive", endings: ["-wal"])
    #expect(try SQLiteStorage(path: folder + "/archive").load() == [[0]: [1]])
    for storage in storages { storage.close() }
  }

  @Test("a log that another program has continued is applied")
  func foreignLog() async throws {
    try SQLiteStorage(path: folder + "/entries").write([([1], [2])])
    let script = """
      import os, sqlite3, sys
      file = sqlite3.connect(sys.argv[1])
      file.executescript("PRAGMA locking_mode = EXCLUSIVE; INSERT INTO record VALUES (x'03', zeroblob(100000))")
      os._exit(0)
      """
    let result = try await FinishedProgram.run(
      ["/usr/bin/env", "python3", "-c", script, folder + "/entries"], environment: ProcessInfo.processInfo.environment)
    try #require(
      result.isSuccess && FileManager.default.fileExists(atPath: folder + "/entries-wal"), "\(result.errors)")
    #expect(try SQLiteStorage(path: folder + "/entries").load().count == 2 && !isIncomplete("entries"))
  }

  private func withStores(copies: Int, _ test: @escaping @Sendable (TestCluster) async throws -> Void) async throws {
    try await TestCluster.run(members: 3) { [folder] configuration in
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
      configuration.placement?.copies = copies
      configuration.entryStorage = SQLiteStorage(path: "\(folder)/\(configuration.name)")
    } test: { cluster in
      try await test(cluster)
    }
  }

  private func restart(_ number: Int, from name: String, in cluster: TestCluster) async throws {
    try await cluster.restart(number) { [folder] in $0.entryStorage = SQLiteStorage(path: "\(folder)/\(name)") }
  }

  @Test(
    "files without their logs count as no replicas: one whole file keeps all entries, and none reports a loss",
    arguments: [true, false])
  func withoutLog(hasWholeFile: Bool) async throws {
    try await withStores(copies: 3) { [self] cluster in
      for key in 0..<40 { try await cluster[0].store("orders", of: Int.self).set("\(key)", key) }
      for number in 0..<3 {
        try copy("node-\(number)", to: "moved-\(number)", endings: hasWholeFile && number == 2 ? ["", "-wal"] : [""])
      }
      for number in 0..<3 { await cluster.crash(number) }
      for number in 0..<2 { try await restart(number, from: "moved-\(number)", in: cluster) }
      try await cluster.run(for: .seconds(60))
      try await restart(2, from: "moved-2", in: cluster)
      try await cluster.settle()
      try await cluster.run(for: .seconds(30))
      #expect(cluster.logCount(with: "lacks its -wal file") == (hasWholeFile ? 2 : 3))
      let count = try await cluster[0].store("orders", of: Int.self).entries().count
      #expect(hasWholeFile ? count == 40 : count < 40)
      #expect(cluster[0].health.level == (hasWholeFile ? .well : .degraded), "\(cluster[0].health.summary)")
    }
  }

  @Test("a member reports a store file that was left behind")
  func withoutFile() async throws {
    try await withStores(copies: 2) { [self] cluster in
      #expect(cluster.logCount(with: "the store file is new") == 0)
      try await restart(1, from: "new", in: cluster)
      try await cluster.wait { cluster.logCount(with: "node-1", "the store file is new") == 1 }
    }
  }

  @Test("a member that returns after a restore keeps its last writes in the rollback file")
  func rollback() async throws {
    try await withStores(copies: 3) { [self] cluster in
      for number in 0..<2 { try copy("node-\(number)", to: "backup-\(number)", endings: ["", "-wal"]) }
      try await cluster[2].store("orders").set("7", Array("apple".utf8))
      for number in 0..<3 { await cluster.crash(number) }
      for number in 0..<2 { try await restart(number, from: "backup-\(number)", in: cluster) }
      try await cluster.run(for: .seconds(60))
      let member = try await cluster.restart(2)
      try await cluster.settle()
      try await cluster.wait { cluster.logCount(with: "node-2", "rolled back writes") == 1 }
      try await cluster.run(for: .seconds(1))
      let file = try member.configuration.runtime.disk.read("shoal.state.rollback.jsonl", limit: .max)
      #expect(String(decoding: file ?? [], as: UTF8.self).hasPrefix(#"{"key":"7","store":"orders","value":"apple","#))
      #expect(await RecoveryReport(member).text.contains("shoal.state.rollback.jsonl"))
    }
  }
}

extension TestCluster {
  fileprivate func logCount(with words: String...) -> Int {
    timeline.count { line in words.allSatisfy { line.contains($0) } }
  }
}
