import Foundation

/// Describes in plain words why a file could not be read or written.
package enum FileFailure {
  /// Returns why a file operation failed, as a phrase that fits after a colon, without a full stop.
  package static func reason(for error: any Error) -> String {
    if let failure = error as? TextFile.Failure { return failure.description }
    let error = error as NSError
    let underlying = (error.userInfo[NSUnderlyingErrorKey] as? any Error).map { $0 as NSError }
    let posix = error.domain == NSPOSIXErrorDomain ? error : underlying
    if let posix, posix.domain == NSPOSIXErrorDomain { return reason(for: Int32(posix.code)) }
    switch CocoaError.Code(rawValue: error.code) {
    case .fileNoSuchFile, .fileReadNoSuchFile: return reason(for: ENOENT)
    case .fileReadNoPermission, .fileWriteNoPermission: return reason(for: EACCES)
    case .fileWriteVolumeReadOnly: return reason(for: EROFS)
    case .fileWriteOutOfSpace: return reason(for: ENOSPC)
    case .fileWriteFileExists: return reason(for: ENOTDIR)
    default: return "the system gives the code \(error.code) of \(error.domain)"
    }
  }

  /// Whether an error says that a file does not exist.
  package static func isMissing(_ error: any Error) -> Bool { reason(for: error) == reason(for: ENOENT) }

  /// Returns a path for use in a message. A text that looks like a key or token, given by mistake, is hidden.
  package static func name(_ path: String) -> String {
    let isPlain = path.count >= 16 && path.allSatisfy { $0.isLetter || $0.isNumber || "+/=_ -\n".contains($0) }
    let folder = URL(fileURLWithPath: path).deletingLastPathComponent().path
    let isPath = path.contains("/") && !path.hasSuffix("=") && FileManager.default.fileExists(atPath: folder)
    guard isPlain, !isPath, !FileManager.default.fileExists(atPath: path) else { return path }
    return "(not shown: it looks like a secret, and should be the path of a file)"
  }

  private static func reason(for code: Int32) -> String {
    switch code {
    case ENOENT: "there is no such file or folder"
    case EACCES, EPERM: "permission denied"
    case EISDIR: "it is a folder"
    case ENOTDIR, EEXIST: "a part of its path is not a folder"
    case EROFS: "the disk is read-only"
    case ENOSPC: "the disk is full"
    case EMFILE, ENFILE: "too many files are open"
    default: unsafe String(cString: strerror(code)).lowercased()
    }
  }

  /// Whether only root can read a file; false when that is unknown.
  package static func isOwnedByRoot(_ path: String) -> Bool {
    let owner = attributes(of: path)?[.ownerAccountID] as? Int
    return owner == 0 && !isReadableByOthers(path)
  }

  /// Whether users other than the owner may read a file; false when that is unknown.
  package static func isReadableByOthers(_ path: String) -> Bool {
    let mode = attributes(of: path)?[.posixPermissions] as? Int
    return mode.map { $0 & 0o044 != 0 } ?? false
  }

  /// Returns a remedy when a file belongs to another user, for instance after one start as root; nil when it does not.
  package static func ownerRemedy(_ path: String) -> String? {
    guard let found = attributes(of: path), let number = found[.ownerAccountID] as? Int, number != Int(geteuid()) else {
      return nil
    }
    return
      "it belongs to \(found[.ownerAccountName] as? String ?? "user \(number)"); run: chown \(NSUserName()) \(path)*"
  }

  private static func attributes(of path: String) -> [FileAttributeKey: Any]? {
    try? FileManager.default.attributesOfItem(atPath: FilePath.target(of: path))
  }
}
