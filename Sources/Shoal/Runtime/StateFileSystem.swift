import Foundation
package import NIOCore
import ShoalInput

/// The files in which a member keeps its state over restarts.
package protocol StateFileSystem: Sendable {
  /// Follows all symbolic links of a path. The file need not exist.
  func target(of path: String) -> String
  /// Returns the paths of all files that begin with a prefix, and lie in the folder that the prefix names.
  func files(beginningWith prefix: String) -> [String]
  /// Reads a file; returns nil when it does not exist. A result that is longer than `limit` may be cut off.
  func read(_ path: String, limit: Int) throws(DiskFailure) -> [UInt8]?
  /// Replaces the content of a file. Returns when the new content is safe from a crash.
  func replace(_ path: String, with bytes: [UInt8]) throws(DiskFailure)
  /// Writes parts of an existing file. Returns when they are safe from a crash.
  func put(_ parts: [(offset: Int, bytes: [UInt8])], into path: String) throws(DiskFailure)
  /// Gives a file another path, and replaces a file that has this path.
  func move(_ path: String, to other: String) throws(DiskFailure)
  /// Keeps other processes from locking a path, until the returned function is called. Nil when another process has the
  /// lock.
  func lock(_ path: String) throws(DiskFailure) -> (@Sendable () -> Void)?
  /// Returns a thread for writes, which may wait for the disk.
  func makeThread() -> any DiskThread
  /// Creates a folder and its parents, unless they exist. Only this user can open a new folder.
  func makeFolder(_ path: String) throws(DiskFailure)
}

extension StateFileSystem {
  /// A disk in memory has no folders.
  package func makeFolder(_ path: String) throws(DiskFailure) {}
}

/// Runs writes to a disk off the event loop, one at a time.
package protocol DiskThread: Sendable {
  func run(on eventLoop: any EventLoop, _ write: @escaping @Sendable () throws -> Void) -> EventLoopFuture<Void>
  func stop(then stopped: @escaping @Sendable () -> Void)
}

extension MeshError {
  init(_ failure: DiskFailure, of path: String) {
    let reason = FileFailure.reason(for: NSError(domain: NSPOSIXErrorDomain, code: Int(failure.code)))
    self.init(.diskFailed, "\(path) \(failure.what): \(reason)")
  }
}
