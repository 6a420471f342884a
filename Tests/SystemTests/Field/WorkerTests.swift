import Foundation
import Programs
import ShoalAdmin
import ShoalCore
import Testing

extension FieldTests {
  /// Three servers with stores, and workers, as real agents.
  @Suite struct WorkerTests {
    private static let servers = ["s1", "s2", "s3"]
    private static let seeds = (1...3).flatMap { ["--seed", "10.77.0.\($0)"] }

    private func startServer(
      _ name: String, in network: FieldNetwork, program: String = BuiltPrograms.shoal, _ options: [String] = []
    ) throws {
      let files = ["--state", "\(network.folder)/\(name).state", "--store-file", "\(network.folder)/\(name).entries"]
      let stores = ["--expected-size", "3", "--copies", "3", "--store-limit", "16", "--partitions", "16"]
      try network.startAgent(on: name, Self.seeds + files + stores + options, program: program, preset: "lan")
    }

    private func addServers(to network: FieldNetwork, program: String = BuiltPrograms.shoal) async throws {
      for (number, name) in Self.servers.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
      for name in Self.servers { try startServer(name, in: network, program: program) }
      try await network.until("the servers are healthy") { Self.servers.allSatisfy(network.isHealthy) }
    }

    private func voters(at name: String, in network: FieldNetwork) -> [String]? {
      network.election(at: name)?.quorum.map { (($0.present ?? []) + ($0.missing ?? [])).sorted() }
    }

