package import Foundation

/// Checks the bytes of a backup and writes them to a file, which gets its name only when it is complete and on disk.
package final class BackupWriter {
  private let file: FileHandle
  /// The path of the file while it is written, and its final path; nil for a stream.
  private var paths: (draft: String, final: String)?
  private var decoder = BackupDecoder(source: "the backup")

  /// The path of the incomplete file; nil for a stream.
  package var draft: String? { paths?.draft }

  /// Creates a file beside `path` that only this user can read.
  package init(path: String) throws(BackupError) {
    let target = FilePath.target(of: path)
    let attributes = (try? FileManager.default.attributesOfItem(atPath: target)) ?? [:]
    let (type, size) = (attributes[.type] as? FileAttributeType, attributes[.size] as? UInt64 ?? 0)
    guard !path.isEmpty, type == nil || type == .typeRegular else {
      throw BackupError(.fileFailed, "\"\(path)\" is not a regular file; name a file for the backup")
    }
    // The path may be that of an agent's own store file.
    let beginning = try? FileHandle(forReadingAtPath: target)?.read(upToCount: BackupBlock.fileMark.count)
    guard size == 0 || beginning.map(Array.init) == BackupBlock.fileMark else {
      throw BackupError(.fileFailed, "\(path) exists, and is not a backup; name another file, or remove it")
    }
    let draft = "\(target).partial-\(UUID().uuidString.prefix(8))"
    do {
      try PrivateFile.write(Data(), to: draft)
      file = try FileHandle(forWritingTo: URL(fileURLWithPath: draft))
    } catch { throw Self.failure(error, at: path) }
    paths = (draft, target)
  }

  /// Writes to a stream, such as standard output.
  package init(stream: FileHandle) { file = stream }

  /// Removes the file unless it is complete.
  deinit { if let paths { try? FileManager.default.removeItem(atPath: paths.draft) } }

  package func write(_ bytes: some DataProtocol) throws(BackupError) -> BackupProgress {
    _ = try decoder.take(bytes)
    do { try file.write(contentsOf: bytes) } catch { throw Self.failure(error, at: paths?.final) }
    return decoder.progress
  }

  /// Checks that the backup is complete, and puts the file in the place of an older one.
  package func finish() throws(BackupError) -> BackupSummary {
    let summary = try decoder.finish()
    guard let (draft, final) = paths else { return summary }
    do {
      guard FileWriter.force(file.fileDescriptor) else { throw DiskFailure("cannot be written") }
      try file.close()
      try FileWriter.move(draft, to: final)
    } catch { throw Self.failure(error, at: final) }
    paths = nil
    return summary
  }

  private static func failure(_ error: any Error, at path: String?) -> BackupError {
    let error = (error as? DiskFailure)?.posixError ?? error
    return BackupError(.fileFailed, "\(path ?? "the backup") cannot be written: \(FileFailure.reason(for: error))")
  }
}

/// Reads a backup file twice: once to check all of it, and once for its entries.
package final class BackupReader {
  private static let chunkBytes = 256 << 10

  package let summary: BackupSummary
  private let path: String
  private let file: FileHandle

  /// Opens and checks a file.
  package init(path: String) throws(BackupError) {
    self.path = path
    do { file = try FileHandle(forReadingFrom: URL(fileURLWithPath: FilePath.expanded(path))) } catch {
      throw Self.failure(error, at: path)
    }
    var decoder = BackupDecoder(source: path)
    while let chunk = try Self.read(file, at: path) { _ = try decoder.take(chunk) }
    summary = try decoder.finish()
  }

  /// Goes back to the beginning of the file, and returns a function that reads its next blocks with entries; nil at
  /// the end.
  package func blocks() throws(BackupError) -> () throws(BackupError) -> (contents: [[UInt8]], BackupProgress)? {
    do { try file.seek(toOffset: 0) } catch {
      throw BackupError(.fileFailed, "\(path) cannot be read twice; save the backup in an ordinary file first")
    }
    var decoder = BackupDecoder(source: path)
    return { [self] () throws(BackupError) in
      if let chunk = try Self.read(file, at: path) {
        let contents = try decoder.take(chunk)
        let entries = decoder.progress.entries
        return (contents, BackupProgress(entries: entries, fraction: Double(entries) / Double(max(1, summary.entries))))
      }
      guard try decoder.finish() == summary else { throw BackupError(.invalidFile, "\(path) has changed meanwhile") }
      return nil
    }
  }

  private static func read(_ file: FileHandle, at path: String) throws(BackupError) -> Data? {
    do { return try file.read(upToCount: chunkBytes).flatMap { $0.isEmpty ? nil : $0 } } catch {
      throw failure(error, at: path)
    }
  }

  private static func failure(_ error: any Error, at path: String) -> BackupError {
    BackupError(.fileFailed, "\(path) cannot be read: \(FileFailure.reason(for: error))")
  }
}
