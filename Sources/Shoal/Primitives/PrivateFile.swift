package import Foundation

/// Writes files that hold a secret. At no time can another user read them, and they survive a power cut.
package enum PrivateFile {
  /// Replaces a file in one step, or creates it.
  package static func replace(_ path: String, by data: Data) throws {
    let draft = "\(path).\(UUID().uuidString)"
    do throws(DiskFailure) {
      try FileWriter.write(Array(data), to: draft, isNew: true)
      try FileWriter.move(draft, to: path)
    } catch {
      unsafe unlink(draft)
      throw error.posixError
    }
  }

  /// Creates a file that only this user can read. Follows no symbolic link.
  package static func write(_ data: Data, to path: String) throws {
    do throws(DiskFailure) {
      try FileWriter.write(Array(data), to: path, isNew: true)
      try FileWriter.forceFolder(of: path)
    } catch { throw error.posixError }
  }
}
