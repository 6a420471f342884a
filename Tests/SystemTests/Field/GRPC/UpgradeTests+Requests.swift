import Programs
import TestSupport
import Testing

extension FieldTests.UpgradeTests {
  @Test("concurrent requests to and from a member of the last release each get their own reply")
  func concurrentRequests() async throws {
    let former = try #require(BuiltPrograms.lastRelease)
    try await withFolder { folder in
      try await AgentProcess.run(named: "a", in: "\(folder)/a") { a in
        try await AgentProcess.run(named: "b", in: "\(folder)/b", ["--seed", a.endpoint], program: former) { b in
          _ = try await PythonProgram.run(
            try ProjectFile.text("Tests/SystemTests/Field/GRPC/echo.py"), in: folder,
            environment: ["a": "\(a.grpc) \(a.tokenFile)", "b": "\(b.grpc) \(b.tokenFile)"])
        }
      }
    }
  }
}
