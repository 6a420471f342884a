import Foundation
import Programs
import ShoalBench
import Testing

/// `shoal-bench run`, as a user starts it.
@Suite struct ScenarioFileTests {
  private func run(_ text: String, _ options: String = "", as encoding: String.Encoding = .utf8) async throws
    -> FinishedProgram
  {
    try await withFolder { folder in
      try text.write(toFile: "\(folder)/a.txt", atomically: true, encoding: encoding)
      return try await FinishedProgram.run(
        [BuiltPrograms.path(of: "shoal-bench"), "run", "\(folder)/a.txt", "--runs", "3"]
          + options.split(separator: " ").map(String.init))
    }
  }

  @Test(
    "each fault has its consequences",
    arguments: [
      ("at 1s crash node-7 node-8", 2, 0), ("at 1s kill coordinator\nat 9s kill coordinator", 2, 2),
      ("at 1s leave node-4", 0, 0),
      ("at 1s kill node-3\nat 9s start node-3\nat 20s kill node-0", 2, 1), ("at 1s pause node-0 for 8s", 0, 0),
      ("at 1s pause node-0 for 12s", 1, 2), ("at 1s freeze node-4, node-5 for 5s", 2, 0),
      ("zones 3\nat 1s cut zone-1 for 20s", 4, 0), ("at 1s lose 10% for 20s", 0, 0),
      ("at 1s lose 100% node-2 for 20s", 1, 0), ("at 1s restart all every 5s", 0, nil),
      ("voters node-0 node-1 node-2\nat 1s kill node-0 node-1", 2, 0),
      ("at 1s cut node-4 inbound for 9s", 1, 0), ("at 1s cut node-4 outbound for 9s", 1, 0),
      ("at 1s cut node-4 from node-5 for 60s", 0, 0), ("at 1s cut node-4 udp for 30s", 0, 0),
      ("at 1s cut node-4 tcp for 30s", 0, 0), ("at 1s cut node-4 for 1500ms", 0, 0),
      ("at 1s cut node-4 rejecting for 1500ms", 1, 0), ("at 1s cut node-4 node-5 separately for 9s", 2, 0),
      ("at 1s delay 5ms for 9s", 0, 0), ("at 1s delay 9s node-4 for 9s", 1, 0),
      ("at 1s slow 100ms node-4 for 20s", 0, 0),
      ("at 1s kill coordinator repeat 3 every 9s", 3, 3), ("at 1s join a b\nat 9s kill b", 1, 0),
      ("not-eligible 11\nat 1s kill coordinator", 1, 0),
      ("set coordination.quorum=expectedSize:3\nat 1s kill node-0\nat 60s kill node-1", 2, 2),
      ("set coordination.quorum=expectedSize:3\nservers 3\nat 1s kill node-0\nat 60s kill node-1", 2, 1),
      ("servers 3\nat 1s kill workers", 9, 0), ("servers 3\nat 1s kill 2 of workers", 2, 0),
      ("servers 3\nat 1s kill servers", 3, 0), ("zones 3\nat 1s kill 50% of zone-1", 2, 0),
      ("at 1s wrong-key node-4 for 9s", 1, 0), ("at 1s fill-disk node-4 for 9s", 0, 0),
    ] as [(String, Int, Int?)])
  func faults(lines: String, deaths: Int, failovers: Int?) async throws {
    let expected = "--expect deaths.p50==\(deaths) --expect failovers.p50\(failovers.map { "==\($0)" } ?? ">1")"
    let result = try await run("members 12\n\(lines)", "\(expected) --expect time_to_one_view.max<40")
    #expect(result.status == 0, "\(result.text)\(result.errors)")
  }

  private func report(_ text: String) async throws -> Report {
    try Report(Data(try await run(text, "--json -").text.utf8), name: "report")
  }

  @Test(
    "servers vote, so there is no coordinator while most of them cannot",
    arguments: [
      "at 5s cut 2 of servers for 30s", "at 5s cut node-0 node-1 for 30s",
      "at 1s fill-disk node-1 node-2 for 34s\nat 5s leave node-0\nat 35s start node-0",
      "at 1s fill-disk node-1 node-2 for 34s\nat 2s fill-disk servers for 1s\nat 5s leave node-0\nat 35s start node-0",
    ])
  func servers(faults: String) async throws {
    let report = try await report("members 20\nservers 3\n\(faults)")
    #expect((27...36).contains(report.figures(.noCoordinator).p50 ?? 0) && report.figures(.overlap).max == 0)
  }

  @Test(
    "the others are right to hold a member dead that restarts while it is cut off", arguments: ["cut", "wrong-key"])
  func restartAmidCut(fault: String) async throws {
    let report = try await report("members 6\nat 1s \(fault) node-3 for 20s\nat 5s restart node-3")
    #expect(report.figures(.wrongViews).max ?? 99 < 9)
  }

  @Test("a file with too many updates is refused")
  func manyUpdates() async throws {
    let result = try await run("members 6\nupdates 1000\nat 190h crash 1")
    #expect(result.status == 64 && result.errors.contains("more than 1,000,000 updates"), "\(result.errors)")
  }

