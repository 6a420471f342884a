import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// What operators of Serf and Consul try first.
@Suite(.timeLimit(.minutes(5))) struct OperatorHabitTests {
  private func shoal(_ line: String, at agent: AgentHarness? = nil) async throws -> FinishedProgram {
    let environment = agent.map {
      ["SHOAL_ADMIN": "\($0.server.address)", "SHOAL_TOKEN_FILE": $0.server.writtenTokenFile ?? ""]
    }
    return try await FinishedProgram.run(
      [BuiltPrograms.shoal] + line.split(separator: " ").map(String.init), environment: environment ?? [:])
  }

  @Test(
    "their commands and options get a hint",
    arguments: [
      ("agent --join 10.0.0.5", "--seed"), ("agent -retry-join=10.0.0.5", "--seed"),
      ("agent --bootstrap-expect 3", "--expected-size"), ("agent -event-handler x.sh", "shoal watch"),
      ("force-leave b", "shoal evict"), ("info", "shoal status"), ("leader", "shoal coordinator"),
      ("agent --server", "--role server"), ("agent --iface eth0", "--bind INTERFACE"), ("dns", "--dns"),
      ("exec uptime", "runs no commands"), ("unlock x", "is released when"), ("query uptime", "has no queries"),
      ("event deploy", "--local"),
      ("memebrs", "shoal members"),
    ])
  func hints(line: String, advice: String) async throws {
    let output = try await shoal(line)
    #expect(output.status == 64 && output.errors.contains(advice), "\(output)")
  }

  @Test("the help begins with the five commands that a newcomer needs")
  func help() async throws {
    let commands = try await shoal("--help").text.matches(of: /(?m)^  ([a-z]+) (?: |\n)/).map { String($0.1) }
    #expect(commands.prefix(5) == ["keygen", "agent", "members", "status", "monitor"] && commands.count > 44)
  }

  @Test("members selects by tags and status, and marks the coordinator; rtt measures one member")
  func members() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, others in
      try await others[0].setTags(["role": "web", "zone": "eu1"])
      await others[1].shutdown()
      #expect(
        try await agent.waits {
          agent.mesh.members.map(\.tags.count) == [1, 2] && agent.mesh.coordinator?.name == "a"
        })
      func names(_ options: String) async throws -> [String] {
        let json = try await shoal("members --json \(options)", at: agent).output
        return try ReportCoding.decode(MembersReport.self, from: json).members.map(\.name)
      }
      #expect(try await names("--tag zone=eu1 --tag role=web") == ["b"])
      #expect(try await names("--status failed") == ["c"])
      #expect(try await names("--status alive --status dead") == ["a", "b", "c"])
      let rows = try await shoal("members --tag zone=eu1", at: agent).text.split(separator: "\n").prefix(3)
      #expect(rows.map { $0.contains("coordinator") } == [false, true, false], "\(rows)")
      let rtt = try await shoal("rtt b", at: agent)
      #expect(rtt.status == 0 && rtt.text.contains(/udp +5 +\d/), "\(rtt)")
      #expect(try await shoal("rtt c", at: agent).status == 1)
    }
  }

  @Test("every line of a JSON log is an object, and a joiner logs the member list in one line")
  func log() async throws {
    try await LockMachine.run { machine in
      let script =
        "exec shoal agent --insecure --name 'b\"c' --bind 127.0.0.1:0 --admin 127.0.0.1:0 --log-format json "
        + "--seed \(machine.agent.mesh.endpoint) 2> $0/log"
      let agent = try await FinishedProgram.run(
        ["/bin/sh", "-c", script, machine.folder], environment: machine.environment.filter { $0.key == "PATH" }
      ) { _, _ in
        #expect(try await machine.agent.waits { machine.lines("log").contains { $0.contains("joined the cluster") } })
        _ = try await machine.agent.client.evict("b\"c")
      }
      let lines = try machine.lines("log").map { try JSONDecoder().decode([String: String].self, from: Data($0.utf8)) }
      #expect(lines.allSatisfy { $0["time"] != nil && $0["level"] != nil && $0["message"] != "member joined" })
      #expect(lines.contains { $0["message"] == "joined the cluster" && $0["members"] == "2" && $0["name"] == "b\"c" })
      #expect(agent.status == 10 && lines.last?["message"]?.contains("evicted") == true)
    }
  }
}
