#if Tools
import ArgumentParser
import Logging
import Shoal
import ShoalAdmin
import ShoalOptions

/// Changes the settings of a running agent that need no restart: tags, metadata and the level of its log.
actor AgentReload: AgentControl {
  private let mesh: Mesh
  private let log: AgentLog
  /// The settings that the process was started with.
  private let settings: AgentSettings
  /// The arguments after `shoal agent`, as typed.
  private let typed: [String]
  /// Nil without a state file.
  private var tags: PersistentTags?
  /// Ends with the latest change.
  private var latest: Task<Void, Never>?

  init(mesh: Mesh, log: AgentLog, settings: AgentSettings, typed: [String], tags: PersistentTags?) {
    self.tags = tags
    self.mesh = mesh
    self.log = log
    self.settings = settings
    self.typed = typed
  }

  /// Options whose changes a running agent applies when it reads its settings again. Others wait for a restart.
  private static let live = ["tag", "metadata-file", "log-level"]

  /// Reads the settings again, and applies those that can change while the agent runs.
  ///
  /// - Throws: an error that says what is wrong with the new settings; nothing has changed then.
  func reload() async throws -> ReloadReport { try await inTurn { try await self.applySettings() } }

  func setTags(_ changes: [String: String], persists: Bool) async throws -> [String: String] {
    try await inTurn { try await self.apply(changes, persists: persists) }
  }

  /// Runs a change after the earlier ones, so that the tags and their file agree.
  private func inTurn<Value: Sendable>(_ change: @escaping @Sendable () async throws -> Value) async throws -> Value {
    let task = Task { [latest] in
      await latest?.value
      return try await change()
    }
    latest = Task { _ = await task.result }
    return try await task.value
  }

  private func apply(_ changes: [String: String], persists: Bool) async throws -> [String: String] {
    guard tags != nil || !persists else {
      throw CommandFailure("\(mesh.myself.name) has no state file, so its tags cannot persist; give it --data-dir")
    }
    let before = mesh.myself.tags
    let after = try await mesh.updateTags { $0 = PersistentTags.applying(changes, to: $0) }
    do { try tags?.note(changes, persists: persists) } catch {
      try await mesh.setTags(before)
      throw error
    }
    return after
  }

  private func applySettings() async throws -> ReloadReport {
    let new = try orNoteFailure { try AgentSettings(typed) }
    if let file = new.file, settings.has(from: file), !new.has(from: file) {
      throw CommandFailure("\(file) has no settings any more: it is empty, or is a pipe, which can be read once.")
    }
    let command = try orNoteFailure { try AgentCommand.parse(new.words) }
    let metadata = try orNoteFailure { try command.member.metadataFile.map { try MetadataFile.read($0) } ?? [] }
    mesh.noteSettingsFailure(nil)
    var applied: [String] = []
    let wanted = PersistentTags.applying(tags?.changes ?? [:], to: command.member.tagValues)
    if mesh.myself.tags != wanted {
      try await mesh.setTags(wanted)
      applied.append("tag")
    }
    if await mesh.metadata(of: mesh.myself.id) ?? [] != metadata {
      try await mesh.setMetadata(metadata)
      applied.append("metadata-file")
    }
    if log.level != command.logLevel.level {
      log.level = command.logLevel.level
      applied.append("log-level")
    }
    let waiting = new.changes(from: settings).filter { !Self.live.contains($0) }
    return ReloadReport(name: mesh.myself.name, applied: applied, waiting: waiting)
  }

  /// Takes a step that the agent's next start takes too, and tells health and `shoal safe` of its failure.
  private func orNoteFailure<Value>(_ step: () throws -> Value) throws -> Value {
    do { return try step() } catch {
      let message = (error as? MeshError)?.message ?? AgentCommand.message(for: error)
      mesh.noteSettingsFailure(message.hasSuffix(".") ? String(message.dropLast()) : message)
      throw error
    }
  }
}
#endif
