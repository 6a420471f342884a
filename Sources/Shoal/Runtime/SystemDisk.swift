import Foundation
import NIOCore
import NIOPosix

/// The machine's files, written so that they stay intact in a crash.
///
/// A new version is written to a second file, forced to disk, and then renamed. So after a crash, the file has either
/// the old or the new content.
package struct SystemDisk: Disk {
  package init() {}

  package func target(of path: String) -> String { FilePath.target(of: path) }

  package func files(beginningWith prefix: String) -> [String] {
    let folder = prefix.lastIndex(of: "/").map { String(prefix[...$0]) } ?? ""
    let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.isEmpty ? "." : folder)) ?? []
    return names.map { folder + $0 }.filter { $0.hasPrefix(prefix) }
  }

  package func lock(_ path: String) throws(DiskFailure) -> (@Sendable () -> Void)? {
    let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw Self.failure("cannot be locked, since \(path) cannot be opened") }
    if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return { close(descriptor) } }
    let failure = Self.failure("cannot be locked")
    close(descriptor)
    guard failure.code == EWOULDBLOCK else { throw failure }
    return nil
  }

  package func makeThread() -> any DiskThread { SystemThread() }

  package func read(_ path: String, limit: Int) throws(DiskFailure) -> [UInt8]? {
    let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      if errno == ENOENT { return nil }
      throw Self.failure("cannot be read")
    }
    defer { close(descriptor) }
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 65_536)
    while true {
      let count = unsafe systemRead(descriptor, &chunk, chunk.count)
      if count < 0, errno == EINTR { continue }
      guard count >= 0 else { throw Self.failure("cannot be read") }
      guard count > 0, bytes.count <= limit else { return bytes }
      bytes += chunk[..<count]
    }
  }

  package func replace(_ path: String, with bytes: [UInt8]) throws(DiskFailure) {
    let draft = path + ".new"
    let descriptor = unsafe open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw Self.failure("cannot be written: \(draft) cannot be created") }
    let isWritten = Self.writeAll(bytes, to: descriptor) && fsync(descriptor) == 0
    close(descriptor)
    guard isWritten else { throw Self.failure("cannot be written") }
    try move(draft, to: path)
  }

  package func put(_ parts: [(offset: Int, bytes: [UInt8])], into path: String) throws(DiskFailure) {
    let descriptor = unsafe open(path, O_WRONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw Self.failure("cannot be opened") }
    defer { close(descriptor) }
    let isWritten = parts.allSatisfy {
      lseek(descriptor, off_t($0), SEEK_SET) >= 0 && Self.writeAll($1, to: descriptor)
    }
    guard isWritten, fsync(descriptor) == 0 else { throw Self.failure("cannot be written") }
  }

  package func move(_ path: String, to other: String) throws(DiskFailure) {
    guard unsafe rename(path, other) == 0 else { throw Self.failure("cannot be written") }
    // The folder is synced as well, so that the rename survives a crash.
    let folder = unsafe open(Self.parent(of: other), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { throw Self.failure("is in a folder that cannot be opened") }
    defer { close(folder) }
    guard fsync(folder) == 0 else { throw Self.failure("is in a folder that cannot be forced to disk") }
  }

  private static func failure(_ what: String) -> DiskFailure { DiskFailure(what: what, code: errno) }

  private static func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = unsafe rest.withUnsafeBytes { unsafe write(descriptor, $0.baseAddress, $0.count) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return false }
      rest = rest.dropFirst(count)
    }
    return true
  }

  private static func parent(of path: String) -> String {
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }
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
