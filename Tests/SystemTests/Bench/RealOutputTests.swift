import Foundation
import Programs
import ShoalBench
import Testing

/// What the benchmark prints and writes about real members.
@Suite(.timeLimit(.minutes(5))) struct RealOutputTests {
  private func bench(_ line: String, statuses: [Int32] = [0]) async throws -> FinishedProgram {
    let result = try await FinishedProgram.run(
      [BuiltPrograms.path(of: "shoal-bench")] + line.split(separator: " ").map(String.init))
    try #require(statuses.contains(result.status), "\(result.text)\(result.errors)")
    return result
  }

  private func text(_ path: String) throws -> String { try String(contentsOfFile: path, encoding: .utf8) }

  /// The figures of the times at which the curves in a CSV file reach a share.
  private func figures(ofCurves path: String, at percent: Int) throws -> Figures {
    let rows = try text(path).split(separator: "\n").dropFirst().map {
      $0.split(separator: ",").suffix(3).compactMap { Double($0) }
    }
    return Figures(of: rows.filter { $0[0] == (Double(percent) * $0[1] / 100).rounded(.up) }.map { $0[2] }, unit: "s")
  }

  @Test("real members draw the curves too", arguments: ["converge", "disseminate --duration 1"])
  func real(command: String) async throws {
    try await withFolder { folder in
      // On a busy machine the run is not valid, and the status is 1.
      let files = "--csv \(folder)/a.csv --json \(folder)/a.json"
      _ = try await bench(
        "\(command) --nodes 5 --runs 1 --preset local --transport loopback \(files)", statuses: [0, 1])
      let table = try Report(path: "\(folder)/a.json").figures(command == "converge" ? .timeToOneView : .t100)
      #expect(try table.n == 1 && figures(ofCurves: "\(folder)/a.csv", at: 100) == table)
    }
  }
}
