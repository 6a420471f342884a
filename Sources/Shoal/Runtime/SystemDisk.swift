import Foundation
import NIOCore
import NIOPosix
import ShoalInput

/// The machine's files, written so that they stay intact in a crash.
///
/// A new version is written to a second file, forced to disk, and then renamed. So after a crash, the file has either
/// the old or the new content.
package struct SystemDisk: StateFileSystem {
  package init() {}

  package func target(of path: String) -> String { FilePath.target(of: path) }

  package func files(beginningWith prefix: String) -> [String] {
    let folder = prefix.lastIndex(of: "/").map { String(prefix[...$0]) } ?? ""
    let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.isEmpty ? "." : folder)) ?? []
    return names.map { folder + $0 }.filter { $0.hasPrefix(prefix) }
  }

  package func makeFolder(_ path: String) throws(DiskFailure) {
    for end in path.indices.dropFirst().filter({ path[$0] == "/" }) + [path.endIndex] {
      let folder = String(path[..<end])
      guard !FileManager.default.fileExists(atPath: folder) else { continue }
      guard unsafe mkdir(folder, 0o700) == 0 || errno == EEXIST else { throw DiskFailure("cannot be created") }
      try FileWriter.forceFolder(of: folder)
    }
  }

  package func lock(_ path: String) throws(DiskFailure) -> (@Sendable () -> Void)? {
    let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw DiskFailure("cannot be locked, since \(path) cannot be opened") }
    if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return { close(descriptor) } }
    let failure = DiskFailure("cannot be locked")
    close(descriptor)
    guard failure.code == EWOULDBLOCK else { throw failure }
    return nil
  }

  package func makeThread() -> any DiskThread { SystemThread() }

  package func read(_ path: String, limit: Int) throws(DiskFailure) -> [UInt8]? {
    let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      if errno == ENOENT { return nil }
      throw DiskFailure("cannot be read")
    }
    defer { close(descriptor) }
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 65_536)
    while true {
      let count = unsafe systemRead(descriptor, &chunk, chunk.count)
      if count < 0, errno == EINTR { continue }
      guard count >= 0 else { throw DiskFailure("cannot be read") }
      guard count > 0, bytes.count <= limit else { return bytes }
      bytes += chunk[..<count]
    }
  }

  package func replace(_ path: String, with bytes: [UInt8]) throws(DiskFailure) {
    try FileWriter.write(bytes, to: path + ".new", isNew: false)
    try FileWriter.move(path + ".new", to: path)
  }

  package func put(_ parts: [(offset: Int, bytes: [UInt8])], into path: String) throws(DiskFailure) {
    try FileWriter.put(parts, into: path)
  }

  package func move(_ path: String, to other: String) throws(DiskFailure) { try FileWriter.move(path, to: other) }
}

private struct SystemThread: DiskThread {
  private let pool = NIOThreadPool(numberOfThreads: 1)

  init() { pool.start() }

  func run(on eventLoop: any EventLoop, _ write: @escaping @Sendable () throws -> Void) -> EventLoopFuture<Void> {
    pool.runIfActive(eventLoop: eventLoop, write)
  }

  func stop(then stopped: @escaping @Sendable () -> Void) { pool.shutdownGracefully { _ in stopped() } }
}

/// Calls the `read` function of the operating system. Within `SystemDisk`, its plain name means another function.
private func systemRead(_ descriptor: Int32, _ bytes: UnsafeMutableRawPointer?, _ count: Int) -> Int {
  unsafe read(descriptor, bytes, count)
}