    /// `SHOAL_WORKERS=100 make test ONLY=WorkerTests/locks` starts a hundred workers.
    @Test("workers take one lock in turn and use jobs and topics, and all entries are readable after all are killed")
    func locks() async throws {
      let count = ProcessInfo.processInfo.environment["SHOAL_WORKERS"].flatMap { Int($0) } ?? 6
      let workers = (0..<count).map { "w\($0)" }
      try await FieldNetwork.run { network in
        try await addServers(to: network)
        for (number, name) in workers.enumerated() {
          try network.addMachine(name, "10.77.0.\(10 + number)")
          try network.startAgent(on: name, Self.seeds + ["--role", "worker"], preset: "lan")
        }
        try await network.until("all have joined") { workers.allSatisfy { network.living(at: $0) == count + 3 } }
        for name in workers {
          let work = #"mkdir inside; echo $SHOAL_TOKEN >> tokens; shoal set s \#(name) 1; rmdir inside"#
          try network.startScript("shoal lock nightly --wait 600 -- sh -ec '\(work)'", on: name, as: "\(name)-lock")
        }
        for name in workers {
          #expect(try await network.ending(of: "\(name)-lock") == .success, "\(network.log(of: "\(name)-lock"))")
        }
        try network.startScript(
          #"""
          set -x; sort -cnu tokens; [ $(grep -c . tokens) = \#(count) ]
          api() { curl -fsS -H "Authorization: Bearer $(cat ~/.local/state/shoal/admin-7947.token)" -X $1 127.0.0.1:7947/v1/"${@:2}"; }
          api PUT jobs/mail/a -d 7; [ $(api POST 'jobs/mail/take?wait=60' | jq .job) = 7 ]
          api POST topics/orders/publications -d 8; shoal topics | grep -q orders; shoal stores | grep -q '^s '
          shoal safe s2 --wait; shoal backup file 2>&1 | grep -q 'ask a server'
          """#, on: "w0", as: "calls")
        #expect(try await network.ending(of: "calls") == .success, "\(network.log(of: "calls"))")
        for name in workers { network.signal(name, SIGKILL) }
        for name in workers { #expect(try network.shoal("s1", "get", "s", name).isSuccess) }
      }
    }

    /// `SHOAL_WORKERS=100 make test ONLY=WorkerTests/fleet` starts a hundred workers.
    @Test("while all workers are replaced and the servers restart in turn, no vote moves and no write is lost")
    func fleet() async throws {
      let count = ProcessInfo.processInfo.environment["SHOAL_WORKERS"].flatMap { Int($0) } ?? 6
      try await FieldNetwork.run { network in
        func startWorker(_ number: Int) throws {
          let options = [[], ["--role", "worker"], ["--expected-size", "3", "--not-eligible"]][number % 3]
          try network.addMachine("w\(number)", "10.77.0.\(10 + number)")
          try network.startAgent(on: "w\(number)", Self.seeds + options, preset: "lan")
        }
        try await addServers(to: network)
        for name in Self.servers {
          let write = "shoal set s \(name)-$n 1 > /dev/null 2>&1 && echo \(name)-$n"
          try network.startScript("for ((n = 0; ; n++)); do \(write); sleep 0.3; done", on: name, as: "\(name)-writes")
        }
        for number in 0..<count { try startWorker(number) }
        for (round, name) in Self.servers.enumerated() {
          let other = Self.servers[(round + 1) % 3]
          try await network.until("\(name) may be restarted") {
            try network.living(at: name) == count + 3 && network.shoal(name, "safe", name).isSuccess
          }
          network.signal(name, SIGTERM)
          for number in (round * count / 3)..<((round + 1) * count / 3) {
            network.signal("w\(number)", number % 2 == 0 ? SIGTERM : SIGKILL)
            try startWorker(count + number)
          }
          let ending = try await network.ending(of: name)
          #expect(ending == .success, "\(network.log(of: name).suffix(4_000))")
          #expect(voters(at: other, in: network) == Self.servers)
          try startServer(name, in: network, ["--role", "server"])
        }
        try await network.until("all have joined") { network.living(at: "s3") == count + 3 }
        #expect(voters(at: "w\(count)", in: network) == Self.servers)
        #expect(try network.shoal("s1", "members").text.contains(/s1 .* server/))
        for name in Self.servers { network.signal("\(name)-writes", SIGKILL) }
        let keys = Self.servers.flatMap { network.log(of: "\($0)-writes").split(separator: "\n") }
        #expect(keys.count > 10)
        for key in keys { #expect(try network.shoal("s1", "get", "s", String(key)).text == "1", "\(key)") }
      }
    }

    @Test(
      "servers and workers are upgraded and taken back as one cluster, and the votes end up at the servers",
      .enabled(if: BuiltPrograms.lastRelease != nil, "the last release is not built; run make upgrade"))
    func upgrade() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        let workers = ["w1": ["--expected-size", "3", "--not-eligible"], "w2": ["--role", "observer"]]
        let all = Self.servers + workers.keys.sorted()
        func start(_ name: String, _ program: String) throws {
          guard let options = workers[name] else { return try startServer(name, in: network, program: program) }
          try network.startAgent(on: name, Self.seeds + options, program: program, preset: "lan")
        }
        func isWhole() -> Bool {
          all.allSatisfy { network.living(at: $0) == all.count && network.isHealthy($0) }
            && voters(at: "w1", in: network) == Self.servers
        }
        try await addServers(to: network, program: former)
        for name in workers.keys {
          try network.addMachine(name, "10.77.0.1\(name.dropFirst())")
          try start(name, former)
        }
        var keys: [String] = []
        for program in [BuiltPrograms.shoal, former] {
          for name in all {
            try await network.until("the cluster is whole before the restart of \(name)", isWhole)
            keys.append("key-\(keys.count)")
            #expect(try network.shoal("s2", "set", "s", keys[keys.count - 1], "1").isSuccess)
            network.signal(name, SIGTERM)
            #expect(try await network.ending(of: name) == .success)
            try start(name, program)
          }
        }
        try await network.until("the cluster is whole", isWhole)
        for key in keys { #expect(try network.shoal("s1", "get", "s", key).text == "1") }
      }
    }

    @Test(
      "a quorum that the last release has shrunk to one voter grows again in this release, and goes back without a loss",
      .enabled(if: BuiltPrograms.lastRelease != nil, "the last release is not built; run make upgrade"))
    func shrunkQuorum() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        func stop(_ name: String) async throws {
          network.signal(name, SIGTERM)
          #expect(try await network.ending(of: name) == .success)
        }
        func awaitWhole(with keys: [String]) async throws {
          try await network.until("all three vote, and have \(keys)") {
            try Self.servers.allSatisfy(network.isHealthy) && voters(at: "s1", in: network) == Self.servers
              && keys.allSatisfy { try network.shoal("s1", "get", "s", $0).text == "1" }
          }
        }
        for (number, name) in (Self.servers + ["s4"]).enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          try startServer(name, in: network, program: former, name == "s1" ? ["--found-alone-after", "1"] : [])
          try await network.until("\(name) has joined") { network.living(at: name) == number + 1 }
        }
        try await awaitWhole(with: [])
        for name in ["s4", "s1", "s2"] { try await stop(name) }
        try await network.until("s3 votes alone, and takes a write") {
          try voters(at: "s3", in: network) == ["s3"] && network.shoal("s3", "set", "s", "alone", "1").isSuccess
        }
        try await stop("s3")

        for name in Self.servers { try startServer(name, in: network) }
        try await awaitWhole(with: ["alone"])
        #expect(try network.shoal("s1", "set", "s", "upgraded", "1").isSuccess)
        for name in Self.servers { network.signal(name, SIGKILL) }
        for name in Self.servers { _ = try await network.ending(of: name) }
        for name in Self.servers { try startServer(name, in: network, program: former) }
        try await awaitWhole(with: ["alone", "upgraded"])
      }
    }

    @Test("workers start from one machine image, and a deleted copy leaves no mark")
    func image() async throws {
      try await FieldNetwork.run { network in
        func boot(_ host: String, _ options: String) throws {
          let agent =
            "shoal agent --insecure --preset local --seed \(FieldNetwork.seed) --state \(host).state \(options)"
          try network.startScript("exec unshare --uts sh -c 'hostname \(host); exec \(agent)'", on: host, as: host)
        }
        try await network.startCluster(["n1"])
        for number in 1...4 { try network.addMachine("w\(number)", "10.77.0.1\(number)") }
        try boot("w1", "--role worker")
        try await network.until("the first worker has joined") { network.living(at: "n1") == 2 }
        try network.on("n1", "cd \(network.folder); cp w1.state w2.state; cp w1.state w3.state; echo > w4.state+copy")
        let detach = "echo > gone+copy; \(BuiltPrograms.shoal) detach --state gone && test ! -e gone+copy"
        try network.on("n1", "cd \(network.folder); \(detach)")
        for host in ["w2", "w3"] { try boot(host, "--role worker") }
        try boot("w4", "")
        try await network.until("all have joined under their own names") {
          network.members(at: "n1")?.map(\.name) == ["n1", "w1", "w2", "w3", "w4"]
        }
      }
    }

    @Test("an agent without seeds that restarts at a new address rejoins")
    func newAddress() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3"])
        try await network.until("n1 has saved its peers") {
          network.succeeds("grep -q 10.77.0.2 \(network.folder)/n1/.local/state/shoal/peers-*", on: "n1")
        }
        network.signal("n1", SIGTERM)
        _ = try await network.ending(of: "n1")
        try network.on("n1", "ip address flush dev eth0 && ip address add 10.77.0.9/24 dev eth0")
        try network.startAgent(on: "n1")
        try await network.until("all see all") { ["n1", "n2", "n3"].allSatisfy { network.living(at: $0) == 3 } }
      }
    }

    @Test("no agent calls a restart safe that would fail on invalid settings")
    func invalidSettings() async throws {
      try await FieldNetwork.run { network in
        let file = "\(network.folder)/agent.yaml"
        try await network.startCluster(["n1"])
        try network.addMachine("n2", "10.77.0.2")
        try network.on("n2", "echo 'tag: [a=b]' > \(file)")
        try network.startAgent(on: "n2", ["--seed", FieldNetwork.seed, "--config", file])
        try await network.until("n2 is safe to restart") { try network.shoal("n1", "safe", "n2").isSuccess }
        try network.on("n2", "echo 'tga: [a=b]' > \(file)")
        #expect(try !network.shoal("n2", "reload").isSuccess)
        #expect(try network.shoal("n1", "safe", "n2").text.contains("would not start again"))
        #expect(try network.shoal("n2", "status").text.contains("tga"))
        try network.on("n2", "echo 'tag: [a=c]' > \(file)")
        #expect(try network.shoal("n2", "reload").isSuccess)
        try await network.until("n2 is safe to restart again") { try network.shoal("n1", "safe", "n2").isSuccess }
      }
    }
  }
}
