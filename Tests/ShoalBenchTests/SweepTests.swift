import ArgumentParser
import ShoalBench
import ShoalCore
import TestSupport
import Testing

/// Networks, settings, and comparisons of them.
@Suite struct SweepTests {
  private func sweep(_ line: String) throws -> Sweep? { try Sweep(line.split(separator: " ").map(String.init)) }

  @Test("lists give every combination, in the order in which they were written")
  func combinations() throws {
    #expect(
      try sweep("detect --nodes 10,20 --set=gossip.fanout=2,3")?.names == [
        "nodes 10, gossip.fanout=2", "nodes 10, gossip.fanout=3", "nodes 20, gossip.fanout=2",
        "nodes 20, gossip.fanout=3",
      ])
    #expect(try sweep("detect --crash=mute,killed")?.names == ["crash mute", "crash killed"])
    #expect(try sweep("detect --html a,b.html") == nil)
    #expect(try sweep("micro --operation a,b") == nil)
  }

  @Test(
    "a wrong list is refused before anything runs",
    arguments: [
      "detect --nodes 10,", "detect --nodes 2,000", "detect --nodes 10,1", "detect --loss 0,05",
      "detect --nodes 10,20 --nodes 30",
      "detect --set gossip.fanout=2,gossip.interval=1s", "detect --nodes 2,3,4 --seed 1,2,3 --runs 1,2,3",
    ])
  func refused(line: String) { #expect(throws: (any Error).self) { try sweep(line) } }

  @Test("the table of settings, which serves --set, has every setting of the protocol")
  func everySetting() {
    // Two settings have no effect, and the others are not public.
    let others = [
      "detection.suspicionMultiplier", "detection.suspicionMaxTimeoutMultiplier", "messaging.offersCompression",
      "detection.storedPolicy",
      // No cluster forms if all its members have these.
      "coordination.role", "membership.joinsOnly",
    ]
    let names = Mirror(reflecting: CoreConfiguration()).children.filter { $0.label != "features" }.flatMap { group in
      Mirror(reflecting: group.value).children.map { "\(group.label ?? "").\($0.label ?? "")" }
    }
    #expect(Set(names) == Set(SettingChange.names + others))
  }

  @Test("a replay gets each setting that an incident has recorded", arguments: ProtocolSetting.all.map(\.name))
  func replayed(name: String) throws {
    let setting = try #require(ProtocolSetting.all.first { $0.name == name })
    var recorded = CoreConfiguration.lan
    switch setting.storage {
    case .time(let path): recorded[keyPath: path] += .milliseconds(250)
    case .optionalTime(let path): recorded[keyPath: path] = .seconds(7)
    case .number(let path): recorded[keyPath: path] += 1
    case .flag(let path): recorded[keyPath: path].toggle()
    case .policy: recorded.coordination.policy = .highestID
    case .quorum: recorded.coordination.quorum = .expectedSize(5)
    }
    var replay = CoreConfiguration.lan
    for text in ProtocolSetting.replayed(of: recorded) { try SettingChange(text).apply(&replay) }
    let ofOneMember = ["foundsAloneAfter", "policy", "isEligible", "leavesForGood"]
    let isLeftOut = name.hasPrefix("messaging.") || ofOneMember.contains { name.hasSuffix(".\($0)") }
    #expect(replay == (isLeftOut ? .lan : recorded))
  }

  @Test(
    "a mistyped setting is answered with the right name", arguments: ["tolerated-freeze", "detection.toleratedFreze"])
  func mistyped(name: String) {
    let error = #expect(throws: (any Error).self) { try Experiment("detect --set \(name)=4s") }
    #expect(error.map { ShoalBench.message(for: $0) }?.contains("did you mean detection.toleratedFreeze?") == true)
  }

  private func median(_ metric: Metric, _ line: String) throws -> Double {
    try #require(try Experiment("\(line) --runs 3").run().figures(metric).p50)
  }

  @Test("latency, jitter, bandwidth and settings act as their units say")
  func effects() throws {
    // An update waits for half a millisecond, and then takes one hop.
    #expect(abs(try median(.t100, "disseminate --nodes 2 --latency 40ms --jitter 0") - 0.0405) < 0.000_001)
    #expect((0.0406..<0.0456).contains(try median(.t100, "disseminate --nodes 2 --latency 40ms --jitter 5ms")))
    // 60,000 bytes take 0.48 s on a link of 1 Mbit/s, and a datagram of 100 bytes 0.1 s at 8 kbit/s.
    #expect((0.48..<0.55).contains(try median(.t100, "metadata --nodes 2 --bytes 60000 --bandwidth 1Mbit")))
    #expect((0.08..<0.4).contains(try median(.t100, "disseminate --nodes 2 --bandwidth 8kbit")))
    let patient = try median(.deadEverywhere, "detect --nodes 10 --set detection.toleratedFreeze=4s")
    #expect(abs(try patient - median(.deadEverywhere, "detect --nodes 10") - 2) < 0.2)
  }

  @Test("a difference is real only where chance hardly gives it")
  func differences() {
    #expect(Difference([1, 2, 3, 4], [5, 6, 7, 8]) == .real)
    #expect(Difference([1, 2, 3, 5], [4, 6, 7, 8]) == .noise)
    #expect(Difference([1, 2, 3, 4], [nil, nil, nil, nil]) == .real)
    #expect(Difference([0, 0, 0, 0, 0], [0, 0, 0, 0, 1]) == .noise)
    #expect(Difference([1, 2, 3], [10, 20, 30]) == .undecided)
    #expect(Difference([1, 2], [1, 2]) == Difference.none)
    var random = PRNG(seed: 1)
    func runs() -> [Double?] { (0..<10).map { _ in Double(random.below(1_000)) } }
    let falseAlarms = (0..<2_000).count { _ in Difference(runs(), runs()) == .real }
    #expect((50...110).contains(falseAlarms))
  }

  @Test("on slow links that lose a tenth of the datagrams, the worst of 60 updates is faster than classic SWIM's")
  func tail() async throws {
    let worst = try await onOwnThread {
      try ["lan", "classic"].map { preset in
        try Experiment("disseminate --runs 60 --latency wan --loss 0.1 --preset \(preset)").run().figures(.t100).max
      }
    }
    #expect(try #require(worst[0]) < #require(worst[1]))
  }
}
