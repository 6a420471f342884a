import FieldProgram
import Foundation
import Testing

/// The judge of the invoices finds each kind of mistake, and none where there is none.
struct InvoiceBookTests {
  /// - Parameter lines: the lines of the book, separated by commas. All programs have seen the same two invoices.
  private static func findings(_ lines: String) throws -> [String] {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let book = InvoiceBook(folder: folder.path)
    for line in lines.split(separator: ",") {
      let words = line.split(separator: " ")
      try book.note(try #require(UInt64(words[0])), String(words[1]))
    }
    for way in InvoiceBook.ways {
      try Data("closed\n00002-swift\n00001-curl".utf8).write(to: folder.appendingPathComponent("\(way).seen"))
    }
    return try book.findings()
  }

  @Test("one holder after the other, with all invoices seen by all, is right")
  func right() throws {
    #expect(try Self.findings("1 begins,1 00001-curl,4 begins,4 00002-swift,5 begins,5 closed") == [])
  }

  @Test(
    "each planted mistake is found",
    arguments: [
      ("1 begins,4 begins,1 00001-curl,4 00002-swift", "two had the lock at once"),
      ("1 begins,1 00001-curl,4 begins", "two had the lock at once"),
      ("4 begins,4 00001-curl,1 begins,1 00002-swift", "00002-swift was written under 1, after a holder with 4"),
      ("1 begins,1 00001-curl,4 begins,4 00001-swift", "00001-swift is the invoice number 2"),
      ("1 begins,1 00001-curl,4 begins,4 00002-curl", "python has seen other entries than were confirmed"),
    ])
  func planted(lines: String, finding: String) throws {
    #expect(try Self.findings(lines).contains { $0.hasPrefix(finding) })
  }
}
