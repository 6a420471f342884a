import FieldProgram
import Foundation
import Programs
import Testing

extension LoadTests {
  /// What a user sees of 100,000 members, at a real agent that has joined them.
  @Suite(.inTheField) struct LargeClusterTests {
    @Test("the command line, the monitor, metrics and the live page cope with 100,000 members")
    func hundredThousand() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.addMachine("n2", "10.77.0.2")
        try network.start(CrowdProcess.command(at: FieldNetwork.seed), on: "n1", as: "crowd")
        try await network.until("the seed node is ready") { network.log(of: "crowd").contains("the crowd is here") }
        try network.startAgent(on: "n2", ["--seed", FieldNetwork.seed], preset: "lan")
        let shoal = "HOME=\(network.folder)/n2 \(BuiltPrograms.shoal)"
        // The stand-ins do not answer the agent, so a few of them may count as dead.
        let list = "\(network.folder)/members"
        try await network.until("the agent has joined") {
          network.succeeds("\(shoal) members --all > \(list)", on: "n2")
        }
        let lines = try String(contentsOfFile: list, encoding: .utf8).split(separator: "\n")
        #expect(lines.count { $0.contains(":7946") } == 100_002 && lines[1].contains("member-0 "))
        #expect(network.succeeds("curl --silent --fail --max-time 10 http://127.0.0.1:7947/metrics", on: "n2"))

        let terminal = "stty columns 100 rows 30; TERM=xterm \(shoal) monitor"
        try network.start(["script", "--quiet", "--command", terminal, "/dev/null"], on: "n2", as: "monitor")
        try await network.until("the monitor shows all") {
          network.log(of: "monitor").contains(/(99|100)\d{3} members/)
        }
        network.signal("monitor", SIGKILL)

        let browser = try await Browser.start(on: "n2", in: network)
        try browser.open("http://127.0.0.1:7947/")
        try await browser.until("#some", says: "2,000 of 100,002 members are shown")
        try await browser.until("#agent", says: "live")
        try await browser.type("member-99999", into: "#find")
        try await browser.until("#members", says: "member-99999")
        try await browser.until("!document.querySelector('#some').textContent")
        #expect(try browser.consoleErrors() == [])
      }
    }
  }
}
