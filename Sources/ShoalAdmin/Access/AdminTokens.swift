#if Tools
import Shoal
import ShoalInput

/// The tokens that an HTTP API accepts, each with what it allows.
package struct AdminTokens: Sendable {
  private let entries: [(grant: TokenPermissions, token: AdminToken)]

  /// Accepts one token, whose holder may do everything.
  package init(_ token: AdminToken) { entries = [(.role(.admin), token)] }

  /// These tokens, and one more whose holder may do everything.
  func adding(_ token: AdminToken) -> AdminTokens { AdminTokens(entries: entries + [(.role(.admin), token)]) }

  /// Longest token file, in bytes. Longer ones are refused.
  private static let maximumBytes = 65_536

  /// Reads a file of lines: `TOKEN` alone, or a `TokenPermissions` and a token, as in `read 5f3a…`. A line that begins with `#` is
  /// a comment.
  ///
  /// - Throws: `.noToken` when the file cannot be read, has no token, or a line is wrong; the line is named, never
  ///   shown.
  package static func read(from path: String) throws(AdminError) -> AdminTokens {
    let text: String
    do { text = try TextFile.read(path, limit: maximumBytes) } catch {
      throw AdminError(
        .noToken,
        "The token file \(FileFailure.name(path)) cannot be read: \(FileFailure.reason(for: error)). Let this user read it, or give another file.",
        mayPass: !(error is TextFile.Failure))
    }
    var entries: [(grant: TokenPermissions, token: AdminToken)] = []
    let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    for (number, line) in lines.enumerated() where !["#", nil].contains(line.first { !$0.isWhitespace }) {
      entries.append(try entry(line, from: lines.count { !$0.isEmpty } == 1 ? path : "\(path), line \(number + 1),"))
    }
    guard !entries.isEmpty else { throw AdminError(.noToken, "The token file \(path) has no token.") }
    return AdminTokens(entries: entries)
  }

  private init(entries: [(grant: TokenPermissions, token: AdminToken)]) { self.entries = entries }

  private static func entry(
    _ line: Substring, from source: String
  ) throws(AdminError) -> (grant: TokenPermissions, token: AdminToken) {
    let words = line.split(whereSeparator: \.isWhitespace)
    if words.count == 1 {
      // A template with an empty variable leaves such a line, whose text anyone can guess.
      guard !words[0].hasPrefix("stores:") else {
        throw AdminError(.noToken, "The list of stores in \(source) is not followed by a token.")
      }
      return (.role(.admin), try AdminToken(String(words[0]), from: source))
    }
    guard words.count == 2, let grant = TokenPermissions(words[0]) else {
      throw AdminError(
        .noToken,
        "The token in \(source) must be alone on its line, or follow its role: read, operate, admin, or stores:NAME,NAME."
      )
    }
    return (grant, try AdminToken(String(words[1]), from: source))
  }

  /// The token with the highest role, for a client that can read the whole token file. Tokens for stores come last.
  package var strongest: AdminToken? {
    let best = entries.compactMap(\.grant.role).max()
    return entries.first { $0.grant.role == best }?.token
  }

  /// What an `Authorization` header allows; empty for an unknown token. Compares with all tokens, so that the time
  /// taken does not reveal which of them fits.
  func grants(for authorization: String) -> [TokenPermissions] {
    entries.filter { $0.token.matches(authorization: authorization) }.map(\.grant)
  }

  /// The role that an `Authorization` header grants; nil for an unknown token, and for a token for stores.
  package func role(for authorization: String) -> AccessRole? { grants(for: authorization).compactMap(\.role).max() }
}
#endif
