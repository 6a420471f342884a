import Foundation
import Programs
import ShoalBench
import Testing

/// What the benchmark prints and writes about real members.
@Suite(.timeLimit(.minutes(5))) struct RealOutputTests {
  @Test("real members draw the curves too", arguments: ["converge", "disseminate --duration 1"])
  func real(command: String) async throws {
    try await withFolder { folder in
      let line =
        "\(command) --nodes 5 --runs 1 --preset local --transport loopback --csv \(folder)/a.csv --json \(folder)/a.json"
      let run = try await FinishedProgram.run(
        [BuiltPrograms.path(of: "shoal-bench")] + line.split(separator: " ").map(String.init))
      // On a busy machine the run is not valid, and the status is 1.
      try #require([0, 1].contains(run.status), "\(run.text)\(run.errors)")
      // The last columns of a curve are the members reached, all members, and the time.
      let ends = try String(contentsOfFile: "\(folder)/a.csv", encoding: .utf8).split(separator: "\n").dropFirst()
        .map { $0.split(separator: ",").suffix(3).compactMap { Double($0) } }.filter { $0[0] == $0[1] }
      let table = try Report(path: "\(folder)/a.json").figures(command == "converge" ? .timeToOneView : .t100)
      #expect(table.n == 1 && Figures(of: ends.map { $0[2] }, unit: "s") == table)
    }
  }
}
