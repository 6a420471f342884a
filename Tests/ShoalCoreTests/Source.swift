import Foundation

/// A source file of this project, read as text.
struct Source {
  let path: String
  /// Each line up to its first string. Comments are empty lines.
  let code: [Substring]
  var folder: String { String(path.split(separator: "/").first ?? "") }

  init(_ path: String, text: String) {
    self.path = path
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    func isComment(_ line: Substring) -> Bool { line.drop { $0 == " " }.hasPrefix("//") }
    code = lines.map { isComment($0) ? "" : $0.prefix { $0 != "\"" } }
  }

  private static func words(of line: Substring) -> [Substring] {
    line.split { !$0.isLetter && !$0.isNumber && $0 != "_" }
  }

  /// Types that are declared at the top of the file.
  var defined: Set<Substring> {
    Set(
      code.compactMap { line in
        guard !line.hasPrefix(" ") else { return nil }
        let words = Self.words(of: line)
        let keyword = words.firstIndex { ["struct", "class", "enum", "protocol", "typealias"].contains($0) }
        return keyword.flatMap { words.indices.contains($0 + 1) ? words[$0 + 1] : nil }
      })
  }

  /// Types that the file extends.
  var extended: Set<Substring> {
    Set(code.filter { $0.hasPrefix("extension ") }.compactMap { Self.words(of: $0).dropFirst().first })
  }

  var used: Set<Substring> { Set(code.flatMap(Self.words).filter { $0.first?.isUppercase == true }) }

  static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appendingPathComponent("../..").standardizedFileURL

  static func all(in folder: String) throws -> [Source] {
    let root = root.appendingPathComponent(folder)
    return try FileManager.default.subpathsOfDirectory(atPath: root.path).sorted()
      .filter { $0.hasSuffix(".swift") }
      .map { Source($0, text: try String(contentsOf: root.appendingPathComponent($0), encoding: .utf8)) }
  }
}
