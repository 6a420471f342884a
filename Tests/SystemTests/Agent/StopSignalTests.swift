#if os(Linux)
import Foundation
import Programs
import Testing

/// One SIGTERM ends a program, whenever it comes.
@Suite(.timeLimit(.minutes(5))) struct StopSignalTests {
  @Test("an agent ends after a SIGTERM that comes just as it sets up its signals")
  func agent() async throws {
    try await withFolder { folder in
      for _ in 0..<5 {
        let agent = try StartedProgram(
          [BuiltPrograms.shoal, "agent", "--insecure", "--bind", "127.0.0.1:0", "--admin", "127.0.0.1:0"],
          environment: ["HOME": folder], output: .null, errors: .null)
        while !Task.isCancelled, !Self.handlesTermination(agent) { await Task.yield() }
        agent.send(SIGTERM)
        #expect(await end(of: agent) == .success)
      }
    }
  }

  @Test("shoal-bench compare ends with the programs that it has started, also after an earlier one")
  func compare() async throws {
    try await withFolder { folder in
      // Shoal's side runs first, and then this rival, which sends the signal.
      let rival = folder + "/rival"
      try Data("#!/bin/sh\nsleep 400 & echo $! > \(folder)/child; kill -TERM $PPID; wait\n".utf8)
        .write(to: URL(fileURLWithPath: rival))
      try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: rival)
      let bench = try StartedProgram(
        [BuiltPrograms.path(of: "shoal-bench"), "compare", "memberlist", "--program", rival]
          + ["--nodes", "2", "--pairs", "1", "--scenario", "converge"], output: .null, errors: .inherited)
      #expect(await end(of: bench) == .signal(SIGTERM))
      let child = try String(contentsOfFile: folder + "/child", encoding: .utf8).trimmingCharacters(in: .newlines)
      while !Task.isCancelled, ![nil, "Z"].contains(processState(child)) { await Task.yield() }
    }
  }

  /// Whether a program catches or ignores SIGTERM.
  private static func handlesTermination(_ program: StartedProgram) -> Bool {
    let status = (try? String(contentsOfFile: "/proc/\(program.processID)/status", encoding: .utf8)) ?? ""
    return status.split(separator: "\n").contains { line in
      (line.hasPrefix("SigIgn") || line.hasPrefix("SigCgt"))
        && (UInt64(line.suffix(16), radix: 16) ?? 0) & 1 << (SIGTERM - 1) != 0
    }
  }

  private func end(of program: StartedProgram) async -> StartedProgram.Ending {
    await withTaskCancellationHandler {
      await program.end()
    } onCancel: {
      program.send(SIGKILL)
    }
  }
}
#endif
