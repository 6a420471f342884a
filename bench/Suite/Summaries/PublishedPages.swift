#if Tools
import Foundation

/// The pages that are written from the reports and the templates in one folder.
///
/// | template | becomes |
/// |---|---|
/// | `misses.md.in` | a section of README.md in the folder, which has all goals and reports |
/// | `RESULTS.md.in` | RESULTS.md beside the folder |
/// | `figures.md.in` | the part of the project's README.md between the comments `begin figures` and `end figures` |
package enum PublishedPages {
  /// Returns the path and the text of each page. A page whose template is missing is left out.
  package static func all(from folder: String) throws -> [(path: String, text: String)] {
    let results = try SavedResults(folder: folder)
    func filled(_ name: String) throws -> String? {
      guard let template = FileManager.default.contents(atPath: "\(folder)/\(name)") else { return nil }
      return try ResultsPage.text(of: String(decoding: template, as: UTF8.self), from: results)
    }
    let reports = ReportsPage(results, misses: try filled("misses.md.in") ?? "")
    var pages = [(path: "\(folder)/\(ReportsPage.fileName)", text: reports.text)]
    let bench = URL(fileURLWithPath: folder).deletingLastPathComponent()
    if let text = try filled("RESULTS.md.in") { pages.append((bench.path + "/RESULTS.md", text)) }
    if let figures = try filled("figures.md.in") {
      let path = bench.deletingLastPathComponent().path + "/README.md"
      pages.append((path, try readme(at: path, with: figures)))
    }
    return pages
  }

  private static func readme(at path: String, with figures: String) throws -> String {
    let text = String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    guard let part = text.firstMatch(of: /(?s)(<!-- begin figures[^\n]*\n).*?(<!-- end figures -->)/) else {
      throw StepFailure("\(path) lacks the comments <!-- begin figures --> and <!-- end figures -->; add them.")
    }
    return text.replacingCharacters(in: part.range, with: "\(part.1)\n\(figures)\n\(part.2)")
  }
}
#endif
