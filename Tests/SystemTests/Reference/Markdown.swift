import Foundation

enum Markdown {
  static func table(_ head: [String], _ rows: [[String]]) -> String {
    func line(_ cells: [String]) -> String {
      "| \(cells.map { $0.replacing("|", with: "\\|") }.joined(separator: " | ")) |\n"
    }
    return line(head) + "|" + String(repeating: "---|", count: head.count) + "\n" + rows.map(line).joined()
  }

  /// Escapes the signs of plain text that Markdown would interpret.
  static func escaped(_ text: String) -> String { text.replacing(/[*<$]/) { "\\\($0.0)" } }
}
