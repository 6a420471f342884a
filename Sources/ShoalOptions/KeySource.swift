#if Configuration
import Foundation
package import Logging
package import Shoal

/// A place from which a member gets its encryption keys. The first key encrypts. Errors never show the content.
package enum KeySource {
  /// The path of a file.
  case file(String)
  /// A text, and the name of its origin for messages.
  case text(String, from: String)

  package static let variable = "SHOAL_KEY"
  /// Maximum size of a key file, in bytes. It is far more than keys take, and guards against a file that never ends.
  private static let limit = 4_096

  /// A warning about a key file that other users can read; nil when the file is safe.
  package var warning: String? {
    guard case .file(let file) = self, FileFailure.isReadableByOthers(file) else { return nil }
    return "the key file \(file) can be read by others than its owner; run: chmod 600 \(file)"
  }

  package func keys() throws(MeshError) -> [ClusterKey] {
    switch self {
    case .file(let path): try parse(try read(path), from: "the key file \(path)")
    case .text(let text, let origin): try parse(text, from: origin)
    }
  }

  /// Writes the keys to the file for the next start, after the cluster has changed them.
  package func store(_ keys: [ClusterKey], logger: Logger) throws {
    switch self {
    case .file(let file):
      do {
        try PrivateFile.replace(FilePath.target(of: file), by: Data(keys.map { "\($0.base64)\n" }.joined().utf8))
      } catch {
        throw MeshError(
          .invalidConfiguration,
          "\(file) cannot be written: \(FileFailure.reason(for: error)); let the agent's user write to it and to its folder"
        )
      }
    case .text(_, let origin):
      logger.warning("the cluster's keys have changed: put the new ones into \(origin) before the next start")
    }
  }

  private func read(_ path: String) throws(MeshError) -> String {
    do { return try TextFile.read(path, limit: Self.limit) } catch {
      let remedy =
        FileFailure.isMissing(error)
        ? "\"shoal keygen --out FILE\" makes one, for a new cluster."
        : error is TextFile.Failure
          ? Self.copyRemedy : "Let the agent's user read it, with chown and chmod 600."
      throw MeshError(
        .invalidConfiguration,
        "The key file \(FileFailure.name(path)) cannot be read: \(FileFailure.reason(for: error)). \(remedy)",
        mayPass: true)
    }
  }

  private func parse(_ text: String, from origin: String) throws(MeshError) -> [ClusterKey] {
    let words = text.split(whereSeparator: \.isNewline).flatMap { line in
      line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace)
    }
    guard !words.isEmpty else {
      throw MeshError(.noKey, "There is no key in \(origin); fill it with \"shoal keygen\".")
    }
    if let fault = words.lazy.compactMap({ Quotes.fault(in: String($0)) }).first {
      throw MeshError(.invalidConfiguration, "The key in \(origin) \(fault); leave that out.")
    }
    do { return try words.map { try ClusterKey(base64: String($0)) } } catch {
      throw MeshError(
        .invalidConfiguration, "What is in \(origin) is not a cluster key: \(error). \(Self.copyRemedy)")
    }
  }

  private static let copyRemedy = "Copy it again from another member; \"shoal keygen\" makes one for a new cluster."
}
#endif
