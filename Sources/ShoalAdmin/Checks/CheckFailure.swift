#if Tools
/// Why a check of the service beside an agent has failed. All members can read it.
package struct CheckFailure: Error, CustomStringConvertible {
  /// Most bytes of an error page or of a command's output that a failure quotes. The rest is left out.
  package static let quotedLimit = 200

  package let description: String

  /// - Parameter output: the service's own words, which follow the reason as one line.
  package init(_ reason: String, quoting output: [UInt8] = []) {
    let words = String(decoding: output.prefix(Self.quotedLimit), as: UTF8.self).split(whereSeparator: \.isWhitespace)
    description = words.isEmpty ? reason : "\(reason): \(TerminalText.line(words.joined(separator: " ")))"
  }
}
#endif
