#if Tools
import Foundation
import Shoal
import ShoalInput

/// The secret that a request to the HTTP API must carry if it changes something.
///
/// On loopback, an agent generates a token at every start and writes it to a file that only its user can read. The
/// command line finds the file by the port. Any process that can read the file may therefore do what the user may.
package struct AdminToken: Sendable {
  /// The token: 64 hexadecimal digits if the agent generated it, at least `minimumBytes` if an operator gave it.
  private let text: String

  /// Shortest token that an operator may give, in bytes. Shorter ones are refused, so that no trivial token is used.
  package static let minimumBytes = 16
  /// Longest token, in bytes. Longer ones are refused, so that a token always fits a header.
  package static let maximumBytes = 512

  /// Checks the text of a token.
  ///
  /// - Parameter source: the origin of the text, for error messages.
  /// - Throws: `.noToken` when the token is too short, too long, or has characters that a header cannot carry.
  package init(_ text: String, from source: String) throws(AdminError) {
    guard (Self.minimumBytes...Self.maximumBytes).contains(text.utf8.count) else {
      throw AdminError(
        .noToken,
        "The token in \(source) has \(text.utf8.count) bytes; it must have \(Self.minimumBytes) to \(Self.maximumBytes)."
      )
    }
    guard text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
      throw AdminError(.noToken, "The token in \(source) must be printable ASCII.")
    }
    self.text = text
  }

  /// Generates a token of 256 random bits.
  package static func random() -> AdminToken {
    var generator = SystemRandomNumberGenerator()
    let words = (0..<4).map { _ in generator.next() }
    return AdminToken(drawn: words.map { String($0, radix: 16) }.map { zeros(16 - $0.count) + $0 }.joined())
  }

  private static func zeros(_ count: Int) -> String { String(repeating: "0", count: count) }

  private init(drawn text: String) { self.text = text }

  /// The value of the `Authorization` header that carries this token.
  package var bearer: String { "Bearer \(text)" }

  /// Whether a header carries this token. Compares in constant time, so that timing does not help to guess it.
  package func matches(authorization header: String) -> Bool {
    // The name of the scheme is case-insensitive (RFC 9110 §11.1).
    let (scheme, header) = ("bearer ".utf8, Array(header.utf8))
    guard header.starts(with: scheme, by: { tolower(Int32($0)) == $1 }) else { return false }
    let (given, expected) = (header[scheme.count...].drop { $0 == UInt8(ascii: " ") }, Array(text.utf8))
    guard given.count == expected.count else { return false }
    return zip(given, expected).reduce(0 as UInt8) { $0 | ($1.0 ^ $1.1) } == 0
  }
}

extension AdminToken: CustomStringConvertible {
  /// A placeholder, never the token itself.
  package var description: String { "AdminToken(…)" }
}

extension AdminToken {
  /// Writes the token to a new file at `path`, which replaces an old one. Only this user can read the file and any
  /// folders that had to be made.
  package func write(to path: String) throws(AdminError) {
    do {
      try FileManager.default.createDirectory(
        atPath: URL(fileURLWithPath: path).deletingLastPathComponent().path,
        withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
      try PrivateFile.replace(path, by: Data("\(text)\n".utf8))
    } catch {
      throw AdminError(
        .noToken,
        "The token file \(path) cannot be written: \(FileFailure.reason(for: error)). Set XDG_STATE_HOME to a folder of yours."
      )
    }
  }
}
#endif
