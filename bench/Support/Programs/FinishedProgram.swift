package import Foundation
import Synchronization

/// A program that was run to its end, and what it wrote.
package struct FinishedProgram: Sendable {
  package let ending: StartedProgram.Ending
  package let text: String
  package let errors: String

  /// The exit status, or -1 after a signal.
  package var status: Int32 { if case .status(let status) = ending { status } else { -1 } }
  package var isSuccess: Bool { ending == .success }
  package var output: Data { Data(text.utf8) }

  /// Runs a program, and blocks until it has ended.
  ///
  /// - Parameters:
  ///   - environment: the complete environment of the program, or nil for that of this process.
  ///   - start: calls its argument, which starts the program.
  ///   - meanwhile: called five times a second.
  ///   - wait: waits for the program, which has closed its output.
  package static func runBlocking(
    _ command: [String], environment: [String: String]? = nil,
    start: (() throws -> StartedProgram) throws -> StartedProgram = { try $0() }, meanwhile: () -> Void = {},
    wait: (StartedProgram) -> StartedProgram.Ending = { $0.wait() }
  ) throws -> FinishedProgram {
    let pipes = [StartedProgram.makePipe(), StartedProgram.makePipe()]
    let program = try start {
      try StartedProgram(
        command, environment: environment, output: .handle(pipes[0].fileHandleForWriting),
        errors: .handle(pipes[1].fileHandleForWriting))
    }
    // Reads both pipes at once, because the program would wait if one of them were full.
    let texts = Mutex(["", ""])
    let reading = DispatchGroup()
    for (number, pipe) in pipes.enumerated() {
      try pipe.fileHandleForWriting.close()
      reading.enter()
      Thread.detachNewThread {
        let data = (try? pipe.fileHandleForReading.readToEnd()) ?? Data()
        texts.withLock { $0[number] = String(decoding: data, as: UTF8.self) }
        reading.leave()
      }
    }
    while reading.wait(timeout: .now() + .milliseconds(200)) == .timedOut { meanwhile() }
    let said = texts.withLock { $0 }
    return FinishedProgram(ending: wait(program), text: said[0], errors: said[1])
  }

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
      guard case .status = ending else { throw Killed(command: command, ending: ending) }
      return FinishedProgram(
        ending: ending, text: try String(contentsOfFile: out, encoding: .utf8),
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
