import Foundation

/// Writes files so that they survive a power cut. Only their owner can read them.
enum FileWriter {
  /// Writes a whole file, and forces its content to disk. Its name is safe only after `move` or `forceFolder`.
  ///
  /// - Parameter isNew: whether to fail if a file or a symbolic link has the path. After a failed write, the new file is
  ///   removed.
  static func write(_ bytes: [UInt8], to path: String, isNew: Bool) throws(DiskFailure) {
    let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC | (isNew ? O_EXCL | O_NOFOLLOW : O_TRUNC), 0o600)
    guard descriptor >= 0 else { throw DiskFailure("cannot be written: \(path) cannot be created") }
    defer { close(descriptor) }
    guard writeAll(bytes, to: descriptor), force(descriptor) else {
      let failure = DiskFailure("cannot be written")
      if isNew { unsafe unlink(path) }
      throw failure
    }
  }

  /// Writes parts of an existing file, and forces them to disk.
  static func put(_ parts: [(offset: Int, bytes: [UInt8])], into path: String) throws(DiskFailure) {
    let descriptor = unsafe open(path, O_WRONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw DiskFailure("cannot be opened") }
    defer { close(descriptor) }
    let isWritten = parts.allSatisfy { lseek(descriptor, off_t($0), SEEK_SET) >= 0 && writeAll($1, to: descriptor) }
    guard isWritten, force(descriptor) else { throw DiskFailure("cannot be written") }
  }

  /// Gives a file another path, and forces that to disk.
  static func move(_ path: String, to other: String) throws(DiskFailure) {
    guard unsafe rename(path, other) == 0 else { throw DiskFailure("cannot be written") }
    try forceFolder(of: other)
  }

  /// Forces the names in the folder of a file to disk.
  static func forceFolder(of path: String) throws(DiskFailure) {
    let parent = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
    let folder = unsafe open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { throw DiskFailure("is in a folder that cannot be opened") }
    defer { close(folder) }
    // Some file systems, such as those shared with a virtual machine, cannot force folders at all.
    guard force(folder) || errno == EINVAL else { throw DiskFailure("is in a folder that cannot be synced to disk") }
  }

  /// Forces an open file to disk. On macOS, `fsync` leaves the data in the drive's cache.
  static func force(_ descriptor: Int32) -> Bool {
    #if canImport(Darwin)
    if fcntl(descriptor, F_FULLFSYNC) == 0 { return true }
    #endif
    return fsync(descriptor) == 0
  }

  private static func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = unsafe rest.withUnsafeBytes { unsafe systemWrite(descriptor, $0) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return false }
      rest = rest.dropFirst(count)
    }
    return true
  }
}

/// Calls the `write` function of the operating system. Within `FileWriter`, its plain name means another function.
private func systemWrite(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
  unsafe write(descriptor, bytes.baseAddress, bytes.count)
}

/// A failed file operation.
package struct DiskFailure: Error {
  /// Ends a sentence that begins with the file's path.
  let what: String
  /// The system's error number.
  let code: Int32

  /// Takes the error number of the latest system call.
  init(_ what: String) { self.init(what: what, code: errno) }

  package init(what: String, code: Int32) { (self.what, self.code) = (what, code) }

  var posixError: POSIXError { POSIXError(POSIXErrorCode(rawValue: code) ?? .EIO) }
}
