#if Tools
import Foundation
import Programs
import Shoal

/// Backs up five agents under writes with `shoal backup`, restores the file into three empty agents with `shoal
/// restore`, and checks every entry.
struct BackupScenario {
  let entryCount: Int
  let bytes: Int

  /// What is measured. The last figure counts the entries that are missing or wrong after the restore.
  static let columns: [(name: String, title: String, unit: String)] = [
    ("file_bytes", "file", "B"), ("backup_time", "backup", "s"), ("writes", "writes meanwhile", "1"),
    ("backup_memory", "memory: command", "B"), ("agent_growth", "memory: growth of the agent", "B"),
    ("restore_time", "restore", "s"), ("restore_memory", "memory: command", "B"), ("missing", "missing", "1"),
  ]
  private static let writerCount = 32

  /// Returns the figures in the order of `columns`.
  func play(in folder: URL) async throws -> [Double] {
    let file = folder.appendingPathComponent("backup").path
    let backup = try await withAgents(5, in: folder) { subject, folder in
      let store = subject.mesh.store("bench")
      try await withThrowingDiscardingTaskGroup { group in
        for first in 0..<Self.writerCount {
          group.addTask {
            for number in stride(from: first, to: entryCount, by: Self.writerCount) {
              try await write(number, to: store)
            }
          }
        }
      }
      let writing = Task {
        var count = 0
        while !Task.isCancelled, (try? await write(count % entryCount, to: store)) != nil { count += 1 }
        return count
      }
      let run = try await shoal(["backup", file], at: subject, in: folder)
      writing.cancel()
      return [run.time, Double(await writing.value), run.memory, run.agentGrowth]
    }
    let size = (try FileManager.default.attributesOfItem(atPath: file)[.size] as? Int) ?? 0
    return try await withAgents(3, in: folder) { subject, folder in
      let run = try await shoal(["restore", file], at: subject, in: folder)
      let found = try await subject.mesh.store("bench").entries()
      let missing = (0..<entryCount).count { found["key:\($0)"]?.value != value($0) }
      return [Double(size)] + backup + [run.time, run.memory, Double(missing)]
    }
  }

  private func value(_ number: Int) -> [UInt8] { Array(repeating: UInt8(truncatingIfNeeded: number), count: bytes) }

  private func write(_ number: Int, to store: ByteStore) async throws {
    try await store.set("key:\(number)", value(number))
  }

  private func withAgents<Result>(
    _ count: Int, in parent: URL, _ body: (ShoalSubject, URL) async throws -> Result
  ) async throws -> Result {
    let folder = parent.appendingPathComponent("of-\(count)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    let subject = try await ShoalSubject.start(in: folder, count: count)
    do {
      let result = try await body(subject, folder)
      await subject.stop()
      return result
    } catch {
      await subject.stop()
      throw error
    }
  }

  /// Runs a command at the first agent. Returns its time, its peak private memory, and the agent's peak growth.
  private func shoal(
    _ arguments: [String], at subject: ShoalSubject, in folder: URL
  ) async throws -> (time: Double, memory: Double, agentGrowth: Double) {
    let admin = "127.0.0.1:\(try AgentAPI(in: folder.appendingPathComponent("0")).port)"
    let (agent, start) = (subject.servers.programs[0], ContinuousClock.now)
    let before = agent.privateBytes ?? 0
    var peak = (command: 0, agent: before)
    let environment = ["SHOAL_ADMIN": admin, "XDG_STATE_HOME": folder.appendingPathComponent("0").path]
    let result = try await FinishedProgram.run([BuiltPrograms.shoal] + arguments, environment: environment) {
      command, _ in
      while let bytes = command.privateBytes {
        peak = (max(peak.command, bytes), max(peak.agent, agent.privateBytes ?? 0))
        try await Task.sleep(for: .milliseconds(10))
      }
    }
    guard result.status == 0 else { throw Exchange.Broken(description: result.errors) }
    return ((ContinuousClock.now - start) / .seconds(1), Double(peak.command), Double(peak.agent - before))
  }
}

extension StartedProgram {
  /// The resident memory that the program shares with no file; nil once it has ended.
  fileprivate var privateBytes: Int? {
    let status = try? String(contentsOfFile: "/proc/\(processID)/status", encoding: .utf8)
    return status?.firstMatch(of: /RssAnon:\s+(\d+)/).flatMap { Int($0.1) }.map { $0 << 10 }
  }
}
#endif
