import Programs
import ShoalBench
import Testing

/// The benchmark of one member among stand-ins.
@Suite struct ScaleTests {
  private func scale(_ members: Int) async throws -> (String) throws -> Double {
    let report = try await withFolder { folder in
      let words = ["scale", "--members", "\(members)", "--runs", "1", "--json", "\(folder)/scale.json"]
      let result = try await FinishedProgram.run([BuiltPrograms.path(of: "shoal-bench")] + words)
      try #require(result.status == 0, "\(result.errors)")
      return try Report(path: "\(folder)/scale.json")
    }
    return { try #require(report.metrics[$0]?.p50) }
  }

  @Test("among 2,000 stand-ins, a member sends as many packets as in the full simulation")
  func sameAsSimulation() async throws {
    let figure = try await scale(2_000)
    let idle = try Experiment("steady --nodes 2000 --runs 1 --duration 5").run().figures(.packetsPerNodeSecond)
    let update = try Experiment("disseminate --nodes 2000 --runs 1").run().figures(.transmissionsPerMember)
    #expect(abs(try figure("packets_per_node_second") - #require(idle.mean)) < 0.1)
    // The simulation counts the copies of an update. Each copy is acknowledged by one more packet.
    #expect(abs(try figure("packets_per_update") - 2 * #require(update.mean)) < 0.5)
  }

  @Test("with default limits, a member joins 100,000 others, follows their restarts, and stays under 25 MB")
  func hundredThousand() async throws {
    let figure = try await scale(100_000)
    #expect((5e6...25e6).contains(try figure("memory_bytes")))
    #expect(try figure("join_bytes") < 100 * 100_000)
    #expect(try figure("repair_bytes") < 2_000_000)
  }
}
