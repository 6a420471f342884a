import Foundation
import Programs
import Testing

extension LoadTests {
  /// The allocations of messages, requests and writes between real members. Only glibc lets them be counted.
  @Suite(.timeLimit(.minutes(5))) struct BudgetTests {
    #if os(Linux)
    @Test(
      "a call stays within its budget of allocations",
      arguments: [
        ("message", 400_000, 1), ("request", 2_000, 50), ("inline", 2_000, 42), ("concurrent", 25_600, 15),
        ("write", 12_800, 50),
        ("owner", 12_800, 34),
      ])
    func allocations(call: String, count: Int, limit: Double) async throws {
      let run = try await FinishedProgram.run([BuiltPrograms.path(of: "CallWorkload"), call, "\(count)"])
      try #require(run.status == 0, "\(run.errors)")
      let allocations = try JSONDecoder().decode([Double].self, from: run.output)[2]
      #expect(allocations > 0 && allocations <= limit)
    }
    #endif
  }
}
