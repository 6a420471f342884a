import Foundation
import NIOCore
import ShoalCore

/// Keeps the records of one component on disk, beside its state.
protocol ComponentRecordStorage: Sendable {
  /// The name of the component.
  var component: String { get }
  /// Completes the files after the last write; nil if they need nothing.
  var close: (@Sendable () -> Void)? { get }

  /// Checks the component's state, as it was read from a file, and gives the component its records.
  func load(into component: inout any Component, after state: [UInt8]?, from path: String) throws(MeshError)
  /// Returns when the records are safe from a crash.
  func write(_ records: [PersistedComponentRecord]) throws
}

/// Writes what a member keeps over restarts: its state file, and beside it the state and the log of each component, a
/// state machine beside membership. Used on the event loop.
final class MemberFiles: @unchecked Sendable {
  private unowned let owner: any StateWriterDelegate
  private let stateFile: String
  private let records: (any ComponentRecordStorage)?
  private let logs: [String: WriteAheadLogFile]
  private let memory: StateWriter<DurableVoteState>
  /// Writes the `DrainNote`; nil until a drain persists.
  private var drain: StateWriter<[UInt8]>?
  private var writers: [String: StateWriter<ComponentStateChange>] = [:]

  /// The largest file of a component that is read, in bytes. A longer file counts as damaged.
  private static let byteLimit = 1 << 26

  init(
    _ stateFile: StateFile, records: (any ComponentRecordStorage)?, logs: [String: WriteAheadLogFile],
    owner: any StateWriterDelegate
  ) {
    (self.stateFile, self.records, self.logs, self.owner) = (stateFile.path, records, logs, owner)
    memory = StateWriter(
      owner: owner, consequence: "cannot write the state file; voting and leadership are suspended",
      save: stateFile.save
    ) { [unowned owner] version in
      owner.memoryWritten(version)
    } release: {
      stateFile.release()
    }
  }

  /// Gives the component of `records` its records. Returns the states on disk by component name.
  ///
  /// - Throws: `MeshError` with code `.invalidConfiguration` when a file cannot be read, and the errors of `records`.
  static func load(
    _ components: inout [any Component], beside stateFile: String, records: (any ComponentRecordStorage)?,
    from disk: any StateFileSystem
  ) throws(MeshError) -> [String: PersistedComponentData] {
    var states: [String: PersistedComponentData] = [:]
    for index in components.indices {
      let name = type(of: components[index]).name
      let path = path(of: name, beside: stateFile)
      let state: [UInt8]?
      do { state = try disk.read(path, limit: byteLimit) } catch {
        throw MeshError(
          .invalidConfiguration, "\(path) \(error.what); let the user of this process read it, or remove it")
      }
      if records?.component == name { try records?.load(into: &components[index], after: state, from: path) }
      states[name] = PersistedComponentData(state: state)
    }
    return states
  }

  /// Whether a member may have had a partition map. An empty state file may replace a disk that had one, and a
  /// state file of release 0.6 does not tell.
  static func mayHaveHadMap(_ file: StateFile, on disk: any StateFileSystem) -> Bool {
    guard !file.memory.isBlank, !file.memory.mayHaveHadMap else { return true }
    let path = path(of: PartitionMapSummary.componentName, beside: file.path)
    do { return try disk.read(path, limit: 0) != nil } catch { return true }
  }

  /// Gives each component the records of its log. Returns the open logs by component name.
  static func restoreLogs(
    of components: inout [any Component], beside stateFile: String, from disk: any StateFileSystem
  ) throws(MeshError) -> [String: WriteAheadLogFile] {
    var logs: [String: WriteAheadLogFile] = [:]
    for index in components.indices {
      let name = type(of: components[index]).name
      let log = WriteAheadLogFile(path: path(of: name, beside: stateFile + "+log"), on: disk)
      let records = try log.load()
      do { try components[index].restore(log: records) } catch {
        throw MeshError(.invalidConfiguration, "the component \(name) cannot start: \(error) (its log is \(log.path))")
      }
      logs[name] = log
    }
    return logs
  }

  func write(_ content: DurableVoteState, version: UInt64) { memory.write(content, version: version) }

  func write(_ state: ComponentStateChange) {
    let writer = writers[state.name] ?? makeWriter(state.name)
    writers[state.name] = writer
    writer.write(state, version: state.version)
  }

  func write(_ note: DrainNote?, of name: String, version: UInt64) {
    if drain == nil {
      let (path, disk) = (stateFile + DrainNote.fileEnding, owner.reporter.runtime.disk)
      drain = StateWriter(
        owner: owner, consequence: "cannot write the drain file; a restart would undo the change",
        save: { try disk.replace(path, with: $0) }, written: { [unowned owner] in owner.drainWritten($0) })
    }
    drain?.write(note?.bytes(of: name) ?? [], version: version)
  }

  /// Stops writing. The futures complete when the writes in progress have ended.
  func stop() -> [EventLoopFuture<Void>] {
    // The files of a crash need to be completed even if this process has written nothing.
    if let records, records.close != nil, writers[records.component] == nil {
      writers[records.component] = makeWriter(records.component)
    }
    return [memory.stop(), drain?.stop()].compactMap(\.self) + writers.valuesInOrder.map { $0.stop() }
  }

  private func makeWriter(_ name: String) -> StateWriter<ComponentStateChange> {
    let path = Self.path(of: name, beside: stateFile)
    return StateWriter(
      owner: owner, consequence: "the component \(name) is suspended until its log can be written",
      close: records?.component == name ? records?.close : nil
    ) { [records, log = logs[name], disk = owner.reporter.runtime.disk] change in
      if let state = change.state { try disk.replace(path, with: state) }
      if !change.records.isEmpty { try records?.write(change.records) }
      if let added = change.log { try log?.write(added) }
    } combine: {
      $0.followed(by: $1)
    } written: { [unowned owner] version in
      owner.componentWritten(version, of: name)
    }
  }

  private static func path(of name: String, beside stateFile: String) -> String {
    let name = name.addingPercentEncoding(withAllowedCharacters: .alphanumerics.union(.init(charactersIn: "-_."))) ?? ""
    return "\(stateFile).\(name)"
  }
}
