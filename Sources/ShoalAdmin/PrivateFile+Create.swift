#if Tools
package import Foundation
package import Shoal
import ShoalInput

extension PrivateFile {
  /// Creates a new file that only this user can read.
  ///
  /// - Throws: `AdminError` with code `.unwritableFile` when the file exists already or cannot be written. After an
  ///   error, no part of the file is left behind.
  package static func create(_ path: String, containing data: Data) throws(AdminError) {
    do { try write(data, to: path) } catch {
      guard (error as? POSIXError)?.code != .EEXIST else {
        throw AdminError(
          .unwritableFile, "The file \(path) exists already; remove it first if you do not need its contents.")
      }
      throw AdminError(.unwritableFile, "The file \(path) cannot be written: \(FileFailure.reason(for: error)).")
    }
  }
}
#endif
