#if Configuration
import Foundation
package import Logging
package import Shoal
import ShoalInput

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
    return "the key file \(file) is readable by other users; run: chmod 600 \(file)"
  }

  package func keys() throws(MeshError) -> [ClusterKey] {
    switch self {
    case .file(let path): try parse(try read(path), from: "the key file \(path)")
    case .text(let text, let origin): try parse(text, from: origin)
    }
  }

  /// Returns the keys for a start. Keys that were rotated since the text last changed replace those of the text.
  ///
  /// - Parameter stateFile: the member's state file, beside which rotated keys are kept.
  package func currentKeys(beside stateFile: String?, logger: Logger) throws(MeshError) -> [ClusterKey] {
    let configured = try keys()
    guard case .text(_, let origin) = self, let path = stateFile.map(Self.rotatedFile),
      FileManager.default.fileExists(atPath: path), case let text = try read(path),
      text.hasPrefix(Self.header(replacing: configured))
    else { return configured }
    logger.warning("the cluster's keys have changed, and are read from \(path); put them into \(origin)")
    return try parse(text, from: "the key file \(path)")
  }

  /// Keeps the keys for the next start, after the cluster has changed them.
  ///
  /// - Throws: when the next start would not have the key that the cluster encrypts with.
  package func store(_ keys: [ClusterKey], beside stateFile: String?, logger: Logger) throws {
    switch self {
    case .file(let file): try Self.write(keys, to: file)
    case .text(_, let origin):
      let configured = try self.keys()
      if let stateFile {
        try Self.write(keys, after: Self.header(replacing: configured), to: Self.rotatedFile(beside: stateFile))
      } else if keys.first?.id != configured.first?.id {
        throw MeshError(
          .invalidConfiguration,
          "this member has no state file to save them next to; put the new key first in \(origin), and restart it")
      }
      guard keys.map(\.id) != configured.map(\.id) else { return }
      logger.warning("the cluster's keys have changed: put the new ones into \(origin), for members without a disk")
    }
  }

  private static func rotatedFile(beside stateFile: String) -> String { FilePath.target(of: stateFile) + "+keys" }

  /// The first line of a file with rotated keys. It ties the file to the configured keys.
  private static func header(replacing configured: [ClusterKey]) -> String {
    "# Replaces the configured keys \(configured.map { "\($0.id)" }.joined(separator: " "))\n"
  }

  private static func write(_ keys: [ClusterKey], after header: String = "", to file: String) throws(MeshError) {
    do {
      try PrivateFile.replace(
        FilePath.target(of: file), by: Data((header + keys.map { "\($0.base64)\n" }.joined()).utf8))
    } catch {
      throw MeshError(
        .invalidConfiguration,
        "\(file) cannot be written: \(FileFailure.reason(for: error)); let the agent's user write to it and to its folder"
      )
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
    if let fault = words.lazy.compactMap({ StrayQuoteDetector.fault(in: String($0)) }).first {
      throw MeshError(.invalidConfiguration, "The key in \(origin) \(fault); remove it.")
    }
    do { return try words.map { try ClusterKey(base64: String($0)) } } catch {
      throw MeshError(
        .invalidConfiguration, "The content of \(origin) is not a cluster key: \(error). \(Self.copyRemedy)")
    }
  }

  private static let copyRemedy = "Copy it again from another member; \"shoal keygen\" makes one for a new cluster."
}
#endif
