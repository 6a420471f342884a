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
          Self.names.allSatisfy { network.living(at: $0) == 6 && network.isHealthy($0) }
        }
        #expect(try !network.shoal("n1", "members").text.contains("10.77.0.100"))
      }
    }

    @Test("seed nodes behind sidecars, which hide the addresses of their connections, become one cluster")
    func sidecars() async throws {
      try await FieldNetwork.run { network in
        let names = Self.names.prefix(3)
        for (number, name) in names.enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          try network.start(
            ["python3", "\(FieldNetwork.project)/Tests/SystemTests/Field/sidecar.py", "10.77.0.\(number + 1)"],
            on: name,
            as: "\(name)-sidecar")
          try await network.until("the sidecar listens") { network.log(of: "\(name)-sidecar").contains("listening") }
          try network.on(
            name,
            """
            nft 'table ip sidecar {
              chain in { type nat hook prerouting priority -100; iifname "eth0" tcp dport 7946 redirect to :15006; }
            }'
            """)
        }
        let seeds = (1...3).flatMap { ["--seed", "10.77.0.\($0)"] }
        for name in names { try network.startAgent(on: name, seeds + ["--transport", "tcp", "--expected-size", "3"]) }
        try await network.until("all see all, and are healthy") {
          names.allSatisfy { network.living(at: $0) == 3 && network.isHealthy($0) }
        }
      }
    }

    @Test("new keys and a new CA are synced with their folders before a command succeeds")
    func syncedKeys() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.startScript(
          """
          traced() { strace --follow-forks --decode-fds=path --trace=fsync,/rename --output-append-mode -o calls "$@"; }
          mkdir keys; traced shoal keygen --out keys/cluster.key; traced shoal ca init --out ca
          shoal keygen --out new.key
          traced shoal agent --name n1 --key-file keys/cluster.key &
          until shoal keys > /dev/null 2>&1; do sleep 0.1; done
          shoal keys install new.key; cp calls confirmed; shoal leave
          """, on: "n1", as: "script")
        try #require(try await network.ending(of: "script") == .success, "\(network.log(of: "script"))")
        var calls = try String(contentsOfFile: "\(network.folder)/confirmed", encoding: .utf8)[...]
        for call in [
          /fsync.*keys\/cluster.key>/, /fsync.*keys>/, /fsync.*ca.key/, /fsync.*ca.pub/, /fsync.*keys\/cluster.key\./,
          /rename.*cluster.key"/, /fsync.*keys>/,
        ] { calls = calls[try #require(calls.firstRange(of: call), "a call is missing in:\n\(calls)").upperBound...] }
      }
    }

    @Test("a detached agent leaves its rotated keys and saved peers behind, and a store file in use stays")
    func detach() async throws {
      try await FieldNetwork.run { network in
        for number in 1...2 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
        func run(_ script: String, on machine: String) async throws {
          try network.startScript(script, on: machine, as: "script")
          try #require(try await network.ending(of: "script") == .success, "\(network.log(of: "script"))")
        }
        func startSecond(seed: String) throws {
          try network.startScript(
            "echo \(seed) > seeds; SHOAL_KEY=$(cat old.key) exec shoal agent --name n2 --seed file:seeds --state second",
            on: "n2", as: "n2")
        }
        try await run("shoal keygen --out old.key; shoal keygen --out new.key; cp old.key n1.key", on: "n1")
        try network.startScript(
          "exec shoal agent --name n1 --key-file n1.key --state first --copies 1 --store-limit 16MiB --store-file entries",
          on: "n1",
          as: "n1")
        try startSecond(seed: FieldNetwork.seed)
        try await network.until("both answer") { ["n1", "n2"].allSatisfy { network.living(at: $0) == 2 } }
        try await network.until("n2 has saved its peers") {
          network.succeeds("grep -q 10.77.0.1 \(network.folder)/n2/.local/state/shoal/peers-*", on: "n2")
        }
        try await run("shoal keys install new.key; test -e second+keys", on: "n1")
        network.signal("n2", SIGTERM)
        _ = try await network.ending(of: "n2")
        try await network.until("n1 has removed n2") { network.living(at: "n1") == 1 }
        try await run(
          """
          shoal detach --state second --copies 1 --store-limit 16MiB --store-file entries 2>&1 | grep 'entries is in use'
          shoal detach --state second; test -e entries -a ! -e second+keys -a -e second+detached-*/second+keys
          """, on: "n2")
        try startSecond(seed: "10.77.0.2")
        try await network.until("n2 runs alone") { network.log(of: "n2").contains("bootstrapped a new cluster") }
        #expect(network.living(at: "n1") == 1)
      }
    }

    @Test("a copy of a disk neither follows the saved peers of the original, nor takes its place")
    func copy() async throws {
      try await FieldNetwork.run { network in
        func start(_ machine: String, seed: String) throws {
          try network.startScript(
            "echo \(seed) > seeds; exec shoal agent --insecure --name b --seed file:seeds --state \(machine)/state",
            on: machine, as: machine)
        }
        for (machine, address) in [("n1", "10.77.0.1"), ("n2", "10.77.0.4")] {
          try network.addMachine(machine, address)
          try network.startAgent(on: machine, ["--seed", FieldNetwork.seed], preset: "lan")
        }
        for (machine, address) in [("original", "10.77.0.2"), ("copy", "10.77.0.3")] {
          try network.addMachine(machine, address)
        }
        try await network.until("n2 has joined") { ["n1", "n2"].allSatisfy { network.living(at: $0) == 2 } }
        try network.on("n1", "mkdir -p \(network.folder)/original")
        try start("original", seed: FieldNetwork.seed)
        try await network.until("the original has saved its peers and its state") {
          network.succeeds(
            "cd \(network.folder); grep -q origin original/state && grep -q written original/.local/state/shoal/peers-* && cp -aT original copy",
            on: "n1")
        }
        try start("copy", seed: "10.77.0.3")
        try await network.until("the copy runs alone") {
          network.living(at: "copy") == 1 && network.log(of: "copy").contains("bootstrapped a new cluster")
        }
        #expect(try network.shoal("copy", "join", FieldNetwork.seed).text.contains("a copy of the other's state file"))
        #expect(try network.shoal("n1", "status").text.contains("another cluster"))
        _ = try network.shoal("n1", "join", "10.77.0.3")
        try await network.until("the copy has given up its name") { network.living(at: "copy") == nil }
        try await network.until("the original has kept its place") { network.living(at: "original") == 3 }
        network.signal("copy", SIGKILL)
        _ = try await network.ending(of: "copy")
        try network.on("n1", "cp -aT \(network.folder)/original \(network.folder)/copy")
        network.signal("original", SIGTERM)
        #expect(try await network.ending(of: "original") == .success)
        try start("original", seed: FieldNetwork.seed)
        // n2 may admit the original, but the copy asks n1.
        try await network.until("the original is back") {
          ["original", "n1"].allSatisfy { network.living(at: $0) == 3 }
        }
        network.signal("original", SIGSTOP)
        try start("copy", seed: FieldNetwork.seed)
        try await network.pass(seconds: 1)
        network.signal("original", SIGCONT)
        try await network.until("the copy is refused") { network.log(of: "copy").contains("is a copy") }
        #expect(try await network.ending(of: "copy") != .success)
        network.signal("original", SIGTERM)
        #expect(try await network.ending(of: "original") == .success)
        try await network.until("n1 has removed the original") { network.living(at: "n1") == 2 }
        try start("copy", seed: FieldNetwork.seed)
        #expect(try await network.ending(of: "copy") != .success)
        #expect(network.log(of: "copy").contains("is a copy") && network.living(at: "n1") == 2)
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
          try await network.until("n2 is a member") { ["n1", "n2"].allSatisfy { network.living(at: $0) == 2 } }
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
        #expect(hasState || network.log(of: "script").contains("not acknowledged by n2"))
        network.signal("n2", SIGTERM)
        _ = try await network.ending(of: "n2")
        try await startSecond()
      }
    }
  }
}
