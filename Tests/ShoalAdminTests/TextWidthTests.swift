import ShoalAdmin
import Testing

struct TextWidthTests {
  @Test(
    "a text takes as many cells as a terminal gives it",
    arguments: [
      ("orders-1", 8), ("", 0), ("größe", 5), ("e\u{301}", 1), ("订单-1", 6), ("주문", 4), ("\u{1100}\u{1161}", 2),
      ("ｆｕｌｌ", 8), ("🐟", 2), ("👨‍👩‍👧", 2), ("🇨🇳", 2), ("👍🏽", 2), ("❤️", 2), ("✕ ‖ … ★ ✓", 9),
    ])
  func width(text: String, cells: Int) { #expect(TerminalText.width(of: text) == cells) }

  @Test(
    "a text is wrapped at spaces, and inside of words that are longer than a line",
    arguments: [
      ("db-2 is dead", 20, ["db-2 is dead"]), ("db-2 is dead", 7, ["db-2 is", "  dead"]),
      ("a abcdefgh b", 6, ["a abcd", "  efgh", "  b"]), ("订单订单 a", 5, ["订单", "  订", "  单", "  a"]), ("", 5, [""]),
    ] as [(String, Int, [String])])
  func wrapped(text: String, width: Int, lines: [String]) {
    #expect(TerminalText.wrapped(text, width: width, indent: 2) == lines)
  }

  @Test("no line is wider than asked, and no character is lost", arguments: 4...40)
  func complete(width: Int) {
    let text = "多米-2 dead for 4 min: 👨‍👩‍👧 accused it; orders-7d9f8b6c5-m4t7w heard nothing from it either."
    let lines = TerminalText.wrapped(text, width: width, indent: 2)
    #expect(lines.allSatisfy { TerminalText.width(of: $0) <= width })
    #expect(lines.joined().filter { $0 != " " } == text.filter { $0 != " " })
  }

  @Test(
    "a text that is too wide keeps its beginning and its end",
    arguments: [("orders-1", 8, "orders-1"), ("orders-1", 7, "ord…s-1"), ("订单-12", 6, "订…12"), ("orders", 1, "…")])
  func shortened(text: String, width: Int, short: String) {
    #expect(TerminalText.shortened(text, width: width) == short)
  }
}
