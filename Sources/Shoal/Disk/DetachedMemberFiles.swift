package import Foundation
import ShoalInput

/// The files of a member that was taken out of its cluster. They are in folders named `FILE+detached-TIME`.
package struct DetachedMemberFiles {
  private static let mark = "+detached-"

  /// The UID of the former cluster, if it had one.
  package let cluster: String?
  package private(set) var folders: [String] = []

  /// Moves the files of a stopped member aside, and deletes none. Bans stay, because they belong to the CA. The state
  /// file goes last, so a call that was interrupted can be repeated.
  ///
  /// - Parameter storeFile: the file with the entries of stores, if the member has one.
  package init(stateFile: String, storeFile: String?, at time: Date) throws(MeshError) {
    let (disk, path, store) = (SystemDisk(), FilePath.target(of: stateFile), storeFile.map(FilePath.target))
    // A deleted state file may have left other files behind.
    let hasLeftovers = !FileManager.default.fileExists(atPath: path) && !Self.files(beside: path).isEmpty
    guard let bytes = (try? disk.read(path, limit: StoredCoordination.byteLimit)) ?? (hasLeftovers ? [] : nil) else {
      let isDetached = !FileManager.default.fileExists(atPath: path) && Self.time(of: path) != nil
      throw MeshError(
        .invalidConfiguration,
        isDetached
          ? "the agent of \(path) is detached already; correct its seeds, and start it"
          : "there is no state file \(path) that this user can read; give the agent's --data-dir or --state")
    }
    cluster = (try? JSONDecoder().decode(StoredCoordination.self, from: Data(bytes)))?.clusterUID
    let unlock = try StateFile.lock(path, on: disk, remedy: "stop that agent first")
    defer { unlock() }
    let suffix = "\(Self.mark)\(Int(time.timeIntervalSince1970))"
    if let store, let file = FileHandle(forUpdatingAtPath: store) {
      // SQLite holds a lock on a part of the file while it is open.
      guard lockf(file.fileDescriptor, F_TEST, 0) == 0 else {
        throw MeshError(
          .invalidConfiguration, "the store file \(store) is in use by another process; stop that agent first",
          mayPass: true)
      }
    }
    if let store, FileManager.default.fileExists(atPath: store) {
      let staleLogs = disk.files(beginningWith: store + "-wal.stale")
      try move(staleLogs + [store + "-wal", store + "-shm", store], to: store + suffix)
    }
    try move(Self.files(beside: path) + [path], to: path + suffix)
  }

  /// The files that belong to a state file.
  private static func files(beside path: String) -> [String] {
    let disk = SystemDisk()
    let endings = [
      ".shoal.", ".set-aside-", ".rollback.", "+log.", "+plugin.", "+keys", StateFile.copyMark, StateFile.uidEnding,
      DrainNote.fileEnding, PersistentTags.fileEnding,
    ]
    let logged = disk.files(beginningWith: path + "+log.").map { path + $0.dropFirst(path.count + "+log".count) }
    return endings.flatMap { disk.files(beginningWith: path + $0) } + logged
  }

  /// When the member with this state file was last detached; nil if it never was.
  package static func time(of stateFile: String) -> Date? {
    let prefix = FilePath.target(of: stateFile) + mark
    return SystemDisk().files(beginningWith: prefix).compactMap { Double($0.dropFirst(prefix.count)) }.max()
      .map { Date(timeIntervalSince1970: $0 + 1) }
  }

  private mutating func move(_ files: [String], to folder: String) throws(MeshError) {
    guard unsafe mkdir(folder, 0o700) == 0 else { throw MeshError(DiskFailure("cannot be created"), of: folder) }
    folders.append(folder)
    for file in files where FileManager.default.fileExists(atPath: file) {
      do throws(DiskFailure) {
        try FileWriter.move(file, to: "\(folder)/\(file.split(separator: "/").last ?? "")")
        try FileWriter.forceFolder(of: file)
      } catch { throw MeshError(error, of: file) }
    }
  }
}
