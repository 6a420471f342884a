import NIOCore
import Shoal
import Synchronization

/// The files and store entries of one machine of a test cluster, as one process sees them.
final class MemoryDisk: StateFileSystem, DiskThread, EntryStorage {
  private struct Content {
    var files: [String: [UInt8]] = [:]
    var records: [[UInt8]: [UInt8]] = [:]
  }

  /// Virtual time that a write takes. A crash meanwhile loses the write.
  private static let writeTime = TimeAmount.milliseconds(2)

  private struct Failure: Error, CustomStringConvertible { let description = "input/output error" }

  private let content = Mutex(Content())
  /// Whether the writes of the running process fail.
  let isFailing = Atomic(false)

  /// Returns a disk with what has been written so far. Later writes to this disk do not reach it.
  func copy() -> MemoryDisk {
    let (copy, written) = (MemoryDisk(), content.withLock { $0 })
    copy.content.withLock { $0 = written }
    return copy
  }

  func target(of path: String) -> String { path }
  func files(beginningWith prefix: String) -> [String] {
    content.withLock { $0.files.keys.filter { $0.hasPrefix(prefix) } }
  }
  func read(_ path: String, limit: Int) -> [UInt8]? { content.withLock { $0.files[path] } }
  func replace(_ path: String, with bytes: [UInt8]) { content.withLock { $0.files[path] = bytes } }
  func put(_ parts: [(offset: Int, bytes: [UInt8])], into path: String) {
    content.withLock { content in
      for (offset, bytes) in parts {
        let end = min(offset + bytes.count, content.files[path]?.count ?? 0)
        content.files[path]?.replaceSubrange(offset..<end, with: bytes)
      }
    }
  }
  func move(_ path: String, to other: String) {
    content.withLock { content in
      if let bytes = content.files.removeValue(forKey: path) { content.files[other] = bytes }
    }
  }
  /// Always succeeds, because each process has a copy of the disk.
  func lock(_ path: String) -> (@Sendable () -> Void)? { {} }
  func makeThread() -> any DiskThread { self }

  func run(on eventLoop: any EventLoop, _ write: @escaping @Sendable () throws -> Void) -> EventLoopFuture<Void> {
    eventLoop.scheduleTask(in: Self.writeTime) { [self] in
      if isFailing.load(ordering: .relaxed) { throw Failure() }
      try write()
    }.futureResult
  }

  func stop(then stopped: @escaping @Sendable () -> Void) { stopped() }

  func load() -> [[UInt8]: [UInt8]] { content.withLock(\.records) }

  func write(_ records: [StoredRecord]) {
    content.withLock { content in for record in records { content.records[record.key] = record.value } }
  }
}
