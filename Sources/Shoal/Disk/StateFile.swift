import ShoalCore
import ShoalInput
import Synchronization

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// The JSON file that keeps a member's votes, epochs and past coordinators over restarts. Only one process at a time
/// can use it.
package final class StateFile: Sendable {
  /// The votes, epochs and past coordinators that the file had when it was opened; empty when there was no file.
  let memory: DurableVoteState
  let path: String
  private let cluster: String
  private let name: String
  private let disk: any StateFileSystem
  /// Releases the file lock that keeps other processes out; nil after `release()`.
  private let unlock: Mutex<(@Sendable () -> Void)?>
  private let hasSpareUID = Atomic(false)

  /// - Parameter isDisposable: whether the file may be a copy, such as from a machine image. That of another name then
  ///   counts as missing. So does a file that a power loss has left without content.
  /// - Throws: `MeshError` with code `.invalidConfiguration` when the file cannot be read or written, belongs to
  ///   another member, or is in use; `.diskFailed` when the disk is full or damaged.
  init(path: String, cluster: String, name: String, isDisposable: Bool, on disk: any StateFileSystem) throws(MeshError)
  {
    // Symbolic links are resolved only here, so that the files of components are created beside the real state file.
    let path = disk.target(of: path)
    (self.path, self.cluster, self.name, self.disk) = (path, cluster, name, disk)
    let unlock = try Self.lock(path, on: disk, remedy: "give each node a file of its own")
    self.unlock = Mutex(unlock)
    do throws(MeshError) {
      var memory = DurableVoteState()
      memory.isBlank = true
      let stored = try Self.load(path, from: disk, mayBeEmpty: isDisposable)
      if let (file, content) = stored, !isDisposable || (file.cluster, file.name) == (cluster, name) {
        guard isDisposable || (try? disk.read(path + Self.copyMark, limit: 0)) == nil else {
          throw Self.copyError(path, name: name)
        }
        try Self.requireOwner(of: file, at: path, cluster: cluster, name: name)
        memory = content
      }
      // The mark of a deleted file must not apply to its successor.
      if stored == nil, (try? disk.read(path + Self.copyMark, limit: 0)) != nil {
        try? disk.move(path + Self.copyMark, to: path + Self.copyMark + ".old")
      }
      if isDisposable { memory.origin = nil }
      if memory.cluster == nil { memory.cluster = Self.spareUID(beside: path, for: memory, on: disk) }
      self.memory = memory
      try Self.write(StoredCoordination(memory, cluster: cluster, name: name), to: path, on: disk)
    } catch {
      unlock()
      throw error
    }
  }

  /// Releases the lock, so that another process can use the file. Call it after the last save.
  func release() { unlock.withLock { $0.take() }?() }

  deinit { release() }

  /// Writes the state of coordination to the file. Returns when it is safe from a crash.
  func save(_ memory: DurableVoteState) throws(MeshError) {
    try Self.write(StoredCoordination(memory, cluster: cluster, name: name), to: path, on: disk)
    guard let uid = memory.cluster, let oldest = memory.history.first, !hasSpareUID.load(ordering: .relaxed) else {
      return
    }
    do { try disk.replace(path + Self.uidEnding, with: Array("\(uid) \(oldest.reign.coordinator)\n".utf8)) } catch {
      throw Self.failure(path, error)
    }
    hasSpareUID.store(true, ordering: .relaxed)
  }

  /// The ending of the file with a second copy of the cluster's UID, which survives a rollback to release 0.4.
  static let uidEnding = "+uid"

  /// Reads the second copy of the UID, unless the state file was replaced since then. That shows in its oldest term.
  private static func spareUID(beside path: String, for memory: DurableVoteState, on disk: any StateFileSystem)
    -> ClusterUID?
  {
    let words = String(decoding: (try? disk.read(path + uidEnding, limit: 128)) ?? [], as: UTF8.self)
      .split(whereSeparator: \.isWhitespace).map(String.init)
    guard words.count == 2, memory.hasQuorum, memory.seats != nil,
      memory.history.first?.reign.coordinator.description == words[1]
        || memory.history.count >= RecentCoordinatorHistory.limit
    else { return nil }
    return ClusterUID(words[0])
  }

  /// The ending of the file that marks a state file as a copy.
  static let copyMark = "+copy"

  /// Marks a state file as the copy of a running member's, so that it never takes that member's place.
  static func markAsCopy(_ path: String, on disk: any StateFileSystem) {
    try? disk.replace(disk.target(of: path) + copyMark, with: Array("The state file is a copy.\n".utf8))
  }

  private static func copyError(_ path: String, name: String) -> MeshError {
    MeshError(
      .nameTaken,
      "the state file \(path) is a copy: the original \"\(name)\" was running when this node last tried to join; run \"shoal detach\" "
        + "to start anew, or remove \(path)\(copyMark) if the original is gone for good")
  }

  /// - Parameter remedy: what to do if another process has the lock.
  static func lock(_ path: String, on disk: any StateFileSystem, remedy: String) throws(MeshError)
    -> @Sendable () -> Void
  {
    let unlock: (@Sendable () -> Void)?
    do { unlock = try disk.lock(path + ".lock") } catch { throw failure(path, error) }
    guard let unlock else {
      throw MeshError(
        .invalidConfiguration, "the state file \(path) is in use by another process; \(remedy)",
        mayPass: true)
    }
    return unlock
  }

  /// Reads a state file; nil when there is none.
  private static func load(_ path: String, from disk: any StateFileSystem, mayBeEmpty: Bool) throws(MeshError) -> (
    file: StoredCoordination, memory: DurableVoteState
  )? {
    let content: [UInt8]?
    do { content = try disk.read(path, limit: StoredCoordination.byteLimit) } catch { throw failure(path, error) }
    guard let bytes = content else { return nil }
    if mayBeEmpty, bytes.allSatisfy({ $0 == 0 }) { return nil }
    guard let stored = try? JSONDecoder().decode(StoredCoordination.self, from: Data(bytes)), let memory = stored.memory
    else {
      throw MeshError(
        .invalidConfiguration,
        "the state file \(path) is corrupt, or from another version; restore it, or remove it if this node may "
          + "forget its votes")
    }
    return (stored, memory)
  }

  private static func requireOwner(of stored: StoredCoordination, at path: String, cluster: String, name: String)
    throws(MeshError)
  {
    guard stored.cluster == cluster, stored.name == name else {
      throw MeshError(
        .invalidConfiguration,
        "the state file \(path) belongs to \"\(stored.name)\" of the cluster \"\(stored.cluster)\", not to \"\(name)\" of \"\(cluster)\"; "
          + "give each node a file of its own, or keep the name \"\(stored.name)\"")
    }
  }

  private static func write(_ stored: StoredCoordination, to path: String, on disk: any StateFileSystem)
    throws(MeshError)
  {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
    guard let data = try? encoder.encode(stored) else {
      throw failure(path, DiskFailure(what: "cannot be encoded", code: EINVAL))
    }
    do { try disk.replace(path, with: Array(data)) } catch { throw failure(path, error) }
  }

  private static func failure(_ path: String, _ failure: DiskFailure) -> MeshError {
    let isDisk = [ENOSPC, EDQUOT, EIO, EROFS].contains(failure.code)
    let reason = unsafe String(cString: strerror(failure.code))
    let remedy =
      isDisk
      ? "free some space, or repair the disk"
      : FileFailure.ownerRemedy(path) ?? "choose a path in an existing, writable folder"
    return MeshError(
      isDisk ? .diskFailed : .invalidConfiguration, "the state file \(path) \(failure.what) (\(reason)); \(remedy)",
      mayPass: true)
  }

  /// Returns the name of the member that a state file belongs to; nil when there is no such file, or it cannot be read.
  package static func name(in path: String, cluster: String) -> String? {
    guard let bytes = try? SystemDisk().read(FilePath.target(of: path), limit: StoredCoordination.byteLimit),
      let stored = try? JSONDecoder().decode(StoredCoordination.self, from: Data(bytes)), stored.cluster == cluster
    else { return nil }
    return stored.name
  }
}
