import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

extension FieldTests {
  /// `shoal trace` among real agents.
  @Suite struct TraceTests {
    private func trace(_ network: FieldNetwork) throws -> [String: TracedMember] {
      let answer = try network.shoal("n1", "trace", "--json", "--timeout", "30")
      try #require(answer.isSuccess, "\(answer.text)")
      let report = try ReportCoding.decode(GossipTraceReport.self, from: Data(answer.text.utf8))
      return Dictionary(uniqueKeysWithValues: report.members.map { ($0.name, $0) })
    }

    @Test("a trace says who told each member, whatever its clock shows, and around a broken link")
    func tellers() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3"])
        // The monotonic clock of n4 is a day ahead, where the kernel has time namespaces.
        try network.addMachine("n4", "10.77.0.4")
        try network.startScript(
          """
          ahead='unshare --time --monotonic 86400 --boottime 86400 --fork --kill-child'; $ahead true || ahead=
          exec $ahead shoal agent --name '<b>n4' --preset local --insecure --seed \(FieldNetwork.seed)
          """, on: "n4", as: "n4")
        try await network.until("all see all") { ["n1", "n2", "n3"].allSatisfy { network.living(at: $0) == 4 } }
        for member in try trace(network).values {
          #expect(try (0..<30).contains(#require(member.seconds)) && member.from != nil && member.gap == nil)
        }

        let token = "$(cat \(network.folder)/n1/.local/state/shoal/admin-7947.token)"
        let curl = "curl --silent -X POST -H \"Authorization: Bearer \(token)\" http://127.0.0.1:7947/v1/trace"
        let shape = #".origin == "n1" and .others == 3 and (.members | length) == 2 and .members[0].uncertainty > 0"#
        #expect(network.succeeds("\(curl)'?sample=2&timeout=30' | jq -e '\(shape)'", on: "n1"))
        #expect(network.succeeds("\(curl)'?sample=0' | grep -q 'must be 1 to 5000'", on: "n1"))

        let page = "\(network.folder)/trace.html"
        let answer = try network.shoal("n1", "trace", "--html", page)
        #expect(answer.text.contains(/100 % ┤.*█/) && answer.text.contains("3 of 3 members had the test update after"))
        let browser = try await Browser.start(on: "n1", in: network)
        try browser.open("file://\(page)")
        try await browser.until("document.querySelectorAll('#tree circle').length === 4")
        try await browser.until("main", says: "<b>n4")
        #expect(try browser.consoleErrors() == [])

        try network.on(
          "n3", "nft 'table inet wall { chain in { type filter hook input priority 0; ip saddr 10.77.0.1 drop; }; }'")
        let detour = try #require(try trace(network)["n3"])
        #expect(detour.gap == nil && ["n2", "<b>n4"].contains(detour.from))
      }
    }

    @Test("a paused member fails the trace, and the live page counts it as not agreeing until it goes on")
    func paused() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3"], ["--tolerated-pause", "120"])
        let browser = try await Browser.start(on: "n1", in: network)
        try browser.open("http://127.0.0.1:7947/")
        try await browser.until("#agreement", says: "3 of 3 members agree")
        network.signal("n3", SIGSTOP)
        // A round of questions waits 2 s for n3. The timeout leaves n2 further rounds, if it misses the first.
        let answer = try network.shoal("n1", "trace", "--timeout", "6")
        #expect(!answer.isSuccess && answer.text.contains(/n3 +- +does not answer/))
        #expect(answer.text.contains("1 of 2 members confirmed the test update"))
        try await browser.until("#agreement", says: "2 of 3 members agree; 1 did not answer")
        network.signal("n3", SIGCONT)
        try await browser.until("#agreement", says: "3 of 3 members agree")

        network.signal("n2", SIGTERM)
        #expect([nil, .left].contains(try trace(network)["n2"]?.gap))
        try await browser.until("#agreement", says: "2 of 2 members agree")
        #expect(try Array(trace(network).keys) == ["n3"])
      }
    }
  }
}
