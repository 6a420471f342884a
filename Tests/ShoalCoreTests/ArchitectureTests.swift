import Foundation
import Testing

/// The page on the architecture, against the sources that it names.
@Suite struct ArchitectureTests {
  private static func declares(_ member: Substring, in source: Source) -> Bool {
    let beginnings = ["func \(member)(", "func \(member)<", "var \(member):", "enum \(member) {"]
    return source.code.contains { line in beginnings.contains(where: line.contains) }
  }

  @Test("every type and function that the page names exists")
  func symbols() throws {
    let page = try String(
      contentsOf: Source.root.appendingPathComponent("docs/internals/ARCHITECTURE.md"), encoding: .utf8)
    let sources = try Source.all(in: "Sources").map { (file: $0, types: $0.defined.union($0.extended)) }
    let symbols = page.matches(of: /`([A-Z]\w+)(?:\.(\w+))?`/).map(\.output)
    let missing = symbols.filter { _, type, member in
      let files = sources.filter { $0.types.contains(type) }.map(\.file)
      guard let member else { return files.isEmpty }
      return !files.contains { Self.declares(member, in: $0) }
    }
    #expect(symbols.count > 50)
    #expect(missing.map(\.0) == [])
  }
}
