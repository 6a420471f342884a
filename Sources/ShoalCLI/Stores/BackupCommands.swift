#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions
import Synchronization

struct BackupCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup",
    abstract: "Write all stores of a running cluster into one file.",
    discussion: """
      Writes go on meanwhile. The file has every write that was acknowledged before the command began. It gets its \
      name, and replaces an older backup, only when it is complete. It is not encrypted. Needs the agent's access token. \
      Raft groups and CRDTs are not in stores, so the programs that have them must back them up.

        shoal backup monday.backup
        shoal backup - | gzip > monday.backup.gz
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: "The file to write, or - for standard output.")
  var file: String

  func run() async throws {
    guard file != "-" || isatty(STDOUT_FILENO) == 0 else {
      throw CommandFailure("Standard output is a terminal; name a file, or use a pipe.", status: .wrongUse)
    }
    let (summary, isStream) = try await reportingBackupErrors {
      let writer = file == "-" ? BackupWriter(stream: .standardOutput) : try Self.writer(to: file)
      try await agent.ask("for a backup", timeout: .seconds(90)) { client in
        try await client.backup { show(try writer.write($0), "Backing up") }
      }
      var lost: [Int] = []
      do {
        lost = try await agent.ask("about lost entries", timeout: .seconds(30)) { try await $0.recover(nil).restarted }
      } catch {
        if writer.replacesBackup { throw error }
      }
      let isStream = writer.draft == nil
      let summary = try writer.finish(isAfterLoss: !lost.isEmpty)
      if !lost.isEmpty {
        StandardError.say("The cluster may have lost entries; keep your older backups, and see \"shoal recover\".")
      }
      return (summary, isStream)
    }
    let line = "Backed up \(summary.entries) entries, \(summary.bytes) bytes."
    if isStream { StandardError.say(line) } else { try StandardOutput.say(line) }
  }

  /// The path of the incomplete file. It is locked while the file is created, so that a signal waits for the path.
  private static let draft = Mutex<String?>(nil)

  /// Returns a writer whose incomplete file is removed when a signal ends this process.
  private static func writer(to path: String) throws -> BackupWriter {
    // Opening a pipe waits for a reader, and a signal must end that wait.
    if BackupWriter.isPipe(path) { return try BackupWriter(path: path) }
    CaughtSignals.handle([SIGINT, SIGTERM, SIGHUP].filter { !CaughtSignals.isIgnored($0) }) { number in
      draft.withLock { draft in
        if let draft { try? FileManager.default.removeItem(atPath: draft) }
        CaughtSignals.raiseUncaught(number)
      }
    }
    return try draft.withLock { draft in
      let writer = try BackupWriter(path: path)
      draft = writer.draft
      return writer
    }
  }
}

struct RestoreCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Load a backup into a cluster with empty stores.",
    discussion: """
      The cluster may have any size. A damaged file, or a store with entries, is refused before anything changes. \
      Entries keep their expiry times, and fencing tokens never go back. If the command is interrupted, run it again. \
      Start the cluster's clients only afterwards. Needs an admin token.

        shoal restore monday.backup
        zcat monday.backup.gz | shoal restore --check -
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: "The file that shoal backup has written, or - for standard input.")
  var file: String

  @Flag(help: "Only check the file, and show what it contains. Needs no agent.")
  var check = false

  func run() async throws {
    try StandardOutput.say(
      await reportingBackupErrors {
        let reader = try BackupReader(path: file, isOnlyChecked: check)
        let summary = reader.summary
        let time = Date(timeIntervalSince1970: summary.time / .seconds(1)).formatted(.iso8601)
        let origin = "of the cluster \(summary.cluster) from \(time)"
        if check { return "\(file == "-" ? "The backup" : file) is complete: \(summary.entries) entries \(origin)." }
        let count = try await agent.ask("to restore", timeout: .seconds(120)) { try await load(reader, at: $0) }
        let expired = summary.entries - count
        return "Restored \(count) entries \(origin)\(expired > 0 ? "; \(expired) more had expired" : "")."
      })
  }

  /// Returns the number of restored entries.
  private func load(_ reader: BackupReader, at client: AdminClient) async throws -> Int {
    let (mark, next) = (reader.summary.mark, try reader.blocks())
    try await client.beginRestore(of: mark)
    var count = 0
    do {
      while let (blocks, progress) = try next() {
        for block in blocks { count += try await client.restore(block, of: mark) }
        show(progress, "Restoring")
      }
      try await client.endRestore(of: mark)
    } catch {
      let reason = (error as? AdminError)?.code == .notAnAgent ? "The agent has ended the connection." : "\(error)"
      throw CommandFailure(
        "\(reason)\nThe restore is unfinished, after \(count) entries. Run this command again to complete it.")
    }
    return count
  }
}

private func show(_ progress: BackupProgress, _ activity: String) {
  StandardError.progress("\(activity): \(Int(progress.fraction * 100)) %, \(progress.entries) entries")
}

/// Turns a `BackupError` into a sentence, and removes the line of progress at the end.
private func reportingBackupErrors<Result>(_ body: () async throws -> Result) async throws -> Result {
  defer { StandardError.clear() }
  do { return try await body() } catch let error as BackupError { throw CommandFailure("\(error).") }
}
#endif
