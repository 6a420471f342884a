import Foundation
import Synchronization

/// Keeps track of whether a command's exit status is awaited, so that the collection of orphans does not take it.
package enum ChildProcesses {
  /// The number of commands that run.
  private static let awaited = Mutex(0)

  /// Call this before a command starts, and `endWait` once its exit status is known.
  package static func beginWait() { awaited.withLock { $0 += 1 } }

  package static func endWait() { awaited.withLock { $0 -= 1 } }

  /// Collects the status of programs that commands have left behind, so that they do not stay as zombies. Does nothing
  /// while a command runs. The library must not call this, because its host may have children of its own.
  package static func reapOrphans() {
    awaited.withLock { awaited in while awaited == 0, waitpid(-1, nil, WNOHANG) > 0 {} }
  }
}
