import ShoalBench
import TestSupport
import Testing

/// Where the time of a scenario went.
@Suite struct PhaseTests {
  private func report(_ line: String) async throws -> Report {
    try await onOwnThread { try Experiment("\(line) --nodes 24 --runs 5").run() }
  }

  @Test(
    "the phases add up to the scenario's time, and a slower setting lengthens its phase",
    arguments: [
      ("converge", Metric.timeToOneView, "--latency", "5ms"), ("converge --loss 1%", .timeToOneView, "--loss", "10%"),
      ("disseminate", .t100, "--latency", "5ms"),
      ("disseminate --preset classic --set detection.probeInterval=1min", .t100, "gossip.interval", "1s"),
      ("metadata --bandwidth 10Mbit", .t100, "--bandwidth", "1Mbit"), ("leave", .leftEverywhere, "--latency", "5ms"),
      ("detect", .deadEverywhere, "detection.probeInterval", "4s"),
      ("detect", .deadEverywhere, "detection.toleratedFreeze", "4s"),
      ("coordinator", .timeToOneCoordinator, "coordination.settleTime", "3s"),
      ("coordinator --crash killed --quorum 3", .timeToOneCoordinator, "coordination.leaseTime", "6s"),
      ("coordinator --quorum 3", .timeToOneCoordinator, "coordination.settleTime", "1s"),
      ("detect --preset classic", .deadEverywhere, "detection.probeInterval", "3s"),
      ("split --duration 20s", .timeToOneView, "--latency", "20ms"),
      ("churn --duration 2s", .deadEverywhere, "detection.toleratedFreeze", "4s"),
      ("pause --duration 30s", .timeToOneView, "--latency", "20ms"),
      ("isolate", .timeToOneView, "--latency", "20ms"),
      ("outage --duration 40s", .timeToOneView, "--latency", "20ms"),
      ("anomaly", .deadEverywhere, "detection.toleratedFreeze", "4s"),
      ("rapid --duration 10s", .removed, "detection.toleratedFreeze", "4s"),
    ])
  func phases(command: String, metric: Metric, setting: String, value: String) async throws {
    let usual = try await report(command)
    let raised = try await report("\(command) \(setting.hasPrefix("--") ? "\(setting) " : "--set \(setting)=")\(value)")
    let lengths = try [usual, raised].map { report in
      let phases = try #require(report.phases)
      if metric != .removed { #expect(abs(phases.total - (try #require(report.figures(metric).p50))) < 1e-6) }
      #expect(!phases.contains { $0.name.contains("scenario") && $0.seconds > 1e-6 })
      return phases.filter { $0.setting == setting }.total
    }
    #expect(lengths[1] > 1.3 * lengths[0] && lengths[1] > 0, "\(usual.phases ?? []) \(raised.phases ?? [])")
  }

  @Test(
    "with many events in a run, the phases are those of the median and of the slowest one",
    arguments: [
      ("disseminate --rate 70", Metric.t100), ("disseminate --rate 20 --loss 10% --latency 20ms", .t100),
      ("disseminate --rate 20 --preset classic", .t100), ("churn --duration 20s", .deadEverywhere),
    ])
  func events(command: String, metric: Metric) async throws {
    let report = try await report(command)
    let figures = report.figures(metric)
    for (phases, time) in [(report.phases, figures.p50), (report.worstPhases, figures.max)] {
      #expect(abs(try #require(phases).total - (try #require(time))) < 1e-6)
      #expect(phases?.contains { $0.name.contains("scenario") && $0.seconds > 1e-6 } == false, "\(phases ?? [])")
    }
  }

  @Test("in a busy cluster, the median update waits for its batch, and not for the network")
  func batches() async throws {
    let phases = try #require(try await report("disseminate --rate 70").phases)
    #expect(phases.max { $0.seconds < $1.seconds }?.name == "updates are batched", "\(phases)")
  }
}
