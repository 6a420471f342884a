import Foundation
import Programs

/// The Swift programs that field tests start on their machines. The first argument chooses one, and the others are its
/// own.
@main enum FieldProgram {
  static func command(_ arguments: String...) -> [String] { [BuiltPrograms.path(of: "FieldProgram")] + arguments }

  static func main() async throws {
    let arguments = ProcessInfo.processInfo.arguments
    switch arguments[1] {
    case "crowd": try await CrowdProcess.run(at: arguments[2])
    case "pool": try await LargePoolProcess.run(arguments[2])
    case "journals":
      try await JournalProcess.run(JSONDecoder().decode(JournalProcess.Settings.self, from: Data(arguments[2].utf8)))
    default:
      try await InvoiceService.run(JSONDecoder().decode(InvoiceService.Settings.self, from: Data(arguments[2].utf8)))
    }
  }
}
