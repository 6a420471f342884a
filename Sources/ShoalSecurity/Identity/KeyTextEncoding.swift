import CSodium

/// The text form of keys, certificates and bans: one line each, with a label and base64. A file may hold several lines,
/// and comments that begin with `#`.
enum KeyTextEncoding: String, CaseIterable {
  case authoritySecret = "shoal-ca-secret-key"
  case authority = "shoal-ca-public-key"
  case secret = "shoal-secret-key"
  case publicKey = "shoal-public-key"
  case certificate = "shoal-certificate"
  case ban = "shoal-ban"

  /// What lines with this label hold, for error messages.
  private var title: String {
    switch self {
    case .authoritySecret: "secret key of a CA"
    case .authority: "public key of a CA"
    case .secret: "secret key of an identity"
    case .publicKey: "public key of an identity"
    case .certificate: "certificate"
    case .ban: "signed ban"
    }
  }

  func line(_ bytes: [UInt8]) -> String {
    var text = [CChar](repeating: 0, count: bytes.count * 4 / 3 + 8)
    _ = unsafe sodium_bin2base64(&text, text.count, bytes, bytes.count, Int32(sodium_base64_VARIANT_ORIGINAL))
    return "\(rawValue) \(String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self))\n"
  }

  /// Returns the contents of all lines with this label, at least one. The error never repeats the text.
  func all(in text: String) throws(KeyError) -> [[UInt8]] {
    let words = text.split(whereSeparator: \.isNewline).flatMap { line in
      line.prefix { $0 != "#" }.split { $0.isWhitespace || $0 == "\u{FEFF}" }
    }
    var found: [[UInt8]] = []
    for (position, word) in words.enumerated() where word == rawValue {
      guard position + 1 < words.count, let bytes = Self.decode(words[position + 1]) else { throw .damaged }
      found.append(bytes)
    }
    guard found.isEmpty else { return found }
    let other = Self.allCases.first { words.contains($0.rawValue[...]) }
    throw KeyError(message: "it holds no \(title)" + (other.map { "; it holds the \($0.title)" } ?? ""))
  }

  /// Returns the content of the last line with this label.
  func last(in text: String) throws(KeyError) -> [UInt8] { try all(in: text).last ?? [] }

  private static func decode(_ word: Substring) -> [UInt8]? {
    let characters = word.utf8.map { CChar(truncatingIfNeeded: $0) }
    var (bytes, count) = ([UInt8](repeating: 0, count: characters.count), 0)
    let result = unsafe sodium_base642bin(
      &bytes, bytes.count, characters, characters.count, nil, &count, nil, Int32(sodium_base64_VARIANT_ORIGINAL))
    bytes.removeLast(bytes.count - count)
    return Sodium.isReady && result == 0 ? bytes : nil
  }
}

extension KeyError {
  static let damaged = KeyError(message: "it is corrupt or truncated, or comes from a later release of Shoal")
}
