#if Tools
import Foundation
import Logging
import Shoal
import ShoalInput
import Synchronization

/// A value read from files, and read again when they change, so that secrets and certificates are renewed without a
/// restart.
///
/// If changed files are wrong, the error is logged once and the old value stays in use.
final class WatchedFiles<Value: Sendable>: Sendable {
  private struct State {
    var value: Value
    var stamps: [Stamp?]
  }

  /// The properties that show whether a file has changed.
  private struct Stamp: Equatable {
    let seconds, nanoseconds: Int
    let size: Int64
    let number: UInt64
  }

  private let paths: [String]
  private let logger: Logger
  private let make: @Sendable () throws(AdminError) -> Value
  private let state: Mutex<State>

  /// Reads the files for the first time.
  ///
  /// - Parameter make: creates the value from the files, again after each change.
  init(_ paths: [String], logger: Logger, make: @escaping @Sendable () throws(AdminError) -> Value) throws(AdminError) {
    self.paths = paths
    self.logger = logger
    self.make = make
    let stamps = paths.map(Self.stamp)
    state = Mutex(State(value: try make(), stamps: stamps))
  }

  /// The present value. Each access checks whether the files have changed.
  var current: Value {
    let stamps = paths.map(Self.stamp)
    return state.withLock { state in
      guard stamps != state.stamps else { return state.value }
      state.stamps = stamps
      do {
        state.value = try make()
        logger.notice("reloaded changed files", metadata: ["files": "\(paths)"])
      } catch {
        logger.error("could not reload a changed file; the HTTP API keeps the previous contents: \(error)")
      }
      return state.value
    }
  }

  private static func stamp(_ path: String) -> Stamp? {
    // Each request looks at the token file. `FileManager` would also look up the names of its owner and group.
    var found = stat()
    guard unsafe stat(FilePath.expanded(path), &found) == 0 else { return nil }
    #if canImport(Darwin)
    let changed = found.st_mtimespec
    #else
    let changed = found.st_mtim
    #endif
    return Stamp(
      seconds: changed.tv_sec, nanoseconds: changed.tv_nsec, size: Int64(found.st_size), number: UInt64(found.st_ino))
  }
}
#endif
