import Foundation
import Programs
import ShoalBench
import TestSupport
import Testing

/// Small runs on real sockets, one at a time. The results must hold on a busy machine too.
@Suite(.serialized) struct RealNodeTests {
  private func report(_ line: String) async throws -> Report {
    let experiment = try Experiment("\(line) --transport loopback --preset local --runs 1")
    return try await onOwnThread { try experiment.run() }
  }

  @Test("nodes on sockets reach one view, and what they use of the machine is told")
  func converge() async throws {
    let report = try await report("converge --nodes 5")
    #expect(try #require(report.figures(.timeToOneView).max) > 0)
    #expect(try #require(report.figures(.cpuSeconds).max) > 0)
    #expect(try #require(report.figures(.seedBytes).max) < #require(report.figures(.totalBytes).max))
    #expect(report.transport == "loopback" && report.date != nil)
    #if os(Linux)
    #expect(try #require(report.figures(.allocationsPerNodeSecond).max) > 0)
    #endif
  }

  @Test("a node that falls silent, and one that is killed, are found dead everywhere", arguments: ["mute", "killed"])
  func detect(crash: String) async throws {
    let report = try await report("detect --nodes 5 --crash \(crash)")
    let suspected = try #require(report.figures(.firstSuspect).max)
    let first = try #require(report.figures(.firstDead).max)
    let everywhere = try #require(report.figures(.deadEverywhere).max)
    #expect(0 < suspected && suspected <= first && first <= everywhere)
  }

  @Test(
    "a killed coordinator is followed by another one, and with a quorum never by two", arguments: ["", "--quorum 3"])
  func failover(quorum: String) async throws {
    let report = try await report("coordinator --nodes 5 --crash killed \(quorum)")
    let first = try #require(report.figures(.timeToNextReign).max)
    #expect(
      try #require(report.figures(.firstDead).max) > 0 && first <= #require(report.figures(.timeToOneCoordinator).max))
    if !quorum.isEmpty { #expect(report.figures(.overlap).max == 0) }
  }

  @Test("a goodbye is heard by all others, and nobody takes it for a death")
  func leave() async throws {
    let report = try await report("leave --nodes 6")
    #expect(try #require(report.figures(.leftEverywhere).max) > 0)
    #expect(report.figures(.falseDeaths).max == 0)
  }

  @Test("an update reaches everybody, at a copy for each at least")
  func disseminate() async throws {
    let report = try await report("disseminate --nodes 6 --duration 1")
    #expect(try #require(report.figures(.t50).max) <= #require(report.figures(.t100).max))
    #expect(try #require(report.figures(.transmissionsPerMember).mean) >= 1)
  }

  @Test("after a split there is one view again")
  func split() async throws {
    #expect(try await report("split --nodes 6 --duration 12").figures(.timeToOneView).n == 1)
  }
}
