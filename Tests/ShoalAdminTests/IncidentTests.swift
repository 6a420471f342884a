import Foundation
import Programs
import Shoal
import ShoalAdmin
import ShoalCore
import ShoalIncidents
import ShoalTesting
import Testing

extension IncidentReport {
  fileprivate init(_ mesh: Mesh, seconds: Double) async { self.init(await mesh.collectRecord(seconds: seconds)) }
}

/// What `shoal incident` makes of faults whose cause is known.
@Suite(.timeLimit(.minutes(20))) struct IncidentTests {
  /// Plays a fault among seven members, and asks one of them about it 40 s later.
  private func incident(
    seed: UInt64, hasQuorum: Bool = false, _ fault: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws -> IncidentReport {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      if hasQuorum { $0.coordination.quorum = .voters(["node-0", "node-1", "node-2"]) }
    }
    return try await TestCluster.run(members: 7, seed: seed, configure: configure) { cluster in
      cluster.setClock(of: 1, offset: .seconds(3_600))
      try await cluster.run(for: .seconds(30))
      let start = cluster.elapsed
      try await fault(cluster)
      try await cluster.run(for: .seconds(40))
      return await IncidentReport(cluster[3], seconds: (cluster.elapsed - start) / .seconds(1) + 10)
    }
  }

  private func summary(_ report: IncidentReport) -> [String] {
    report.causes.map { "\($0.title) \($0.members.joined(separator: " "))" }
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
    #expect(causes.count >= 10 && causes.allSatisfy { $0.members == ["node-2"] }, "\(causes)")
  }

  @Test("the time without a coordinator is reported when the quorum is lost, although there is no failover")
  func lostQuorum() async throws {
    let report = try await incident(seed: 1, hasQuorum: true) { cluster in
      for member in [1, 2] { await cluster.crash(member) }
      try await cluster.run(for: .seconds(20))
      for member in [1, 2] { _ = try await cluster.restart(member) }
    }
    let vacancy = try #require(report.outage?.withoutCoordinator)
    #expect(vacancy.count == 1 && (17...23).contains(vacancy.seconds) && report.failovers == [], "\(vacancy)")
  }

  @Test("a coordinator that stands still does not act, although all members follow it")
  func pausedCoordinator() async throws {
    let report = try await incident(seed: 1) { cluster in
      cluster.pause(0)
      try await cluster.run(for: .seconds(6))
      cluster.resume(0)
    }
    #expect(abs((report.outage?.withoutCoordinator.seconds ?? 0) - 6) < 0.6 && report.failovers == [])
  }

  @Test("both sides of a partition without a quorum have a coordinator")
  func twoCoordinators() async throws {
    let report = try await incident(seed: 1) { try await Self.cut([0, 1], for: 20, in: $0) }
    #expect((14...20).contains(report.outage?.withTwoCoordinators.seconds ?? 0), "\(report.outage as Any)")
  }

  @Test("two members that lose all links are named alone", arguments: 1...3 as ClosedRange<UInt64>)
  func rack(seed: UInt64) async throws {
    let report = try await incident(seed: seed) { cluster in
      cluster.partition([4], from: [6])
      try await Self.cut([4, 6], for: 12, in: cluster)
    }
    #expect(summary(report) == ["partition (each alone) node-4 node-6"])
    #expect(report.scenario().contains { $0.contains("cut \"node-4\" \"node-6\" separately for 1") })
  }

  @Test(
    "a block of one direction is one fault of its real length, also amid loss", arguments: [true, false], [0, 0.04])
  func oneWay(isInbound: Bool, loss: Double) async throws {
    let report = try await incident(seed: 1) { cluster in
      for one in 0..<7 { for other in 0..<7 where one != other { cluster.setLink(from: one, to: other, loss: loss) } }
      for other in 1..<7 { cluster.cut(from: isInbound ? other : 0, to: isInbound ? 0 : other) }
      try await cluster.run(for: .seconds(12))
      cluster.heal()
    }
    let cuts = report.causes.filter { $0.kind != .loss }
    try #require(cuts.map(\.title) == ["partition (\(isInbound ? "inbound" : "outbound"))"], "\(report.causes)")
    #expect(cuts[0].members == ["node-0"] && abs(cuts[0].start - 10) < 1 && abs((cuts[0].end ?? 0) - 22) < 1.5)
  }

  @Test("a hang that ends by a kill is a pause and then a crash")
  func hang() async throws {
    let report = try await incident(seed: 1) { cluster in
      cluster.pause(0)
      try await cluster.run(for: .seconds(14))
      await cluster.crash(0)
      _ = try await cluster.restart(0)
    }
    try #require(summary(report) == ["pause node-0", "crash node-0", "restart node-0"])
    #expect(abs(report.causes[0].start - 10) < 1 && abs(report.causes[1].start - 24) < 1)
  }

  @Test("a member that reaches only a minority reports no deaths, and does not blame the majority")
  func minority() async throws {
    try await TestCluster.run(members: 7) { cluster in
      cluster.partition([3, 4], from: [0, 1, 2, 5, 6])
      try await cluster.run(for: .seconds(40))
      let report = await IncidentReport(cluster[3], seconds: 40)
      #expect(report.outage == nil && report.deaths == [] && report.unreached.count == 5)
      #expect(summary(report) == ["partition node-3 node-4"])
    }
  }

  @Test("an examined time that begins amid a partition has no wrong views that the whole lacks")
  func lateBeginning() async throws {
    let whole = try await incident(seed: 1) { try await Self.cut([6], for: 20, in: $0) }
    let part = IncidentReport(whole.record.dropping(first: 18))
    #expect(summary(part) == ["partition node-6"] && part.causes.first?.start == 0, "\(part.causes)")
    #expect(part.outage?.wrongViews.seconds ?? 9 < 1.5)
  }

  @Test("machines that were replaced one by one are no unreached majority")
  func replaced() async throws {
    try await TestCluster.run(members: 3) { cluster in
      for member in 0..<3 {
        try await cluster.addMember()
        try await cluster.run(for: .seconds(100))
        await cluster.powerOff(member)
        try await cluster.run(for: .seconds(100))
      }
      let report = await IncidentReport(cluster[3], seconds: 600)
      #expect(summary(report) == (0..<3).map { "unknown node-\($0)" } && report.outage?.wrongViews.seconds ?? 99 < 12)
    }
  }

  @Test("faults that no probe fails for are named: a broken link, and blocked UDP", arguments: [true, false])
  func detours(isLink: Bool) async throws {
    let report = try await incident(seed: 1) { cluster in
      if isLink { cluster.partition([4], from: [6]) } else { cluster.blockUDP(of: 4) }
      try await cluster.run(for: .seconds(40))
      cluster.heal()
    }
    #expect(summary(report) == [isLink ? "partition (one link) node-4 node-6" : "partition (only UDP) node-4"])
  }

  @Test("the records of release 0.5, which lack the members' own probes, still name a partition's smaller side")
  func earlierRelease() async throws {
    var record = try await incident(seed: 1) { try await Self.cut([4, 5], for: 12, in: $0) }.record
    let known: [MemberObservation.Kind] = [.suspected, .cleared, .died, .left, .replaced, .coordinator, .isolated]
    record.processes = nil
    for place in record.histories.indices {
      record.histories[place].hasProbes = nil
      record.histories[place].observations.removeAll { !known.contains($0.kind) }
    }
    #expect(summary(IncidentReport(record)) == ["partition node-4 node-5"])
  }

  @Test("shoal incident reads the record of a service that has no agent, and picks one incident by clock times")
  func embedded() async throws {
    let text = try await TestCluster.run(members: 5) { cluster in
      for member in [0, 3] {
        try await cluster.run(for: .seconds(100))
        cluster.pause(member)
        try await cluster.run(for: .seconds(6))
        cluster.resume(member)
      }
      return await cluster[1].incidentRecord(ofLast: .seconds(200))
    }
    let start = Date(
      timeIntervalSince1970: Double(try JSONDecoder().decode(IncidentRecord.self, from: Data(text.utf8)).start) / 1e3)
    let middle = start.addingTimeInterval(150).formatted(.iso8601)
    try await withFolder { folder in
      func incident(_ text: String, _ options: String...) async throws -> FinishedProgram {
        try text.write(toFile: "\(folder)/a.json", atomically: true, encoding: .utf8)
        return try await FinishedProgram.run([BuiltPrograms.shoal, "incident", "--file", "\(folder)/a.json"] + options)
      }
      let (early, late) = (
        try await incident(text, "--until", middle).text,
        try await incident(text, "--since", String(middle.dropFirst(11))).text
      )
      #expect(
        early.hasPrefix("There was no acting coordinator for ") && early.contains("pause: node-0")
          && !early.contains("pause: node-3"))
      #expect(
        late.hasPrefix("A coordinator acted all the time.") && late.contains("pause: node-3")
          && !late.contains("pause: node-0"))
      #expect(try await incident(try await incident(text, "--json").text).text == incident(text).text)
      #expect(try await incident("{}").errors.contains("is no record of an incident"))
      #expect(
        try await incident(text, "--since", "1m", "--until", "2m").errors.contains("--until must lie after --since"))
      #expect(
        try await incident(text, "--since", "2h", "--until", "1h").errors.contains("says nothing about that time"))
      // No figure in a file may crash the command.
      for figure in ["1e308", "-1e308", "0"] {
        let absurd = text.replacing(/"(time|seconds|started|since|roundTrip|uncertainty)":[0-9.e-]+/) {
          "\"\($0.1)\":\(figure)"
        }
        #expect(try await incident(absurd, "--html", "\(folder)/a.html").status == 0)
      }
    }
  }

  @Test("health names a member that is reached only through others, and stays healthy")
  func reachedThroughOthers() async throws {
    try await TestCluster.run(members: 5) {
      $0.placement = nil
    } test: { cluster in
      cluster.partition([cluster[3]], from: [cluster[4]])
      try await cluster.run(for: .seconds(60))
      let health = cluster[3].health
      #expect(health.level == .well && health.summary.contains("node-3 reaches node-4 only through other"), "\(health)")
      #expect(!cluster[0].health.summary.contains("only through"))
      cluster.heal()
      try await cluster.run(for: .seconds(60))
      #expect(!cluster[3].health.summary.contains("only through"))
    }
  }

  @Test("health names a crash loop and a member that only TCP reaches, and stays healthy")
  func warningSigns() async throws {
    try await TestCluster.run(members: 5) { cluster in
      for _ in 0..<3 {
        #expect(!cluster[0].health.summary.contains("crashed"))
        await cluster.crash(4)
        try await cluster.run(for: .seconds(2))
        _ = try await cluster.restart(4)
        try await cluster.settle()
      }
      cluster.blockUDP(of: 3)
      try await cluster.run(for: .seconds(60))
      for health in [cluster[0].health, cluster[3].health] {
        #expect(
          health.level == .well && health.summary.contains("node-4 has crashed 3 times in the last 5 minutes."),
          "\(health)")
        #expect(health.summary.contains("Only TCP reaches node-3;"), "\(health)")
      }
      cluster.heal()
      try await cluster.run(for: .seconds(300))
      #expect(!cluster[0].health.summary.contains(/crashed|TCP/) && !cluster[3].health.summary.contains("TCP"))
    }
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

  @Test("the eviction of a crashed member does not hide its crash", arguments: 1...3 as ClosedRange<UInt64>)
  func evicted(seed: UInt64) async throws {
    let report = try await incident(seed: seed) { cluster in
      let id = cluster[5].id
      await cluster.crash(5)
      try await cluster.run(for: .seconds(10))
      try await cluster[2].evict(id)
    }
    #expect(summary(report) == ["crash node-5"])
  }

  @Test("a replay knows a departed worker that the reporting member has never met")
  func formerWorker() async throws {
    let report = try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement) = (.expectedSize(3), nil)
    } test: { cluster in
      try await cluster.addMember { $0.coordination.role = .worker }
      try await cluster.run(for: .seconds(5))
      await cluster.leave(3)
      try await cluster.run(for: .seconds(5))
      try await cluster.restart(2)
      try await cluster.run(for: .seconds(5))
      return await IncidentReport(cluster[2], seconds: 14)
    }
    let servers = try #require(report.scenario().first { $0.hasPrefix("servers ") })
    #expect(report.names.contains("node-3") && !servers.contains("node-3"))
  }
}
