package import Foundation
import ShoalInput

/// Checks the bytes of a backup and writes them to a file, which gets its name only when it is complete and on disk.
package final class BackupWriter {
  private let file: FileHandle
  /// The path of the file while it is written, and its final path; nil for a stream.
  private var paths: (draft: String, final: String)?
  private var decoder = BackupDecoder(source: "the backup")

  /// The path of the incomplete file; nil for a stream.
  package var draft: String? { paths?.draft }

  /// Whether `finish` would replace an older backup.
  package private(set) var replacesBackup = false

  /// Whether `path` is a named pipe, for which `init(path:)` waits until it has a reader.
  package static func isPipe(_ path: String) -> Bool {
    var status = stat()
    return unsafe stat(FilePath.expanded(path), &status) == 0 && status.st_mode & S_IFMT == S_IFIFO
  }

  /// Creates a file beside `path` that only this user can read. A pipe is written directly.
  package init(path: String) throws(BackupError) {
    if Self.isPipe(path) {
      let descriptor = unsafe open(FilePath.expanded(path), O_WRONLY | O_CLOEXEC)
      guard descriptor >= 0 else { throw Self.failure(DiskFailure("cannot be opened"), at: path) }
      file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
      return
    }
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
    (paths, replacesBackup) = ((draft, target), size > 0)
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
  ///
  /// - Parameter isAfterLoss: whether the cluster has lost entries, and no operator has acknowledged that.
  package func finish(isAfterLoss: Bool = false) throws(BackupError) -> BackupSummary {
    let summary = try decoder.finish()
    guard let (draft, final) = paths else { return summary }
    guard !isAfterLoss || !replacesBackup else {
      throw BackupError(
        .clusterFailed,
        "the cluster may have lost entries, so the older backup \(final) was kept; name another file, or see \"shoal recover\""
      )
    }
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
    return BackupError(
      .fileFailed, "\(path ?? "the backup") cannot be written: \(FileFailure.reason(for: error))")
  }
}

/// Reads a backup file twice: once to check all of it, and once for its entries.
package final class BackupReader {
  private static let chunkBytes = 256 << 10

  package let summary: BackupSummary
  private let path: String
  private let file: FileHandle

  /// Opens and checks a file; `-` is standard input.
  ///
  /// - Parameter isOnlyChecked: false copies the bytes of a pipe to a temporary file, for `blocks`.
  package init(path: String, isOnlyChecked: Bool = false) throws(BackupError) {
    let name = path == "-" ? "standard input" : path
    let descriptor = path == "-" ? dup(STDIN_FILENO) : unsafe open(FilePath.expanded(path), O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw Self.failure(POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO), at: name) }
    let source = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    let copy = isOnlyChecked || lseek(descriptor, 0, SEEK_CUR) == 0 ? nil : try Self.temporaryFile()
    var decoder = BackupDecoder(source: name)
    while let chunk = try Self.read(source, at: name) {
      _ = try decoder.take(chunk)
      do { try copy?.write(contentsOf: chunk) } catch { throw Self.failure(copying: error) }
    }
    (self.path, file, summary) = (name, copy ?? source, try decoder.finish())
  }

  /// Opens a private file without a name, which ends with this process.
  private static func temporaryFile() throws(BackupError) -> FileHandle {
    let url = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-restore-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: url) }
    do {
      try PrivateFile.write(Data(), to: url.path)
      return try FileHandle(forUpdating: url)
    } catch { throw failure(copying: error) }
  }

  private static func failure(copying error: any Error) -> BackupError {
    BackupError(
      .fileFailed,
      "the backup cannot be copied to a temporary file: \(FileFailure.reason(for: error)); set TMPDIR, or name a file"
    )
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
