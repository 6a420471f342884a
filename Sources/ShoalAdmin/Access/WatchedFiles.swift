#if Tools
import Foundation
import Logging
import Shoal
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
    let changed: Date?
    let size: Int?
    let number: Int?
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
    guard let found = try? FileManager.default.attributesOfItem(atPath: FilePath.target(of: path)) else { return nil }
    return Stamp(
      changed: found[.modificationDate] as? Date, size: found[.size] as? Int, number: found[.systemFileNumber] as? Int)
  }
}
#endif
