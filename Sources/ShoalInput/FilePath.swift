import Foundation

/// Resolves paths as users write them.
package enum FilePath {
  /// Replaces a leading `~` with the user's home folder, as a shell does.
  package static func expanded(_ path: String) -> String {
    path == "~" || path.hasPrefix("~/") ? home + path.dropFirst() : path
  }

  /// The user's home folder, from `HOME` if that is set.
  package static var home: String {
    ProcessInfo.processInfo.environment["HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil } ?? NSHomeDirectory()
  }

  /// Follows all symbolic links of a path, and returns the file's path. The file need not exist.
  package static func target(of path: String) -> String {
    var path = expanded(path)
    for _ in 0..<linkLimit {
      guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) else { break }
      let folder = path.lastIndex(of: "/").map { path[...$0] } ?? ""
      path = target.hasPrefix("/") ? target : folder + target
    }
    return path
  }

  /// The largest number of symbolic links that are followed in one path, as in the system itself. It ends loops of
  /// links.
  private static let linkLimit = 40
}