  @Test("updates go on during a fault, and reach a member that was cut off when it is back")
  func updates() async throws {
    let cluster = "members 20\nservers 3\nupdates 30\n"
    let (calm, cut) = (try await report(cluster), try await report("\(cluster)at 5s cut 1 of workers for 10s"))
    #expect(calm.figures(.t100).max ?? 9 < 0.2 && calm.figures(.timeToOneView).max == 0)
    #expect((9...16).contains(cut.figures(.t100).max ?? 0) && cut.figures(.t50).p50 ?? 9 < 0.2)
    #expect((0.001...6).contains(cut.figures(.timeToOneView).p50 ?? 0))
    #expect(try await report("\(cluster)at 5s cut 1 of workers").figures(.timeToOneView).p50 == nil)
  }

  @Test("the traffic within and between zones adds up, and between zones of one member each is all of it")
  func zones() async throws {
    let report = try await report("members 12\nzones 3\nupdates 5")
    let parts = [Metric.withinZoneTraffic, .crossZoneTraffic, .meanTraffic].map { report.figures($0).mean ?? 0 }
    #expect(parts[0] > 0 && parts[1] > 0 && abs(parts[0] + parts[1] - parts[2]) < 1e-6)
    #expect(try await self.report("members 4\nzones 4\nupdates 5").figures(.crossZoneShare).p50 == 1)
  }

