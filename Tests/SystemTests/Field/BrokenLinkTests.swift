import Foundation
import ShoalAdmin
import Testing

extension FieldTests {
  /// Faults that leave most agents connected, and what operators are told of them.
  @Suite struct BrokenLinkTests {
    private static let names = ["n1", "n2", "n3"]

    @Test("all keys work across a broken link, and every agent names the link until it is back")
    func brokenLink() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(
          Self.names, ["--expected-size", "3", "--copies", "3", "--store-limit", "16", "--partitions", "8"])
        try await network.until("all is well") { network.isHealthy("n1") }
        try network.on(
          "n2", "nft 'table inet wall { chain in { type filter hook input priority 0; ip saddr 10.77.0.3 drop; }; }'")
        for name in Self.names {
          for key in 0..<8 { #expect(try network.shoal(name, "set", "s", "key:\(key)", name).isSuccess) }
        }
        try await network.until("all name the link") {
          try Self.names.allSatisfy {
            try network.shoal($0, "status").text.contains(/link between n[23] and n[23] is broken/)
          }
        }
        let safe = try network.shoal("n1", "safe", "n1")
        #expect(!safe.isSuccess && safe.text.contains("n2, n3"), "\(safe.text)")
        try network.on("n2", "nft flush ruleset")
        try await network.until("all is well again") {
          Self.names.allSatisfy { network.isHealthy($0) }
        }
        #expect(!network.log(of: "n1").contains("member died"))
      }
    }

    @Test("the first agent, which has no seed, joins its former peers after a restart")
    func founderRestarts() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        network.signal("n1", SIGTERM)
        _ = try await network.ending(of: "n1")
        try network.startAgent(on: "n1")
        try await network.until("n1 has joined") { network.log(of: "n1").contains("joined the cluster") }
        #expect(network.log(of: "n1").ranges(of: "bootstrapped a new cluster").count == 1)
      }
    }

    @Test("after a stop of all agents, two of three voters are enough, although their only seed is the third")
    func stopOfAll() async throws {
      try await FieldNetwork.run { network in
        func start(_ name: String) throws {
          let options = [
            "--expected-size", "3", "--state", "\(network.folder)/\(name).state", "--seed", FieldNetwork.seed,
          ]
          try network.startAgent(on: name, options)
        }
        for (number, name) in Self.names.enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          try start(name)
        }
        try await network.until("all is well") {
          Self.names.allSatisfy { network.isHealthy($0) }
        }
        for name in Self.names { network.signal(name, SIGTERM) }
        for name in Self.names { _ = try await network.ending(of: name) }
        for name in ["n2", "n3"] { try start(name) }
        try await network.until("two voters have a coordinator") {
          try network.shoal("n2", "status").text.contains("One more failure loses the quorum.")
            && network.election(at: "n2")?.coordinator != nil
        }
      }
    }

    @Test("behind a proxy that accepts all connections, a lost machine is not called paused")
    func proxy() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(Self.names)
        for name in ["n1", "n2"] {
          let listener =
            "import signal, socket; s = socket.create_server(('127.0.0.1', 15001)); print('up', flush=True); signal.pause()"
          try network.start(["python3", "-c", listener], on: name, as: "proxy-\(name)")
          try await network.until("the proxy listens") { network.log(of: "proxy-\(name)").contains("up") }
          try network.on(
            name,
            "nft 'table ip mesh { chain out { type nat hook output priority -100; ip daddr 10.77.0.3 tcp dport 7946 redirect to :15001; }; }'"
          )
        }
        try network.separate(["n3"])
        try await network.until("n3 is dead") { network.log(of: "n1").contains("member died name=n3") }
        #expect(network.log(of: "n1").contains(/member died name=n3 .*accuser=n[12] .*probes=[a-z]/))
        let why = try network.shoal("n1", "why", "n3").text
        #expect(why.contains("dead") && !why.contains("paused"), "\(why)")
      }
    }
  }
}
