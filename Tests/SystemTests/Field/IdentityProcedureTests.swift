import Foundation
import Programs
import Testing

extension FieldTests {
  /// The procedures of IDENTITIES.md, with real agents.
  @Suite struct IdentityProcedureTests {
    private static let hosts = OperatedCluster.hosts

    /// Runs commands in the folder that all machines of a network share.
    private func run(_ script: String, on machine: String, in network: FieldNetwork) async throws {
      try network.startScript("cd \(network.folder)\n\(script)", on: machine, as: "script")
      try #require(await network.ending(of: "script") == .success, "\(script)\n\(network.log(of: "script"))")
    }

    private func files(_ identity: String, ca: String = "ca", in network: FieldNetwork) -> [String] {
      ["--identity", "\(network.folder)/\(identity).identity", "--ca-file", "\(network.folder)/\(ca).pub"]
    }

    @Test("a banned, expired, foreign, wrongly named or missing identity is refused with its cause, despite the key")
    func refusals() async throws {
      try await FieldNetwork.run { network in
        for number in 1...3 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
        try await run(
          """
          shoal ca init --out ca; shoal ca init --out other; cat ca.pub other.pub > both.pub
          for name in n1 n2 n3; do shoal ca issue $name --ca ca.key --out $name.identity; done
          shoal ca issue n3 --ca ca.key --valid 1s --out expired.identity
          shoal ca issue n3 --ca ca.key --role client --out client.identity
          shoal ca issue n3 --ca other.key --out foreign.identity
          [ "$(stat -c %a ca.key n1.identity ca.pub | xargs)" = "600 600 644" ]
          """, on: "n1", in: network)
        let seed = ["--seed", FieldNetwork.seed]
        try network.startAgent(on: "n1", files("n1", in: network))
        for name in ["n2", "n3"] { try network.startAgent(on: name, seed + files(name, in: network)) }
        try await network.until("all have joined") { ["n1", "n2", "n3"].allSatisfy { network.living(at: $0) == 3 } }
        #expect(try network.shoal("n2", "ban", "n3").isSuccess)
        #expect(try await network.ending(of: "n3") == .status(10))
        try await network.until("n1 has removed n3") { network.living(at: "n1") == 2 }

        // The other members have no state files, and keep the ban beside their identities. It survives a new state file.
        for name in ["n1", "n2"] { network.signal(name, SIGKILL) }
        for name in ["n1", "n2"] { _ = try await network.ending(of: name) }
        try network.startAgent(on: "n1", files("n1", in: network) + ["--state", "\(network.folder)/state"])
        try await network.until("n1 knows the ban") {
          try network.shoal("n1", "bans").text.contains("n3  banned since")
        }
        try await network.until("the certificate has expired") {
          network.succeeds("[ $(date +%s) -gt $(($(stat -c %Y \(network.folder)/expired.identity) + 1)) ]", on: "n1")
        }
        let attempts = [
          (files("n3", in: network), "n3 is banned on n1"),
          (files("expired", in: network), "the certificate of n3 expired at"),
          (files("foreign", ca: "both", in: network), "which n1 does not trust"),
          (files("n2", in: network), #"the certificate is for the name "n2", not "n3""#),
          (files("client", in: network), "the certificate of n3 is a client's"),
          ([], "the other member requires identities"),
        ]
        for (options, cause) in attempts {
          let before = network.log(of: "n3").count
          try network.startAgent(on: "n3", seed + options)
          try await network.until("n3 says: \(cause)") { network.log(of: "n3").dropFirst(before).contains(cause) }
          #expect(network.living(at: "n1") == 1)
          network.signal("n3", SIGKILL)
          _ = try await network.ending(of: "n3")
        }
      }
    }

    @Test("five agents move from the cluster key to required identities under writes, without a failed call")
    func migration() async throws {
      try await FieldNetwork.run { network in
        let names = (1...5).map { "n\($0)" }
        func start(_ name: String, _ options: [String], program: String = BuiltPrograms.shoal) throws {
          let seeds = names.filter { $0 != name }.flatMap { ["--seed", "10.77.0.\($0.dropFirst()):7946"] }
          let stores = ["--expected-size", "3", "--copies", "3", "--store-limit", "16", "--partitions", "32"]
          let state = ["--state", "\(network.folder)/\(name).state"]
          try network.startAgent(on: name, seeds + stores + state + options, program: program, preset: "lan")
        }
        func awaitHealth() async throws {
          try await network.until("all are healthy") {
            names.allSatisfy { network.living(at: $0) == 5 && network.isHealthy($0) }
          }
        }
        func writing(at name: String, _ body: () async throws -> Void) async throws {
          try network.startScript(
            "n=0; until [ -e ~/stop ]; do shoal set box key-$((n % 64)) $((n += 1)); done; [ $n -gt 10 ]", on: name,
            as: "writer")
          try await body()
          try network.on(name, "touch \(network.folder)/\(name)/stop")
          #expect(try await network.ending(of: "writer") == .success, "\(network.log(of: "writer").suffix(500))")
        }
        func equip(_ name: String) async throws {
          network.signal(name, SIGTERM)
          #expect(try await network.ending(of: name) == .success)
          try start(name, files(name, in: network) + ["--identities", "accept"])
          try await awaitHealth()
        }
        for (number, name) in names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        // Where the last release was built, one agent comes from it.
        for name in names {
          try start(
            name, [], program: name == "n5" ? BuiltPrograms.lastRelease ?? BuiltPrograms.shoal : BuiltPrograms.shoal)
        }
        try await awaitHealth()
        try await run(
          "shoal ca init; for n in n{1..5}; do shoal ca issue $n --ca ca.key --out $n.identity; done", on: "n1",
          in: network)
        try await writing(at: "n4") { for name in ["n1", "n2", "n3"] { try await equip(name) } }
        try await writing(at: "n1") {
          try await run(
            "shoal identities require 2>&1 | grep 'n4: it has no identity.*n5: it has no identity'", on: "n2",
            in: network)
          for name in ["n4", "n5"] { try await equip(name) }
          try await run(
            "for step in require accept require; do shoal identities $step; done; shoal identities | grep 'are required'",
            on: "n2", in: network)
          try await equip("n3")
          try await run("shoal identities | grep 'are required'", on: "n3", in: network)
        }
        #expect(!names.contains { network.log(of: $0).contains("member died") })
      }
    }

    @Test("the commands of the page move a cluster to identities, renew a certificate, and ban a member")
    func page() async throws {
      try await OperatedCluster.run { cluster in
        let (network, state) = (cluster.network, "~/.local/state/shoal")
        func follow(_ heading: String) async throws {
          try await cluster.follow(heading, in: "operations/IDENTITIES", on: ["db-1"])
        }
        try await follow("Create identities")
        let settings = try OperatedCluster.blocks("yaml", under: "Move a running cluster", in: "operations/IDENTITIES")
          .joined()
        for host in Self.hosts {
          try cluster.configure(host) { $0 + settings }
          try await cluster.shell(
            "cp ~/../db-1/ca.pub \(state); cp ~/../db-1/\(host).identity \(state)/identity; systemctl restart shoal",
            on: [host])
          try await cluster.awaitHealth(of: Self.hosts)
        }
        try await follow("Move a running cluster")

        try await follow("Renew a certificate")
        try await network.until("all see the new certificate of db-1") {
          try Set(network.shoal("db-2", "identities").text.matches(of: /valid until (.{7})/).map(\.1)).count == 2
        }

        try await follow("Ban a member or client")
        try await cluster.shell("shoal bans | grep 'db-3  banned if its certificate is older than'", on: ["db-2"])
        try await network.until("db-3 has stopped") {
          network.log(of: "db-3").contains(/Error: db-3 (is banned|was evicted)/)
        }
        try await cluster.awaitEntries(at: "db-2")
        try await follow("Sign a ban offline")
        try await cluster.shell(
          """
          post() { curl -s -H "Authorization: Bearer $(cat .local/state/shoal/admin-7947.token)" -d "$2" 127.0.0.1:7947/v1/$1; }
          post members/db-3/unban '{"onlyNew":true}' | grep 'takes no body'
          post bans @../db-1/shop.ban | grep '"shop"'
          curl -sf 127.0.0.1:7947/v1/bans | grep -E '"signed" ?: ?true'
          curl -sf 127.0.0.1:7947/metrics | grep -E '^shoal_(bans|identities_required|certificate_remaining_seconds)' | wc -l | grep -x 3
          """, on: ["db-2"])
      }
    }
  }
}
