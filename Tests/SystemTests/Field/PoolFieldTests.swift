import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

extension FieldTests {
  /// A seed node n1, a load balancer n2, and the web machines n3 and n4, as their operator uses them.
  @Suite struct PoolFieldTests {
    private static let webs = ["n3", "n4"]

    private func start(_ name: String, in network: FieldNetwork) throws {
      let check = "test ! -e \(network.folder)/\(name).fails || { echo 'no <b>database</b>'; exit 1; }"
      let web = [
        "--tag", "role=web", "--check-command", check, "--check-starts-unavailable", "--check-interval", "100ms",
      ]
      try network.startAgent(on: name, ["--seed", FieldNetwork.seed] + (Self.webs.contains(name) ? web : []))
    }

    private func run(_ test: (FieldNetwork) async throws -> Void) async throws {
      try await FieldNetwork.run { network in
        for number in 1...4 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
        try network.startAgent(on: "n1")
        for name in ["n2"] + Self.webs { try start(name, in: network) }
        try await awaitStatus("web: 2 of 2 available", in: network)
        try await test(network)
      }
    }

    private func awaitStatus(_ text: String, in network: FieldNetwork) async throws {
      try await network.until("status says \(text)") { try network.shoal("n1", "status").text.contains(text) }
    }

    private func stop(_ names: [String], in network: FieldNetwork) async throws {
      for name in names { network.signal(name, SIGTERM) }
      for name in names { _ = try await network.ending(of: name) }
    }

    @Test("a watch keeps its backends while all agents restart, and drops those that are drained")
    func watch() async throws {
      try await run { network in
        let lists = "\(network.folder)/lists"
        try network.startScript(
          "exec shoal watch --tag role=web --pool -- jq -c '[.members[].name, .held]' > \(lists)", on: "n2", as: "watch"
        )
        func awaitList(_ line: String) async throws {
          try await network.until("the list is \(line)") {
            network.succeeds("[ \"$(tail -1 \(lists))\" = '\(line)' ]", on: "n2")
          }
        }
        try await awaitList(#"["n3","n4",null]"#)
        try await stop(Self.webs, in: network)
        try await awaitList(#"["n3","n4",true]"#)
        #expect(network.succeeds("curl -si '127.0.0.1:7947/v1/pick?tag=role=web&pool=true' | grep -i held", on: "n2"))

        try await stop(["n1", "n2"], in: network)
        try network.startAgent(on: "n1")
        try start("n2", in: network)
        try await network.until("the watch is back") { network.log(of: "watch").contains("Connected to the agent") }
        try await network.pass(seconds: 2)
        for name in Self.webs { try start(name, in: network) }
        try await awaitList(#"["n3","n4",null]"#)
        #expect(!network.succeeds("grep -v 'n[34]' \(lists)", on: "n2"))

        for name in Self.webs { #expect(try network.shoal(name, "drain").isSuccess) }
        try await awaitList("[null]")
        #expect(try network.shoal("n2", "watch", "--pool", "--status", "dead", "--", "true").text.contains("--status"))
      }
    }

    @Test("HTTP, status, safe and the live page follow a bad rollout")
    func badRollout() async throws {
      try await run { network in
        try network.startScript(
          """
          set -ex; url='127.0.0.1:7947/v1/pool?tag=role=web&key=k'
          version=$(curl -s "$url" | jq -r .version)
          owner=$(curl -s '127.0.0.1:7947/v1/pick?tag=role=web&rule=consistent&key=k' | jq -r .name)
          [ "$(curl -s "$url" | jq -r '.owners[0].name')" = "$owner" ]
          [ $(curl -s -w '%{http_code}' "$url&after=$version&wait=0.2") = 304 ]
          [ $(curl -s -o /dev/null -w '%{http_code}' "$url&tag=role=db") = 400 ]
          touch n3.fails
          [ "$(curl -s "$url&after=$version&wait=60" | jq -c '[.members[].name, .held]')" = '["n4",false]' ]
          """, on: "n1", as: "poll")
        #expect(try await network.ending(of: "poll") == .success, "\(network.log(of: "poll"))")
        try await awaitStatus("web: 1 of 2 available", in: network)
        let refusal = try network.shoal("n1", "safe", "n4")
        #expect(!refusal.isSuccess && refusal.text.contains("it is the last healthy member with role=web"))
        try await network.until("n3 may be restarted") { try network.shoal("n1", "safe", "n3").isSuccess }

        #expect(try network.shoal("n4", "drain", "--reason", "new <i>fan</i>").isSuccess)
        try await awaitStatus("No member with role=web is healthy", in: network)
        let browser = try await Browser.start(on: "n1", in: network)
        try browser.open("http://127.0.0.1:7947/")
        for text in ["web: 0 of 2 available", "no <b>database</b>", "new <i>fan</i>"] {
          try await browser.until("#cards .pool", says: text)
        }
        #expect(try browser.run("return document.querySelectorAll('.card').length") == 1)
        #expect(try browser.consoleErrors() == [])
      }
    }
  }
}
