#if Tools
import ShoalAdmin
import ShoalCore

/// Names of members in columns of equal width, in order down the first column and then down the next one.
struct TerminalMemberGrid {
  let rows: Int
  private let members: [MonitorModel.Process]
  private let names: [String]
  /// The width of a column: a sign, a space, the widest name, and two spaces up to the next column.
  private let cell: Int

  /// Arranges members in as many columns as fit a line.
  ///
  /// - Parameter width: the number of cells of a line.
  init(_ members: [MonitorModel.Process], width: Int) {
    self.members = members
    names = members.map { TerminalText.line($0.member.name) }
    let widest = names.map { TerminalText.width(of: $0) }.max() ?? 0
    cell = 2 + max(1, min(widest, width - 2)) + 2
    // The last column needs no space behind it.
    let columns = max(1, (width + 2) / cell)
    rows = max(1, (members.count + columns - 1) / columns)
  }

  /// Returns the grid as lines for a terminal.
  ///
  /// - Parameters:
  ///   - chosen: the place of the chosen member; it may lie outside of the grid.
  ///   - coordinator: the name of the coordinator, which gets a star.
  func lines(_ paint: TerminalColours, chosen: Int, coordinator: String?) -> [String] {
    guard !members.isEmpty else { return [] }
    return (0..<rows).map { row in
      stride(from: row, to: members.count, by: rows).map { place in
        let name = TerminalText.shortened(names[place], width: cell - 4)
        let isCoordinator = members[place].member.name == coordinator
        let text = paint(
          "\(isCoordinator ? "★" : " ") \(name)", isCoordinator ? .green : .plain, isChosen: place == chosen)
        let isLast = place + rows >= members.count
        return text + String(repeating: " ", count: isLast ? 0 : cell - 2 - TerminalText.width(of: name))
      }.joined()
    }
  }
}

/// Adds colours to texts for a terminal.
struct TerminalColours {
  /// A colour, as the number that terminals know it by.
  enum Tint: String {
    case plain = ""
    case red = "31"
    case green = "32"
    case yellow = "33"
    case magenta = "35"
    case cyan = "36"
  }

  let hasColours: Bool
  /// Whether all texts are dimmed, because the data that they show is old.
  var isFaded = false

  /// Adds the codes by which a terminal colours a text.
  ///
  /// - Parameter isChosen: whether to swap the colours of the text and its background.
  func callAsFunction(_ text: String, _ tint: Tint = .plain, isChosen: Bool = false) -> String {
    let codes = [isFaded ? "2" : hasColours ? tint.rawValue : "", isChosen ? "7" : ""].filter { !$0.isEmpty }
    return codes.isEmpty || text.isEmpty ? text : "\u{1B}[\(codes.joined(separator: ";"))m\(text)\u{1B}[0m"
  }
}
#endif
