import Foundation
import Programs
import TestSupport
import Testing

extension LoadTests {
  /// Many calls of programs in Python, over HTTP and gRPC.
  @Suite struct ClientLoadTests {
    @Test("1,000 clients wait at one agent, and neither the holder nor operators are disturbed")
    func waiters() async throws {
      try await withFolder { folder in
        try await AgentProcess.run(named: "a", in: "\(folder)/a") { a in
          _ = try await PythonProgram.run(
            try ProjectFile.text("Tests/SystemTests/Field/GRPC/load.py"), in: folder,
            environment: [
              "SHOAL_TEST_A": a.grpc, "SHOAL_TEST_ADMIN": "\(a.admin)", "SHOAL_TEST_TOKEN_FILE": a.tokenFile,
            ])
        }
      }
    }

    @Test("an agent that is stopped while clients connect ends with status 0")
    func stops() async throws {
      try await withFolder { folder in
        _ = try await PythonProgram.run(
          try ProjectFile.text("Tests/SystemTests/Field/GRPC/stops.py"), in: folder,
          environment: ["SHOAL_TEST_PROGRAM": BuiltPrograms.shoal])
      }
    }

    @Test("odd input to every route and call stops neither /live nor later messages")
    func fuzz() async throws {
      try await withFolder { folder in
        let token = String(repeating: "t", count: 32)
        try token.write(toFile: "\(folder)/tokens", atomically: true, encoding: .utf8)
        let options = ["--admin-token-file", "\(folder)/tokens"]
        try await AgentProcess.run(named: "a", in: "\(folder)/a", options) { a in
          try await AgentProcess.run(named: "b", in: "\(folder)/b", options + ["--seed", a.endpoint]) { b in
            let agents = [
              "SHOAL_TEST_A": a.grpc, "SHOAL_TEST_B": b.grpc, "SHOAL_TEST_ADMIN": "\(a.admin)",
              "SHOAL_TEST_TOKEN": token,
            ]
            let choices = ProcessInfo.processInfo.environment.filter { $0.key.hasPrefix("SHOAL_FUZZ_") }
            print(
              try await PythonProgram.run(
                try ProjectFile.text("Tests/SystemTests/Field/GRPC/fuzz.py"), in: folder,
                environment: agents.merging(choices) { $1 }))
          }
        }
      }
    }
  }
}
