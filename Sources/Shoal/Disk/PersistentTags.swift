import Foundation
import ShoalInput

/// The changes of an agent's tags that outlast reloads and restarts. They are kept in a JSON file beside the state file.
package struct PersistentTags: Sendable {
  /// The ending of the file.
  static let fileEnding = "+tags"

  private struct Stored: Codable {
    /// The member whose tags were changed. A file from a machine image changes no other member.
    var name: String
    var tags: [String: String]
  }

  /// The new value of each changed tag; empty for a tag that is removed.
  package private(set) var changes: [String: String] = [:]
  private let name: String
  package let path: String

  /// Reads the changes that an earlier process of a member has kept.
  package init(of name: String, beside stateFile: String) throws(MeshError) {
    self.name = name
    path = FilePath.target(of: stateFile) + Self.fileEnding
    guard FileManager.default.fileExists(atPath: path) else { return }
    let bytes: [UInt8]
    do { bytes = try SystemDisk().read(path, limit: 1 << 20) ?? [] } catch { throw MeshError(error, of: path) }
    // A power loss may leave a file of zeros.
    guard bytes.contains(where: { $0 != 0 }) else { return }
    guard let stored = try? JSONDecoder().decode(Stored.self, from: Data(bytes)) else {
      throw MeshError(.invalidConfiguration, "\(path) is corrupt; remove it, which restores the configured tags")
    }
    if stored.name == name { changes = stored.tags }
  }

  /// Returns tags with some changes applied.
  package static func applying(_ changes: [String: String], to tags: [String: String]) -> [String: String] {
    var tags = tags
    for (key, value) in changes { tags[key] = value.isEmpty ? nil : value }
    return tags
  }

  /// Keeps new changes, or without `persists` forgets the earlier changes of the same tags. Returns when that is safe from
  /// a crash. After an error, nothing has changed.
  package mutating func note(_ new: [String: String], persists: Bool) throws(MeshError) {
    var all = changes
    for (key, value) in new { all[key] = persists ? value : nil }
    guard all != changes else { return }
    let bytes = Array((try? JSONEncoder().encode(Stored(name: name, tags: all))) ?? Data())
    do { try SystemDisk().replace(path, with: bytes) } catch { throw MeshError(error, of: path) }
    changes = all
  }
}
