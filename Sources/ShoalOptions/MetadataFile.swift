#if Configuration
import Foundation
package import Shoal
import ShoalCore
import ShoalInput

/// Reads the file that `--metadata-file` names.
package enum MetadataFile {
  /// The longest metadata that a member may have, in bytes.
  package static let limit = MetadataLimits.bytes

  package static func read(_ path: String) throws(MeshError) -> [UInt8] {
    let data: Data
    do {
      data =
        try FileHandle(forReadingFrom: URL(fileURLWithPath: FilePath.expanded(path))).read(upToCount: limit + 1)
        ?? Data()
    } catch {
      throw MeshError(
        .invalidConfiguration,
        "The metadata file \(path) cannot be read: \(FileFailure.reason(for: error)). Give a file that this user may read.",
        mayPass: true)
    }
    guard data.count <= limit else {
      throw MeshError(
        .invalidConfiguration, "The metadata file \(path) has more than \(limit) bytes; give a shorter one.")
    }
    return [UInt8](data)
  }
}
#endif
