import Foundation

/// A program that was run to its end, and what it wrote.
package struct FinishedProgram {
  package let status: Int32
  package let text: String
  package let errors: String

  /// Runs a program with nothing but the given environment.
  ///
  /// - Parameters:
  ///   - command: the program's path, and its arguments.
  ///   - meanwhile: runs while the program runs, and may end it. Gets the path of the program's output.
  package static func run(
    _ command: [String], environment: [String: String] = [:],
    meanwhile: (_ program: StartedProgram, _ out: String) async throws -> Void = { _, _ in }
  ) async throws -> FinishedProgram {
    try await withFolder { folder in
      let (out, errors) = (folder + "/out", folder + "/errors")
      for path in [out, errors] { try Data().write(to: URL(fileURLWithPath: path)) }
      let outHandle = try FileHandle(forWritingTo: URL(fileURLWithPath: out))
      let errorHandle = try FileHandle(forWritingTo: URL(fileURLWithPath: errors))
      // The home folder is empty, so that the program finds no tokens. The test's own environment takes precedence.
      let program = try StartedProgram(
        command, environment: ["HOME": folder].merging(environment) { $1 }, output: .handle(outHandle),
        errors: .handle(errorHandle))
      do { try await meanwhile(program, out) } catch {
        program.send(SIGKILL)
        await program.end()
        throw error
      }
      let ending = await withTaskCancellationHandler {
        await program.end()
      } onCancel: {
        program.send(SIGKILL)
      }
      try Task.checkCancellation()
      guard case .status(let status) = ending else { throw Killed(command: command, ending: ending) }
      return FinishedProgram(
        status: status, text: try String(contentsOfFile: out, encoding: .utf8),
        errors: try String(contentsOfFile: errors, encoding: .utf8))
    }
  }

  private struct Killed: Error {
    let command: [String]
    let ending: StartedProgram.Ending
  }
}

/// Runs `body` with a temporary folder, which is removed afterwards.
package func withFolder<Result>(_ body: (String) async throws -> Result) async throws -> Result {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-\(UUID().uuidString)").path
  try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(atPath: folder) }
  return try await body(folder)
}
