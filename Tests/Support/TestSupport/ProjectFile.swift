import Foundation

/// Files of the project, as a reader of the repository finds them.
package enum ProjectFile {
  package static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent(
    "../../.."
  )
  .standardizedFileURL.path

  package static func text(_ path: String) throws -> String {
    try String(contentsOfFile: "\(root)/\(path)", encoding: .utf8)
  }
}
