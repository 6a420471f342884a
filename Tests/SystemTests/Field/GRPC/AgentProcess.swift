import Foundation
import Programs
import ShoalAdmin
import Testing

/// An agent as a process of its own that serves gRPC, on free ports.
struct AgentProcess {
  let program: StartedProgram
  /// Where the agent listens for other members.
  let endpoint: String
  let grpc: String
  let admin: AdminAddress
  let folder: String

  /// The file to which the agent has written its token.
  var tokenFile: String { "\(folder)/shoal/admin-\(admin.port).token" }

  /// Runs `body` beside a new agent, which ends with it.
  ///
  /// - Parameter folder: for the agent's files. It is made if it does not exist.
  static func run<Result>(
    named name: String, in folder: String, _ options: [String] = [], program: String = BuiltPrograms.shoal,
    _ body: (AgentProcess) async throws -> Result
  ) async throws -> Result {
    let agent = try await start(program, named: name, in: folder, options)
    do {
      let result = try await body(agent)
      await agent.end()
      return result
    } catch {
      await agent.end()
      throw error
    }
  }

  /// Starts an agent, and returns when it listens.
  private static func start(_ path: String, named name: String, in folder: String, _ options: [String]) async throws
    -> AgentProcess
  {
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    let log = StartedProgram.makePipe()
    let program = try StartedProgram(
      [
        // Services often start with this limit of open files.
        "/bin/sh", "-c", #"ulimit -S -n 1024; exec "$0" "$@""#, path, "agent", "--insecure", "--name",
        name, "--bind", "127.0.0.1:0", "--admin", "127.0.0.1:0",
        "--grpc", "127.0.0.1:0", "--copies", "2", "--store-limit", "64", "--tag", "role=test", "--tag",
        "service=\(name):80",
      ] + options, environment: ["HOME": folder, "XDG_STATE_HOME": folder], output: .null,
      errors: .handle(log.fileHandleForWriting))
    try log.fileHandleForWriting.close()
    let text = await firstText(of: log.fileHandleForReading) { $0.contains("control API on ") }
    guard let found = text.firstMatch(of: /listening on (\S+), gRPC on (\S+), control API on (\S+)/) else {
      program.send(SIGKILL)
      await program.end()
      throw Failure(description: "the agent \(name) has not started: \(text)")
    }
    return AgentProcess(
      program: program, endpoint: String(found.1), grpc: String(found.2), admin: try AdminAddress(String(found.3)),
      folder: folder)
  }

  private func end() async {
    program.send(SIGKILL)
    await program.end()
  }

  struct Failure: Error, CustomStringConvertible {
    let description: String
  }

  /// Reads until the text is as wanted, or ends. The rest is read too, so that the program can go on writing.
  private static func firstText(
    of handle: FileHandle, where isWanted: @escaping @Sendable (String) -> Bool
  ) async -> String {
    await withCheckedContinuation { continuation in
      Thread.detachNewThread {
        var text = ""
        var isDone = false
        while case let chunk = handle.availableData, !chunk.isEmpty {
          guard !isDone else { continue }
          text += String(decoding: chunk, as: UTF8.self)
          guard isWanted(text), text.hasSuffix("\n") else { continue }
          isDone = true
          continuation.resume(returning: text)
        }
        if !isDone { continuation.resume(returning: text) }
      }
    }
  }
}
