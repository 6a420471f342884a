import Foundation
import Programs
import Shoal
import ShoalCore
import ShoalIncidents
import ShoalTesting
import Synchronization
import Testing

/// What `shoal incident` makes of the members' own findings, and how it relates causes to the outage.
@Suite(.timeLimit(.minutes(20))) struct IncidentFindingTests {
  /// The names of the members whose health checks fail.
  private final class Services: Sendable {
    struct Failure: Error {}
    let failing = Mutex<Set<String>>([])
  }

  private static let servers = ["node-0", "node-1", "node-2"]

  /// Plays a fault among three servers and five workers, and asks node-1 about it 30 s later. The fault begins at 10 s.
  /// node-3 and node-4 are the pool `web`.
  private func incident(_ fault: @escaping @Sendable (TestCluster, Services) async throws -> Void) async throws
    -> IncidentReport
  {
    let services = Services()
    let configure: @Sendable (inout MeshConfiguration) -> Void = { configuration in
      let name = configuration.name
      configuration.coordination.quorum = .expectedSize(3)
      configuration.coordination.role = Self.servers.contains(name) ? .server : .worker
      if !Self.servers.contains(name) { configuration.placement = nil }
      guard ["node-3", "node-4"].contains(name) else { return }
      configuration.tags["role"] = "web"
      configuration.healthCheck = HealthCheck(startsUnavailable: true) {
        if services.failing.withLock({ $0.contains(name) }) { throw Services.Failure() }
      }
    }
    return try await TestCluster.run(members: 8, configure: configure) { cluster in
      try await cluster.run(for: .seconds(30))
      let start = cluster.elapsed
      try await fault(cluster, services)
      try await cluster.run(for: .seconds(30))
      return IncidentReport(await cluster[1].collectRecord(seconds: (cluster.elapsed - start) / .seconds(1) + 10))
    }
  }

  private func summary(_ causes: [IncidentCause]) -> [String] {
    causes.map { "\($0.title) \($0.members.joined(separator: " "))" }
  }

  /// What the command prints for a record, and the heading of its page.
  private func output(of record: IncidentRecord) async throws -> (text: String, heading: Substring?) {
    try await withFolder { folder in
      try JSONEncoder().encode(record).write(to: URL(fileURLWithPath: "\(folder)/a.json"))
      let result = try await FinishedProgram.run([
        BuiltPrograms.shoal, "incident", "--file", "\(folder)/a.json", "--html", "\(folder)/a.html",
      ])
      let page = try String(contentsOfFile: "\(folder)/a.html", encoding: .utf8)
      return (result.text, page.firstMatch(of: /<h1>(.*)<.h1>/)?.1)
    }
  }

  @Test("servers that keep their quorum name the lost workers, although those were most of the members")
  func lostWorkers() async throws {
    let report = try await incident { cluster, _ in for member in 3..<8 { await cluster.powerOff(member) } }
    #expect(report.outage?.withoutCoordinator == [] && report.deaths.count == 5)
    #expect(Set(report.causes.flatMap(\.members)) == Set((3..<8).map { "node-\($0)" }), "\(report.causes)")
  }

  @Test("full disks explain the outage of a planned restart, and without their record nothing does")
  func disks() async throws {
    let report = try await incident { cluster, _ in
      for member in [1, 2] { cluster.setDisk(of: member, isFailing: true) }
      await cluster.leave(0)
      try await cluster.run(for: .seconds(30))
      for member in [1, 2] { cluster.setDisk(of: member, isFailing: false) }
      _ = try await cluster.restart(0)
    }
    try #require(report.outage?.withoutTerm.seconds ?? 0 > 25)
    #expect(Set(report.causes.filter { $0.has(.disk) }.flatMap(\.members)) == ["node-1", "node-2"])
    #expect(report.unexplained == [])
    let repair = try #require(report.causes.first { $0.kind == .restart }).start
    #expect(report.causes.filter { $0.has(.disk) }.allSatisfy { abs(($0.end ?? 0) - repair) < 3 }, "\(report.causes)")
    #expect(try await output(of: report.record).heading?.hasPrefix("Failing disk: node-") == true)

    var record = report.record
    for place in record.histories.indices { record.histories[place].observations.removeAll { $0.kind == .diskFailed } }
    #expect(IncidentReport(record).unexplained.seconds > 15)
    let (text, heading) = try await output(of: record)
    #expect(text.contains("Nothing in the records explains") && heading?.contains("nothing") == true, "\(text)")
  }

  @Test("a disk that works again is not reported as failing while it is on probation")
  func probation() async throws {
    let record = try await TestCluster.run(members: 3) {
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster in
      try await cluster.run(for: .seconds(30))
      cluster.setDisk(of: 1, isFailing: true)
      await cluster.crash(0)
      try await cluster.run(for: .seconds(15))
      cluster.setDisk(of: 1, isFailing: false)
      try await cluster.run(for: .seconds(5))
      #expect(cluster[1].myself.impairments == .disk)
      return await cluster[2].collectRecord(seconds: 25)
    }
    let disk = try #require(IncidentReport(record).causes.first { $0.has(.disk) })
    #expect((20...22).contains(disk.end ?? 0), "\(disk)")
  }

  @Test("planned stops of most servers explain the whole outage")
  func lostQuorum() async throws {
    let report = try await incident { cluster, _ in
      for member in [0, 2] { await cluster.leave(member) }
      try await cluster.run(for: .seconds(40))
      for member in [0, 2] { _ = try await cluster.restart(member) }
    }
    #expect(report.outage?.withoutCoordinator.seconds ?? 0 > 35 && report.unexplained == [])
    var absurd = report.record
    absurd.settings = ["coordination.quorum=expectedSize:\(Int.max)"]
    #expect(IncidentReport(absurd).causes.count == report.causes.count)
  }

  @Test("failed checks are causes, and a pool is empty only while all of its members fail")
  func checks() async throws {
    let report = try await incident { cluster, services in
      for failing: Set in [["node-3"], ["node-3", "node-4"], ["node-4"], []] {
        services.failing.withLock { $0 = failing }
        try await cluster.run(for: .seconds(20))
      }
    }
    try #require(summary(report.causes) == ["failed check node-3", "failed check node-4", "empty pool node-3 node-4"])
    let pool = report.causes[2]
    #expect(pool.pool == "web" && pool.start == report.causes[1].start && pool.end == report.causes[0].end)
    #expect(try await output(of: report.record).text.contains("empty pool: role=web (node-3, node-4), about "))
  }

  @Test(
    "a deploy empties a pool if it stops the last member before the first has passed its check",
    arguments: [false, true])
  func deploy(isHasty: Bool) async throws {
    let report = try await incident { cluster, services in
      for member in [3, 4] {
        services.failing.withLock { _ = $0.insert("node-\(member)") }
        await cluster.leave(member)
        _ = try await cluster.restart(member)
        try await cluster.run(for: .seconds(3))
        guard !isHasty else { continue }
        services.failing.withLock { $0 = [] }
        try await cluster.run(for: .seconds(15))
      }
      services.failing.withLock { $0 = [] }
    }
    #expect(report.causes.count { $0.has(.pool) } == (isHasty ? 1 : 0), "\(report.causes)")
  }

  @Test("a slow link is one cause of its real length, and no outage", arguments: [150, 600])
  func slowLink(milliseconds: Int) async throws {
    let report = try await incident { cluster, _ in
      for other in 1..<8 { cluster.setLink(from: 0, to: other, delay: .milliseconds(milliseconds)) }
      try await cluster.run(for: .seconds(20))
      cluster.heal()
    }
    try #require(summary(report.causes) == ["slow link node-0"])
    #expect(abs(report.causes[0].start - 10) < 2 && abs((report.causes[0].end ?? 0) - 30) < 2)
    #expect(report.outage?.withoutCoordinator == [])
  }

  @Test("a network that is always slow has no slow link")
  func farMembers() async throws {
    try await TestCluster.run(members: 5, timeLimit: .seconds(2_000)) { cluster in
      for one in 0..<5 {
        for other in 0..<5 where one != other { cluster.setLink(from: one, to: other, delay: .milliseconds(100)) }
      }
      try await cluster.run(for: .seconds(300))
      #expect(IncidentReport(await cluster[0].collectRecord(seconds: 200)).causes == [])
    }
  }

  @Test("a restart with a wrong key is named as such")
  func wrongKey() async throws {
    let report = try await incident { cluster, _ in
      await cluster.leave(7)
      let key = try ClusterKey.generate()
      let attempt = cluster.task { _ = try await cluster.restart(7) { $0.key = key } }
      try await cluster.run(for: .seconds(15))
      attempt.cancel()
      _ = await attempt.result
    }
    try #require(summary(report.causes) == ["leave node-7", "mismatch node-7"])
    #expect(report.causes[1].evidence.hasSuffix("its key differs"))
  }

  @Test("a member that is cut off cannot blame another absent member for its key")
  func rejectedByOutsider() async throws {
    var record = try await incident { cluster, _ in
      await cluster.crash(6)
      cluster.partition([7], from: 0..<7)
      try await cluster.run(for: .seconds(20))
      cluster.heal()
    }.record
    var rejection = MemberObservation(.rejected, at: 20)
    (rejection.name, rejection.differs) = ("node-6", "key")
    for (observer, count) in [("node-7", 0), ("node-5", 1)] {
      let place = try #require(record.histories.firstIndex { $0.name == observer })
      record.histories[place].observations.append(rejection)
      #expect(IncidentReport(record).causes.count { $0.has(.mismatch) } == count)
    }
  }

  @Test("causes that overlap the outage come first, and harmless slowness is not replayed")
  func order() async throws {
    var record = try await incident { cluster, _ in
      await cluster.leave(7)
      _ = try await cluster.restart(7)
      try await cluster.run(for: .seconds(30))
      await cluster.crash(0)
    }.record
    var late = MemberObservation(.late, at: 35)
    (late.count, late.seconds) = (9, 0.2)
    record.histories[0].observations.append(late)
    let scenario = IncidentReport(record).scenario()
    #expect(scenario.contains { $0.hasPrefix("# Not played") } && !scenario.contains { $0.contains(/^at \S+ slow/) })
    let (text, heading) = try await output(of: record)
    #expect(text.contains(/Likely causes:\n.*crash: node-0\n.*\n\nAlso seen:\n.*leave: node-7\n/), "\(text)")
    #expect(heading == "Crash: node-0")
  }
}
