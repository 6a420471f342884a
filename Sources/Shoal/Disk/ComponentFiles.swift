import Foundation
import NIOCore
import ShoalCore
import ShoalStore

/// Keeps the data of a member's components, the state machines beside membership, over restarts. The state of each
/// component is in a file beside the member's state file, and records are in an `EntryStorage`. Used on the event loop.
final class ComponentFiles: @unchecked Sendable {
  private unowned let owner: any StateOwner
  private let stateFile: String
  private let storage: (any EntryStorage)?
  private let setAside: SetAsideFiles?
  private var writers: [String: StateWriter<ComponentState>] = [:]

  /// The largest file of a component that is read, in bytes. A longer file counts as damaged.
  private static let byteLimit = 1 << 26

  init(_ stateFile: String, storage: (any EntryStorage)?, setAside: SetAsideFiles?, owner: any StateOwner) {
    self.setAside = setAside
    self.stateFile = stateFile
    self.storage = storage
    self.owner = owner
  }

  /// Loads the data of components from disk, by component name.
  ///
  /// - Throws: `MeshError`: `.invalidConfiguration` when a file cannot be read, `.diskFailed` when the storage cannot.
  static func load(
    _ names: [String], beside stateFile: String, storage: (any EntryStorage)?
  ) throws(MeshError) -> [String: ComponentMemory] {
    var records: [[UInt8]: [UInt8]] = [:]
    do { records = try storage?.load() ?? [:] } catch {
      throw MeshError(.diskFailed, "the entries of stores cannot be read from disk: \(error)")
    }
    do throws(UnreadableDisk) { try PlacementComponent.check(records: records.keys) } catch {
      throw MeshError(
        .invalidConfiguration,
        "a later version of Shoal has written the entries of stores; start that version, or give this one a file of its own"
      )
    }
    var states: [String: ComponentMemory] = [:]
    for name in names {
      let path = path(of: name, beside: stateFile)
      let state: [UInt8]?
      do { state = try DurableFile.read(path, limit: byteLimit) } catch {
        throw MeshError(
          .invalidConfiguration, "\(path) \(error.what); let the user of this process read it, or remove it")
      }
      let isPlacement = name == PlacementComponent.name
      if isPlacement, let state { try check(state, in: path) }
      states[name] = ComponentMemory(state: state, records: isPlacement ? records : [:])
    }
    return states
  }

  /// Throws when the stored map of which member has which keys cannot be read. Without it, other members would treat
  /// this member's entries as worthless.
  private static func check(_ state: [UInt8], in path: String) throws(MeshError) {
    do throws(UnreadableDisk) { _ = try CharterRecord(state) } catch {
      let reason =
        switch error {
        case .laterVersion: "was written by a later version of Shoal; start that version"
        case .damaged: "is damaged; put the right one in its place"
        }
      throw MeshError(
        .invalidConfiguration, "\(path) \(reason), or remove it: this node then gets the places of keys from the others"
      )
    }
  }

  func write(_ state: ComponentState) {
    let writer = writers[state.name] ?? makeWriter(state.name)
    writers[state.name] = writer
    writer.write(state, version: state.version)
  }

  /// Stops writing the components' data to disk. The futures complete when the writes in progress have ended.
  func stop() -> [EventLoopFuture<Void>] { writers.values.map { $0.stop() } }

  private func makeWriter(_ name: String) -> StateWriter<ComponentState> {
    let path = Self.path(of: name, beside: stateFile)
    return StateWriter(
      owner: owner, consequence: "the component \(name) says nothing to other members until its state can be kept"
    ) { [storage, setAside] change in
      if let state = change.state { try DurableFile.replace(path, with: state) }
      var (records, entries) = ([StoredRecord](), [SetAsideEntry]())
      for record in change.records {
        if let entry = SetAsideEntry(recordKey: record.key, value: record.value) {
          entries.append(entry)
        } else {
          records.append(StoredRecord(key: record.key, value: record.value))
        }
      }
      // Entries are set aside before the records that delete them are written.
      if !entries.isEmpty { try setAside?.write(entries) }
      if !records.isEmpty { try storage?.write(records) }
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
