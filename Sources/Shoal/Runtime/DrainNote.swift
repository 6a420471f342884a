#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// What an operator has said about a drain. A drain that persists is kept in a JSON file beside the state file.
package struct DrainNote: Codable, Sendable, Hashable {
  /// Longest reason, in bytes. A longer one is refused.
  package static let reasonLimit = 256
  /// The ending of the file. It is empty while the member is not drained.
  static let fileEnding = "+drain"

  package var reason: String?
  /// Whether the drain lasts through restarts.
  package var persists: Bool

  private struct Stored: Codable {
    /// The drained member. A file from a machine image drains no other member.
    var name: String
    var reason: String?
  }

  /// Returns the drain that an earlier process of a member has kept; nil if there is none.
  static func load(of name: String, beside stateFile: String, from disk: any StateFileSystem) throws(MeshError)
    -> DrainNote?
  {
    let (path, bytes): (String, [UInt8])
    path = stateFile + fileEnding
    do { bytes = try disk.read(path, limit: 4_096) ?? [] } catch { throw MeshError(error, of: path) }
    guard !bytes.isEmpty else { return nil }
    guard let stored = try? JSONDecoder().decode(Stored.self, from: Data(bytes)) else {
      throw MeshError(.invalidConfiguration, "\(path) is corrupt; remove it, which ends the drain of this member")
    }
    return stored.name == name ? DrainNote(reason: stored.reason, persists: true) : nil
  }

  /// Returns the content of the file.
  func bytes(of name: String) -> [UInt8] {
    Array((try? JSONEncoder().encode(Stored(name: name, reason: reason))) ?? Data())
  }
}
