import Foundation
import Programs
import ShoalAdmin
import ShoalCore
import ShoalIncidents
import Testing

extension FieldTests {
  /// `shoal incident` among seven agents, and `shoal-bench run` with what it writes.
  @Suite struct IncidentReplayTests {
    private static let names = ["n1", "n2", "n3", "n4", "n5", "n6", "n7"]
    /// The agent on the machine n7 has markup in its name.
    private static let marked = "<b>\"n7\"</script>"

    private func start(_ network: FieldNetwork, _ options: [String] = []) async throws {
      for (number, name) in Self.names.enumerated() {
        try network.addMachine(name, "10.77.0.\(number + 1)")
        let own = (number == 0 ? [] : ["--seed", FieldNetwork.seed]) + (name == "n7" ? ["--name", Self.marked] : [])
        try network.startAgent(on: name, options + own, preset: "lan")
        try await network.until("\(name) is a member") { network.living(at: name) == number + 1 }
      }
    }

    private func freeze(_ name: String, in network: FieldNetwork, during wait: () async throws -> Void) async throws {
      try network.on(name, "nft 'table inet wall { chain in { type filter hook input priority 0; policy drop; }; }'")
      network.signal(name, SIGSTOP)
      try await wait()
      try network.on(name, "nft delete table inet wall")
      network.signal(name, SIGCONT)
    }

    /// Whether an agent holds exactly `count` members alive, suspects none, and follows one of them as its coordinator.
    private func isSettled(_ name: String, among count: Int, in network: FieldNetwork) -> Bool {
      guard let members = network.members(at: name), let coordinator = network.election(at: name)?.coordinator else {
        return false
      }
      let living = members.map(\.member).filter { $0.status.isLiving }
      return living.count == count && living.allSatisfy { $0.status == .alive }
        && living.contains { $0.name == coordinator.name }
    }

    /// Waits for some seconds, and then until five members have removed the sixth. The tolerated time counts from the
    /// suspicion, which comes later on a busy machine.
    private func awaitDeath(of name: String, after seconds: Int, in network: FieldNetwork) async throws {
      try await network.pass(seconds: seconds)
      try await network.until("the others have replaced \(name)") {
        Self.names.suffix(6).allSatisfy { $0 == name || isSettled($0, among: 5, in: network) }
      }
    }

    /// Plays a fault, waits until `count` members agree, and asks n5 about that time.
    private func incident(_ network: FieldNetwork, leaving count: Int, _ fault: () async throws -> Void) async throws
      -> IncidentReport
    {
      try await network.pass(seconds: 3)
      let start = ContinuousClock.now
      try await fault()
      try await network.until("the members agree again") {
        Self.names.suffix(count).allSatisfy { isSettled($0, among: count, in: network) }
      }
      try await network.pass(seconds: 2)
      let since = "\((ContinuousClock.now - start) / .seconds(1) + 1)"
      let answer = try network.shoal(
        "n5", "incident", "--since", since, "--json", "--scenario", "\(network.folder)/incident.txt", "--html",
        "\(network.folder)/incident.html")
      try #require(answer.isSuccess, "\(answer.text)")
      return try ReportCoding.decode(IncidentReport.self, from: Data(answer.text.replacing(/Wrote .*/, with: "").utf8))
    }

    private func replay(_ network: FieldNetwork, _ options: String...) async throws -> String {
      let result = try await FinishedProgram.run(
        [BuiltPrograms.path(of: "shoal-bench"), "run", "\(network.folder)/incident.txt", "--runs", "5"] + options)
      try #require(result.isSuccess && result.text.contains("This is a reconstruction"), "\(result.errors)")
      return result.text
    }

    private func check(
      _ report: IncidentReport, is kind: IncidentCause.Kind, of members: [String], hasFailover: Bool,
      in network: FieldNetwork
    ) async throws {
      // A busy machine may add short pauses of its own.
      let causes = report.causes.filter { $0.kind != .pause || !$0.has(.slow) && ($0.end ?? .infinity) - $0.start > 3 }
      #expect(causes.map(\.kind) == [kind] && causes.first?.members == members, "\(report.causes)")
      #expect(report.deaths.sorted() == members && report.failovers.isEmpty != hasFailover)
      let failover = hasFailover ? "a failover in 5 of 5 runs" : "no failover"
      let text = try await replay(network, "--html", "\(network.folder)/replay.html")
      #expect(
        text.contains(
          "\nA majority declared \(members.joined(separator: ", ")) dead in 5 of 5 runs. There was \(failover)."))
    }

