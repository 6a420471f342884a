import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// An agent that keeps stores, and how a shell's commands find it.
struct LockMachine {
  let agent: AgentHarness
  let environment: [String: String]
  /// A folder that all commands of a test share.
  let folder: String

  static func run(_ body: (LockMachine) async throws -> Void) async throws {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 20
    try await AgentHarness.run(placement: placement) { agent in
      let token = try #require(agent.server.writtenTokenFile)
      let path = URL(fileURLWithPath: BuiltPrograms.shoal).deletingLastPathComponent().path
      try await withFolder { folder in
        try await body(
          LockMachine(
            agent: agent,
            environment: [
              "SHOAL_ADMIN": "\(agent.server.address)", "SHOAL_TOKEN_FILE": token, "PATH": "\(path):/usr/bin:/bin",
            ], folder: folder))
      }
    }
  }

  /// A line of a script that waits until a file is in the shared folder, or until the test has ended.
  static func waiting(for file: String) -> String { "while [ -d $0 ] && [ ! -e $0/\(file) ]; do sleep 0.1; done" }

  /// Runs `shoal` with arguments as a shell would split them, and `sh -c SCRIPT FOLDER` as the command.
  func shoal(
    _ arguments: String, _ script: String,
    meanwhile: (_ program: StartedProgram, _ out: String) async throws -> Void = { _, _ in }
  ) async throws -> FinishedProgram {
    try await FinishedProgram.run(command(arguments, script), environment: environment, meanwhile: meanwhile)
  }

  func command(_ arguments: String, _ script: String) -> [String] {
    [BuiltPrograms.shoal] + arguments.split(separator: " ").map(String.init) + ["--", "/bin/sh", "-c", script, folder]
  }

  func create(_ file: String, _ text: String = "") throws {
    try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder)/\(file)"))
  }

  func lines(_ file: String) -> [String] {
    ((try? String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)) ?? "").split(separator: "\n").map(String.init)
  }

  /// Waits until a file has lines.
  func waits(for file: String, lines count: Int = 1) async throws {
    #expect(try await agent.waits { lines(file).count >= count })
  }
}
