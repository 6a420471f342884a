#if Tools
/// A key that was pressed in a terminal.
enum TerminalKeyPress: Hashable, Sendable {
  case character(Character)
  case enter, escape, backspace
  case up, down, left, right
  case home, end, pageUp, pageDown
  /// Ctrl-C.
  case interrupt

  static let escapeByte: UInt8 = 0x1B

  /// What terminals send after Escape and "[" or "O" for keys without a character.
  private static let sequences: [String: TerminalKeyPress] = [
    "A": .up, "B": .down, "C": .right, "D": .left, "H": .home, "F": .end,
    "1~": .home, "7~": .home, "4~": .end, "8~": .end, "5~": .pageUp, "6~": .pageDown,
  ]

  /// Splits what a terminal has sent into keys. Unknown keys are left out.
  static func keys(in bytes: [UInt8]) -> [TerminalKeyPress] {
    var keys: [TerminalKeyPress] = []
    var rest = String(decoding: bytes, as: UTF8.self)[...]
    while let character = rest.popFirst() {
      guard character == "\u{1B}", let next = rest.first, next == "[" || next == "O" else {
        if let key = TerminalKeyPress(character) { keys.append(key) }
        continue
      }
      rest.removeFirst()
      // The escape sequence of a key ends with a letter or "~".
      let numbers = rest.prefix { !$0.isLetter && $0 != "~" }
      rest = rest.dropFirst(numbers.count)
      guard let last = rest.popFirst() else { break }
      if let key = sequences["\(numbers)\(last)"] { keys.append(key) }
    }
    return keys
  }

  private init?(_ character: Character) {
    switch character {
    case "\u{1B}": self = .escape
    case "\r", "\n", "\r\n": self = .enter
    case "\u{7F}", "\u{8}": self = .backspace
    case "\u{3}": self = .interrupt
    case _ where character.unicodeScalars.contains { $0.properties.generalCategory == .control }: return nil
    default: self = .character(character)
    }
  }
}
#endif