  @Test("a sweep overrides the file, and says for each variant who died")
  func sweep() async throws {
    let file =
      "reconstruction\nmembers \"db \\\"1\\\"\" b c d e\nset detection.toleratedFreeze=1s\nat 5s freeze coordinator for 4s"
    let text = try await run(file, "--set detection.toleratedFreeze=2s,5s").text
    #expect(
      text.contains(/=2s: .* A majority declared db "1" dead in 3 of 3 runs. There was a failover in 3 of 3 runs./))
    #expect(text.contains(/=5s: .* No member was declared dead by a majority. There was no failover./))
    #expect(text.contains("This is a reconstruction") && !text.contains("=1s") && !text.contains("does not change"))
  }

  @Test("a comparison ranks settings by the outage, which a longer tolerance makes longer although it has no failover")
  func outage() async throws {
    let file = "members 7\nvoters node-0 node-1 node-2\nat 5s cut coordinator for 15s"
    let result = try await run(file, "--set detection.toleratedFreeze=2s,20s --json -")
    let reports = try JSONDecoder().decode([Report].self, from: Data(result.text.utf8))
    let outages = reports.compactMap { $0.figures(.noCoordinator).p50 }
    #expect(outages.count == 2 && (2...5).contains(outages[0]) && (15...17).contains(outages[1]), "\(outages)")
    #expect(reports[1].figures(.failovers).max == 0)
    #expect(
      result.errors.contains(/no_coordinator goes from .* \(detection.toleratedFreeze=2s\) to/), "\(result.errors)")
  }

  @Test(
    "a replay that lacks the real outcome says so first, and gives no advice",
    arguments: [
      ("", true), ("observed deaths node-1", false), ("observed failovers 2", false),
      ("observed no-coordinator 9s", false), ("observed no-term 0.2s", true), ("observed no-term 2.7s", false),
    ])
  func check(change: String, isReproduced: Bool) async throws {
    let real =
      "observed deaths node-0\nobserved failovers 1\nobserved no-coordinator 2.7s\nnot-replayed \"the regions\""
    let result = try await run(
      "members 7\n\(real)\n\(change)\nat 5s crash node-0", "--set detection.toleratedFreeze=1s,4s --json -")
    let first =
      isReproduced ? "This is a reconstruction. With the original settings, 3 of 3" : "This replay does not reproduce"
    #expect(result.errors.hasPrefix(first) && result.errors.contains("It lacks the regions."), "\(result.errors)")
    #expect(
      result.errors.contains("goes from") == isReproduced
        && result.errors.contains("where the time went") == isReproduced)
    #expect(try JSONDecoder().decode([Report].self, from: Data(result.text.utf8))[0].reproduced == isReproduced)
  }

  @Test("a wait for a dead voter's replacement names the voters' timeout, and not the lease")
  func voterPhase() async throws {
    let file = "members 7\nset coordination.quorum=expectedSize:3\nat 5s kill coordinator"
    let report = try Report(Data(try await run(file, "--json -").text.utf8), name: "report")
    #expect(
      report.phases?.max { $0.seconds < $1.seconds }?.setting == "coordination.voterTimeout", "\(report.phases ?? [])")
  }

  @Test(
    "when a partition heals, the verdicts of its small side kill no member of the large one",
    arguments: [(20, 5, 5), (200, 10, 8)])
  func healing(members: Int, side: Int, seconds: Int) async throws {
    let result = try await run(
      "members \(members)\nat 5s cut \(side) for \(seconds)s",
      "--runs \(members > 50 ? 3 : 20) --expect deaths.max<=\(side)")
    #expect(result.status == 0, "\(result.errors)")
  }

  @Test("a member may have the name of a keyword")
  func keywords() async throws {
    let text = try await run("members from udp c d e f\nat 1s cut from udp for 9s").text
    #expect(text.contains("A majority declared from, udp dead in 3 of 3 runs."), "\(text)")
  }

  @Test(
    "the closing sentences are true",
    arguments: [
      ("members 4\nat 1s crash 75%", "--runs 20", "There was a failover in"),
      ("members 50\nat 1s crash 30%", "", "15 of the 50 members dead"),
      (
        "members 3\nat 1s leave node-2\nat 9s join 3", "--expect wrong_views.max<1",
        "Most member lists were wrong for 0 s"
      ),
      ("members 5\nset gossip.fanout=2\nat 1s kill 1", "--preset wan", "Line 2 had no effect, because --preset"),
      (
        "members 5\nat 1s crash all\nat 31s start all", "--expect no_coordinator.p50>=30", "no acting coordinator for 3"
      ),
      ("members 5\nat 1s cut 100% for 9s", "--expect no_coordinator.p50>=9", "no acting coordinator for"),
      ("members 6\nat 1s cut all", "", "only 0 % of the members have the converged view"),
      ("members 6\nat 1s crash coordinator\nat 2s crash coordinator", "", "Line 3 had no effect"),
      ("members a,1b,2c\nset detection.toleratedFreeze=1s\nat 1s freeze 1b for 4s", "--preset wan", "No member was"),
    ])
  func sentences(file: String, options: String, sentence: String) async throws {
    let result = try await run(file, options)
    #expect(result.text.contains(sentence), "\(result.text)\(result.errors)")
  }

  @Test("the phases of a pause name its setting, and grow with it")
  func phases() async throws {
    let output = try await run(
      "members 8\nat 1s pause node-3\nat 2s kill node-4", "--set detection.probeInterval=1s,4s --json -")
    for report in try JSONDecoder().decode([Report].self, from: Data(output.text.utf8)) {
      #expect(abs((report.phases?.total ?? 0) - (try #require(report.figures(.timeToOneView).p50))) < 1e-6)
    }
    let text = try await run("members 8\nat 1s pause node-3", "--set detection.toleratedPause=10s,20s").text
    #expect(text.contains(/suspicion of a paused process +(9|10)\.\d+ s +(19|20)\.\d+ s +detection.toleratedPause/))
  }

  @Test("a file of another editor gives the same result", arguments: [String.Encoding.utf8, .utf16])
  func editors(encoding: String.Encoding) async throws {
    let plain = try await run("members 9\nloss 2%\nat 10s crash 30%\n").text.split(separator: "\n").dropFirst()
    let text = "# Ünï\r\n\r\nMembers: 9\r\n\tloss = 2 %\r\nAt 10 s\u{A0}Crash 30 % # later"
    let saved = try await run(encoding == .utf8 ? "\u{FEFF}\(text)" : text, as: encoding)
    #expect(plain.count > 10 && saved.text.split(separator: "\n").dropFirst() == plain, "\(saved.errors)")
  }

  @Test(
    "a mistake is reported with its line",
    arguments: [
      "at 10 crash 3", "at 1,5s crash 3", "at 1s explode 3", "at 1s crash", "at 1s crash node-99", "at 1s crash 130%",
      "at 1s crash 0", "at 1s crash 3 for 2s", "at 1s pause 3 for", "at 1s cut zone-1", "at 1s lose lots",
      "at 1s kill \"a",
      "at 7000h kill 1", "at 190h kill all every 9h", "members 5001", "members 1,000", "members a a", "loss 0,5",
      "loss 95%", "at 1s kill 1 inbound", "at 1s cut 1 udp tcp", "at 1s cut 1 from", "at 1s cut 1 from node-99",
      "at 1s cut 1 for 5s repeat 2 every 3s", "at 1s kill 1 repeat 0 every 3s", "at 1s delay 1", "at 1s join node-1",
      "at 1s join all", "at 1s join 5000", "servers node-99", "servers node-1 node-2", "observed weather",
      "observed until 9s",
      "observed failovers -1", "at 1s kill servers", "at 1s kill 9 of node-1 node-2", "at 1s kill 1 of", "updates -1",
      "updates many", "servers workers", "at 1s join 2 of node-1", "at 1s wrong-key all",
      "latency 40", "set gossip.fanuot=2", "set detection.toleratedPause=1s", "voters x", "sleep 3", "jitter 2ms",
      "at 1s kill \u{1B}[2J",
    ])
  func mistakes(line: String) async throws {
    let result = try await run("jitter 1ms\n\n\(line)\nat 1s kill 1\npreset lan", "--nodes 8")
    #expect(result.status == 64 && result.errors.contains("a.txt, line 3: "), "\(result.errors)")
  }

  @Test("a file that is too long or empty is refused")
  func sizes() async throws {
    #expect(try await run(String(repeating: "# …\n", count: 200_000)).errors.contains("more than 1048576 bytes"))
    #expect(try await run("members 5").errors.contains("has no fault"))
  }
}
