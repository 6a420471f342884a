import Shoal
import ShoalAdmin
import ShoalTesting
import Testing

/// What `shoal incident` makes of faults whose cause is known.
@Suite(.timeLimit(.minutes(20))) struct IncidentTests {
  /// Plays a fault among seven members, and asks one of them about it 40 s later.
  private func incident(
    seed: UInt64, _ fault: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws -> IncidentReport {
    try await TestCluster.run(members: 7, seed: seed) { cluster in
      cluster.setClock(of: 1, offset: .seconds(3_600))
      try await cluster.run(for: .seconds(30))
      let start = cluster.elapsed
      try await fault(cluster)
      try await cluster.run(for: .seconds(40))
      return await IncidentReport(cluster[3], seconds: (cluster.elapsed - start) / .seconds(1) + 10)
    }
  }

  private func summary(_ report: IncidentReport) -> [String] {
    report.causes.map { "\($0.kind) \($0.members.joined(separator: " "))" }
  }

  private static func cut(_ side: [Int], for seconds: Int, in cluster: TestCluster) async throws {
    cluster.partition(side, from: (0..<7).filter { !side.contains($0) })
    try await cluster.run(for: .seconds(seconds))
    cluster.heal()
  }

  @Test("an idle member records nothing")
  func idle() async throws {
    let report = try await incident(seed: 1) { _ in }
    #expect(report.histories.map(\.observations) == Array(repeating: [], count: 7))
    #expect(report.causes == [] && report.missing == [] && report.settings == [] && report.names.first == "node-0")
  }

  @Test(
    "a crash, a leave and a restart are told apart, and a silent machine is unknown",
    arguments: 1...3 as ClosedRange<UInt64>)
  func ends(seed: UInt64) async throws {
    let report = try await incident(seed: seed) { cluster in
      await cluster.crash(0)
      try await cluster.run(for: .seconds(10))
      await cluster.leave(5)
      try await cluster.run(for: .seconds(10))
      await cluster.powerOff(6)
      try await cluster.run(for: .seconds(10))
      _ = try await cluster.restart(4)
    }
    #expect(summary(report) == ["crash node-0", "leave node-5", "unknown node-6", "crash node-4", "restart node-4"])
    #expect(report.deaths == ["node-0", "node-6"] && report.failovers.count == 1)
    #expect(report.missing.map(\.name) == ["node-0", "node-6"])
  }

  @Test(
    "a pause and a freeze are told apart, on one time axis despite a wrong clock", arguments: [false, true],
    1...3 as ClosedRange<UInt64>)
  func stalls(isFrozen: Bool, seed: UInt64) async throws {
    let report = try await incident(seed: seed) { cluster in
      cluster.pause(1)
      try await Self.cut(isFrozen ? [1] : [], for: 6, in: cluster)
      cluster.resume(1)
    }
    try #require(summary(report) == [isFrozen ? "freeze node-1" : "pause node-1"])
    #expect(abs(report.causes[0].start - 10) < 0.6 && abs((report.causes[0].end ?? 0) - 16) < 0.1)
    #expect(report.deaths == (isFrozen ? ["node-1"] : []) && report.failovers == [])
  }

  @Test(
    "a partition names its smaller side", arguments: [[6], [0, 3], [4, 5, 6]],
    1...3 as ClosedRange<UInt64>)
  func partition(side: [Int], seed: UInt64) async throws {
    let report = try await incident(seed: seed) { try await Self.cut(side, for: 12, in: $0) }
    let names = side.map { "node-\($0)" }
    try #require(summary(report) == ["partition \(names.joined(separator: " "))"])
    #expect(abs(report.causes[0].start - 10) < 1 && (22...30).contains(report.causes[0].end ?? 0))
    #expect(report.deaths.sorted() == names && report.failovers.isEmpty != side.contains(0))
  }

  @Test("a short cut never names a healthy member that the other one has missed", arguments: [3, 7])
  func shortCut(members: Int) async throws {
    var found = 0
    for seed in 1...40 as ClosedRange<UInt64> {
      let report = try await TestCluster.run(members: members, seed: seed) { cluster in
        try await cluster.run(for: .seconds(30) + .milliseconds(seed * 37))
        cluster.partition([2], from: (0..<members).filter { $0 != 2 })
        try await cluster.run(for: .milliseconds(800 + seed * 25))
        cluster.heal()
        try await cluster.run(for: .seconds(10))
        return await IncidentReport(cluster[0], seconds: 20)
      }
      #expect(
        report.causes.allSatisfy { $0.members == ["node-2"] }, "seed \(seed): \(report.causes), \(report.histories)")
      found += report.causes.count
    }
    #expect(found >= 10)
  }

  @Test("where helpers are switched off, a prober is not blamed for reaching none")
  func noHelpers() async throws {
    let withoutHelpers: @Sendable (inout MeshConfiguration) -> Void = { $0.detection.indirectProbeCount = 0 }
    var causes: [IncidentCause] = []
    for seed in 1...40 as ClosedRange<UInt64> {
      causes += try await TestCluster.run(members: 3, seed: seed, configure: withoutHelpers) { cluster in
        try await cluster.run(for: .seconds(30) + .milliseconds(seed * 37))
        cluster.partition([2], from: [0, 1])
        try await cluster.run(for: .milliseconds(800 + seed * 25))
        cluster.heal()
        try await cluster.run(for: .seconds(10))
        return await IncidentReport(cluster[0], seconds: 20).causes
      }
    }
    #expect(causes.contains { $0.evidence.hasPrefix("missed by 1 member") })
    #expect(!causes.contains { $0.evidence.contains("helper") })
  }

  @Test("loss is found with its share, and with the member that it is limited to", arguments: [nil, 2])
  func loss(member: Int?) async throws {
    let report = try await incident(seed: 1) { cluster in
      for one in 0..<7 {
        for other in 0..<7 where one != other && [nil, one, other].contains(member) {
          cluster.setLink(from: one, to: other, loss: 0.1)
        }
      }
      try await cluster.run(for: .seconds(300))
      cluster.heal()
    }
    try #require(summary(report) == [member == nil ? "loss " : "loss node-2"])
    #expect((7...13).map { "lose \($0)%" }.contains(report.causes[0].fault))
  }

  @Test("each process of a crash loop has its start and its end")
  func crashLoop() async throws {
    let report = try await incident(seed: 1) { cluster in
      for wait in [0, 5] {
        await cluster.crash(4)
        try await cluster.run(for: .seconds(wait))
        _ = try await cluster.restart(4)
        try await cluster.run(for: .seconds(10))
      }
      await cluster.leave(4)
    }
    #expect(report.causes.map(\.kind) == [.crash, .restart, .crash, .restart, .leave], "\(report.causes)")
  }

  @Test("a member that is still paused is listed as not answering")
  func unanswered() async throws {
    try await TestCluster.run(members: 4) { cluster in
      try await cluster.run(for: .seconds(10))
      cluster.pause(2)
      try await cluster.run(for: .seconds(4))
      let report = await IncidentReport(cluster[0], seconds: 8)
      #expect(report.missing.map { "\($0.name) \($0.reason)" } == ["node-2 noAnswer"])
      #expect(summary(report) == ["pause node-2"] && report.causes[0].end == nil)
      cluster.resume(2)
    }
  }

  @Test("a member keeps 1,000 observations, and says from when on they are complete")
  func bounded() async throws {
    try await TestCluster.run(members: 1, timeLimit: .seconds(5_000)) { cluster in
      for _ in 0..<1_100 {
        cluster.pause(0)
        try await cluster.run(for: .milliseconds(1_500))
        cluster.resume(0)
        try await cluster.run(for: .milliseconds(500))
      }
      let history = try #require(await IncidentReport(cluster[0], seconds: 2_300).histories.first)
      #expect(history.observations.count == 1_000 && (290...310).contains(history.completeFrom))
    }
  }
}
