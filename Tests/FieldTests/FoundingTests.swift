import Foundation
import Programs
import Testing

extension FieldTests {
  /// Starts that could found a second cluster, enter the wrong one, or be locked out.
  @Suite struct FoundingTests {
    private static let names = (1...6).map { "n\($0)" }

    @Test(
      "agents that start together behind a load balancer become one cluster",
      arguments: [[], ["--expected-size", "3"]])
    func balancer(quorum: [String]) async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("lb", "10.77.0.100")
        let targets = (0..<6).map { "\($0) : 10.77.0.\($0 + 1)" }.joined(separator: ", ")
        try network.on(
          "lb",
          """
          echo 1 > /proc/sys/net/ipv4/ip_forward && nft 'table ip balancer {
            chain in { type nat hook prerouting priority -100; tcp dport 7946 dnat to numgen random mod 6 map { \(targets) }; }
            chain out { type nat hook postrouting priority 100; masquerade; }
          }'
          """)
        for (number, name) in Self.names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        for name in Self.names { try network.startAgent(on: name, quorum + ["--seed", "10.77.0.100:7946"]) }
        try await network.until("all see all, and are healthy") {
          try Self.names.allSatisfy { try network.living(at: $0) == 6 && network.shoal($0, "status").isSuccess }
        }
        #expect(try !network.shoal("n1", "members").text.contains("10.77.0.100"))
      }
    }

    @Test("a copy of a disk neither follows the saved peers of the original, nor takes its place")
    func copy() async throws {
      try await FieldNetwork.run { network in
        func start(_ machine: String, seed: String) throws {
          try network.startScript(
            "echo \(seed) > seeds; exec shoal agent --insecure --preset local --name b --seed file:seeds --state \(machine)/state",
            on: machine, as: machine)
        }
        try await network.startCluster(["n1"])
        for (machine, address) in [("original", "10.77.0.2"), ("copy", "10.77.0.3")] {
          try network.addMachine(machine, address)
        }
        try network.on("n1", "mkdir -p \(network.folder)/original")
        try start("original", seed: FieldNetwork.seed)
        try await network.until("the original has saved its peers and its state") {
          network.succeeds(
            "cd \(network.folder); grep -q process original/state && grep -q written original/.local/state/shoal/peers-* && cp -aT original copy",
            on: "n1")
        }
        try start("copy", seed: "10.77.0.3")
        try await network.until("the copy runs alone") {
          network.living(at: "copy") == 1 && network.log(of: "copy").contains("founded")
        }
        network.signal("copy", SIGKILL)
        _ = try await network.ending(of: "copy")
        try network.on("n1", "cp -aT \(network.folder)/original \(network.folder)/copy")
        try start("copy", seed: FieldNetwork.seed)
        #expect(try await network.ending(of: "copy") != .success)
        network.signal("original", SIGTERM)
        #expect(try await network.ending(of: "original") == .success)
        try start("copy", seed: FieldNetwork.seed)
        #expect(try await network.ending(of: "copy") != .success)
        #expect(network.log(of: "copy").contains("is a copy") && network.living(at: "n1") == 1)
      }
    }

    @Test("a rotation does not lock out an agent whose key is in SHOAL_KEY", arguments: [false, true])
    func keyFromVariable(hasState: Bool) async throws {
      try await FieldNetwork.run { network in
        func run(_ script: String) async throws -> Bool {
          try network.startScript(script, on: "n1", as: "script")
          return try await network.ending(of: "script") == .success
        }
        func startSecond() async throws {
          try network.startScript(
            "SHOAL_KEY=$(cat old.key) exec shoal agent --name n2 --seed \(FieldNetwork.seed) \(hasState ? "--state state" : "")",
            on: "n2", as: "n2")
          try await network.until("n2 is a member") { network.living(at: "n2") == 2 }
        }
        for number in 1...2 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
        try #require(try await run("shoal keygen --out old.key; shoal keygen --out new.key; cp old.key n1.key"))
        try network.startScript("exec shoal agent --name n1 --key-file n1.key", on: "n1", as: "n1")
        try await startSecond()
        let isRotated = try await run(
          """
          ids() { shoal keys | grep -oE '\\b[0-9a-f]{8}\\b'; }
          old=$(ids | head -1); shoal keys install new.key
          shoal keys use "$(ids | grep -v $old | head -1)" || true
          shoal keys remove $old
          """)
        #expect(isRotated == hasState, "\(network.log(of: "script"))")
        #expect(hasState || network.log(of: "script").contains("not confirmed by n2"))
        network.signal("n2", SIGTERM)
        _ = try await network.ending(of: "n2")
        try await startSecond()
      }
    }
  }
}