    private func coordinator(_ network: FieldNetwork) throws -> String {
      try #require(try network.shoal("n5", "coordinator").text.firstMatch(of: /n\d/).map { String($0.0) })
    }

    @Test("a kill, a pause, a freeze and a partition are named, and their replays have the same deaths and failovers")
    func causes() async throws {
      try await FieldNetwork.run { network in
        try await start(network)
        let kill = try await incident(network, leaving: 6) { network.signal("n1", SIGKILL) }
        try await check(kill, is: .crash, of: ["n1"], hasFailover: true, in: network)
        #expect(
          try network.shoal("n5", "incident").text.contains(
            /crash: n1\n.*refused connections[\s\S]*Dead, and not asked: n1/))

        #expect(
          try network.shoal("n5", "incident").text.contains("are incomplete, because these members started later"))

        let paused = try coordinator(network)
        let pause = try await incident(network, leaving: 6) {
          network.signal(paused, SIGSTOP)
          try await awaitDeath(of: paused, after: 12, in: network)
          network.signal(paused, SIGCONT)
        }
        try await check(pause, is: .pause, of: [paused], hasFailover: true, in: network)

        let frozen = try coordinator(network)
        let freeze = try await incident(network, leaving: 6) {
          try await self.freeze(frozen, in: network) { try await awaitDeath(of: frozen, after: 4, in: network) }
        }
        try await check(freeze, is: .freeze, of: [frozen], hasFailover: true, in: network)
        let prediction = try await replay(network, "--set", "detection.toleratedFreeze=2s,5s")
        #expect(
          prediction.contains(/=5s: There was no acting coordinator for .* No member was declared dead by a majority/))

        let partition = try await incident(network, leaving: 6) {
          try network.separate(["n6", "n7"])
          try await network.pass(seconds: 10)
          try network.reunite(["n6", "n7"])
        }
        try await check(partition, is: .partition, of: [Self.marked, "n6"], hasFailover: false, in: network)
        #expect(
          network.succeeds("curl -s '127.0.0.1:7947/v1/incident?since=600' | jq -e '.causes | length >= 4'", on: "n5"))

        let browser = try await Browser.start(on: "n5", in: network)
        for page in ["incident", "replay"] {
          try browser.open("file://\(network.folder)/\(page).html")
          try await browser.until(
            "document.querySelector('.lane i.fault') && !document.querySelector('#matrix').hidden")
          try await browser.until("main", says: "n7\\\"</script>")
          #expect(
            try browser.consoleErrors() == []
              && browser.run("return !document.querySelector('p b, td b, h1 b')") as Bool)
        }
        try browser.usePhone()
        try browser.open("file://\(network.folder)/incident.html")
        try await browser.until("h1", says: "Partition: ")
        let rightEdges = "[...document.querySelectorAll('.lane, h1')].map(part => part.getBoundingClientRect().right)"
        let width: Double = try browser.run("return Math.max(...\(rightEdges))")
        #expect(width <= 360)
      }
    }

    @Test("a death and its outage are still reported after all agents were restarted")
    func deploy() async throws {
      try await FieldNetwork.run { network in
        try await start(network)
        network.signal("n1", SIGKILL)
        try await network.until("the others have replaced n1") {
          Self.names.dropFirst().allSatisfy { isSettled($0, among: 6, in: network) }
        }
        for name in Self.names.dropFirst() {
          let peer = name == "n2" ? "10.77.0.3" : "10.77.0.2"
          network.signal(name, SIGTERM)
          _ = try await network.ending(of: name)
          try network.startAgent(on: name, ["--seed", peer], preset: "lan")
          try await network.until("\(name) is back") { isSettled(name, among: 6, in: network) }
          try await network.until("\(name) has the history") {
            network.succeeds("curl -s 127.0.0.1:7947/v1/history | jq -e 'any(.events[]; .kind == \"died\")'", on: name)
          }
        }
        let text = try network.shoal("n5", "incident").text
        #expect(text.contains(/^There was no acting coordinator[\s\S]*these dead: n1 at [\s\S]*crash: n1\n/), "\(text)")
      }
    }

    @Test("as the replay predicts, agents with a tolerated freeze of 5 s have no failover")
    func prediction() async throws {
      try await FieldNetwork.run { network in
        try await start(network, ["--tolerated-freeze", "5"])
        let report = try await incident(network, leaving: 7) {
          try await freeze("n1", in: network) { try await network.pass(seconds: 4) }
        }
        #expect(report.causes.contains { $0.kind == .freeze } && report.deaths == [] && report.failovers == [])
        #expect(try await replay(network).hasSuffix("by a majority. There was no failover.\n"))
      }
    }
  }
}
