#if Tools
import Foundation

/// The reports that `shoal-bench results` has saved in a folder, and the verdict on each goal.
package struct SavedResults {
  /// The reports by the names of their entries.
  let reports: [String: Report]
  let verdicts: [Goal.Verdict]

  package init(folder: String) throws {
    var reports: [String: Report] = [:]
    for entry in SeriesEntry.results where FileManager.default.fileExists(atPath: "\(folder)/\(entry.name).json") {
      reports[entry.name] = try Report(path: "\(folder)/\(entry.name).json")
    }
    self.reports = reports
    verdicts = try Goal.all.map { try $0.verdict(in: reports) }
  }
}
#endif
