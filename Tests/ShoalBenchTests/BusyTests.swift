import ArgumentParser
import Foundation
import Programs
import ShoalBench
import Testing

/// The commands and options that measure busy and firewalled clusters.
@Suite struct BusyTests {
  private func bench(_ line: String) async throws -> String {
    let result = try await FinishedProgram.run(
      [BuiltPrograms.path(of: "shoal-bench")] + line.split(separator: " ").map(String.init))
    try #require(result.status == 0, "\(result.text)\(result.errors)")
    return result.text
  }

  @Test("busy prints a row for each rate, and draws both systems in each panel")
  func busy() async throws {
    try await withFolder { folder in
      let output = try await bench("busy --nodes 10 --runs 1 --svg \(folder)/a.svg --json \(folder)/a.json")
      #expect(output.contains("| 1 among 10 members |") && output.contains("| 100 among 10 members, 5 % loss |"))
      #expect(output.contains("| a failover ends among 10 members |"))
      let ratios = try Report(path: "\(folder)/a.json").figures(Metric("worst_delay_over_classic", "1"))
      #expect(ratios.n == 8 && ratios.max ?? 1 < 1)
      let image = try String(contentsOfFile: "\(folder)/a.svg", encoding: .utf8)
      // Three measures, with and without loss.
      #expect(image.ranges(of: "<polyline").count == 2 * 6 && !image.contains(/nan|inf/))
    }
  }

  @Test(
    "a background is named and changes the run, and all running members still learn of the event",
    arguments: [("detect", Metric.deadEverywhere), ("leave", .leftEverywhere), ("coordinator", .timeToOneCoordinator)],
    [("--amid-updates 50", "amid 50 updates a second"), ("--amid-deploy 1", "amid a deploy of 1 member a second")])
  func background(scenario: (command: String, metric: Metric), background: (option: String, words: String)) async throws
  {
    let idle = "\(scenario.command) --nodes 20 --runs 2"
    let output = try await bench("\(idle) \(background.option)")
    #expect(output.contains(background.words), "\(output)")
    #expect(output.contains(/100 % ┤.*█/) && !output.contains("time limit"), "\(output)")
    let busy = try Experiment("\(idle) \(background.option)").run().figures(scenario.metric)
    #expect(busy.n == 2)
    #expect(try busy != Experiment(idle).run().figures(scenario.metric))
  }

  @Test("a deploy that has no member to replace is refused")
  func emptyDeploy() {
    let error = #expect(throws: (any Error).self) { try Experiment("detect --nodes 3 --amid-deploy 1").run() }
    #expect(error.map { ShoalBench.message(for: $0) }?.contains("raise --nodes") == true)
  }

  @Test("among firewalled tiers only the crashed worker dies, and the phases begin with its crash")
  func tiers() async throws {
    let output = try await bench("tiers --nodes 30 --duration 20 --runs 1")
    #expect(output.hasSuffix("no healthy member was declared dead.\n"), "\(output)")
    #expect(output.contains(/suspicion +\S+ m?s +detection/), "\(output)")
  }
}
