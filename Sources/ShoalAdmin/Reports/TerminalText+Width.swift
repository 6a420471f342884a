#if Tools
/// Measures and wraps texts for terminals, where a Chinese character or an emoji takes two cells.
extension TerminalText {
  /// The number of cells that a text takes on a terminal.
  package static func width(of text: String) -> Int {
    text.utf8.allSatisfy { $0 < 0x80 } ? text.utf8.count : text.reduce(0) { $0 + width(of: $1) }
  }

  private static func width(of character: Character) -> Int {
    let scalars = character.unicodeScalars
    // Emoji, also flags, families, skin tones, and signs that a variation selector (U+FE0F) turns into an emoji.
    let isEmoji = scalars.contains { $0.value == 0xFE0F || $0.properties.isEmojiPresentation }
    return isEmoji ? 2 : scalars.reduce(0) { $0 + width(of: $1) }
  }

  private static func width(of scalar: Unicode.Scalar) -> Int {
    guard !scalar.isASCII else { return 1 }
    switch scalar.properties.generalCategory {
    case .nonspacingMark, .enclosingMark, .format, .control: return 0
    default: break
    }
    if hangulEndings.contains(where: { $0.contains(scalar.value) }) { return 0 }
    return wide.contains { $0.contains(scalar.value) } ? 2 : 1
  }

  /// Vowels and last consonants of Hangul (Korean). They share the cells of the syllable's first consonant.
  private static let hangulEndings: [ClosedRange<UInt32>] = [0x1160...0x11FF, 0xD7B0...0xD7FF]

  /// The characters that Unicode calls wide or fullwidth, without emoji.
  private static let wide: [ClosedRange<UInt32>] = [
    0x1100...0x115F, 0x2329...0x232A, 0x2E80...0x303E, 0x3041...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3,
    0xF900...0xFAFF, 0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x16FE0...0x1B2FF,
    0x1D300...0x1D376, 0x1F200...0x1F265, 0x20000...0x3FFFD,
  ]

  /// Breaks a text into lines: at spaces, and inside a word only if the word is longer than a line.
  ///
  /// - Parameters:
  ///   - width: the number of cells of a line.
  ///   - indent: the number of spaces before each line but the first.
  package static func wrapped(_ text: String, width: Int, indent: Int = 0) -> [String] {
    let margin = String(repeating: " ", count: max(0, min(indent, width - 2)))
    var lines: [String] = []
    var (line, used) = ("", 0)
    func endLine() {
      lines.append(line)
      (line, used) = (margin, margin.count)
    }
    for (number, word) in text.split(separator: " ", omittingEmptySubsequences: false).enumerated() {
      let length = Self.width(of: String(word))
      // A word that is longer than any line begins right after the last word, not on a new line.
      let needed = length > width - margin.count ? 1 : length
      if number > 0, used + 1 + needed > width {
        endLine()
      } else if number > 0 {
        line += " "
        used += 1
      }
      for character in word {
        let cells = Self.width(of: character)
        if used + cells > width, used > margin.count { endLine() }
        line.append(character)
        used += cells
      }
    }
    return lines + [line]
  }

  /// Replaces the middle of a text by `…` if the text takes more than `width` cells.
  package static func shortened(_ text: String, width: Int) -> String {
    guard Self.width(of: text) > width else { return text }
    let room = max(0, width - 1)
    let end = beginning(of: text.reversed(), width: room / 2)
    return String(beginning(of: text, width: room - room / 2)) + "…" + String(end.reversed())
  }

  private static func beginning(of text: some Sequence<Character>, width: Int) -> [Character] {
    var used = 0
    return text.prefix { character in
      used += Self.width(of: character)
      return used <= width
    }
  }
}
#endif
