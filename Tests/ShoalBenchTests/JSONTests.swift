import Foundation
import Programs
import ShoalBench
import Testing

/// The commands that lay out their own tables also write their figures as JSON.
@Suite struct JSONTests {
  private func bench(_ line: String) async throws -> FinishedProgram {
    try await FinishedProgram.run([BuiltPrograms.path(of: "shoal-bench")] + line.split(separator: " ").map(String.init))
  }

  @Test(
    "standard output has only the report, with numbers",
    arguments: [
      ("ablation --nodes 24 --runs 1 --without jury", "without jury: idle traffic"),
      ("identities --nodes 20 --runs 1", "identities_idle_bytes"), ("crdt --nodes 5 --restarts 100", "update_2_time"),
      ("placement --nodes 5", "join_shoal_copies_made"),
    ])
  func report(line: String, metric: String) async throws {
    let program = try await bench("\(line) --json -")
    #expect(try Report(Data(program.text.utf8), name: program.errors).metrics[metric]?.p50 ?? 0 > 0)
  }

  @Test("goals --hold fails on a goal that an earlier report met, and not on one that it missed too")
  func hold() async throws {
    try await withFolder { folder in
      // Classic SWIM misses this goal, and Shoal meets it.
      let goals = "goals --quick --only wan"
      for preset in ["lan", "classic"] {
        #expect(try await bench("\(goals) --preset \(preset) --json \(folder)/\(preset)").status == 0)
      }
      let lost = try await bench("\(goals) --preset classic --hold \(folder)/lan")
      #expect(lost.status == 1 && lost.errors.contains("No longer met: one update"))
      #expect(try await bench("\(goals) --preset classic --hold \(folder)/classic").status == 0)
    }
  }
}
