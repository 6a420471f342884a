import Foundation
import Programs
import Testing

extension FieldTests {
  /// Agents that find each other without a configured address.
  @Suite struct DiscoveryTests {
    @Test("agents that know nothing but a multicast group form one cluster, and one that comes later joins it")
    func multicast() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        let seed = ["--seed", "multicast:239.255.79.46:7948", "--found-alone-after", "3"]
        for (number, name) in names.enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          if number < 2 { try network.startAgent(on: name, seed) }
        }
        try await network.until("two see two") { names[..<2].allSatisfy { network.living(at: $0) == 2 } }
        try network.startAgent(on: "n3", seed)
        try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == 3 } }
      }
    }

    @Test(
      "agents register themselves, find each other, and withdraw when they leave",
      arguments: [
        (
          "--seed consul:http://127.0.0.1:8500/shoal --seed-header X-Consul-Token=secret",
          "curl -sf -H X-Consul-Token:secret '127.0.0.1:8500/v1/health/service/shoal?passing=true'"
        ),
        (
          #"--seed 'exec:cat members/*' --register-command 'rm -f members/$MEMBER_NAME; [ $MEMBER_EVENT = withdraw ] || echo $MEMBER_ADDRESS > members/$MEMBER_NAME'"#,
          "cat members/*"
        ),
      ])
    func registration(options: String, listing: String) async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.startScript(
          "exec python \(FieldNetwork.project)/Tests/SystemTests/Field/consul.py", on: "n1", as: "consul")
        try await network.until("the mock answers") { network.succeeds("curl -s 127.0.0.1:8500", on: "n1") }
        for (name, port) in [("a", 7946), ("b", 7956)] {
          try network.startScript(
            "mkdir -p members; exec shoal agent --insecure --name \(name) --bind 127.0.0.1:\(port) --admin 127.0.0.1:\(port + 1) \(options)",
            on: "n1", as: name)
          try await network.until("\(name) is a member") { network.living(at: "n1") == (name == "a" ? 1 : 2) }
        }
        func isListed(_ port: Int) -> Bool {
          network.succeeds("cd \(network.folder); \(listing) | grep \(port)", on: "n1")
        }
        #expect(isListed(7946) && isListed(7956))
        network.signal("b", SIGTERM)
        #expect(try await network.ending(of: "b") == .success)
        #expect(isListed(7946) && !isListed(7956) && !network.log(of: "b").contains("secret"))
      }
    }

    @Test("an agent joins through the last of 10,000 services in Consul, and others say which right their token lacks")
    func catalog() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1"])
        try network.startScript(
          "exec python \(FieldNetwork.project)/Tests/SystemTests/Field/consul.py", on: "n1", as: "consul")
        try await network.until("the mock answers") { network.succeeds("curl -s 127.0.0.1:8500", on: "n1") }
        for (number, token) in ["secret", "without-node-read", "unknown"].enumerated() {
          try network.startScript(
            "exec shoal agent --insecure --name \(token) --bind 0.0.0.0:\(8000 + number) --admin 127.0.0.1:0 "
              + "--seed consul:http://127.0.0.1:8500/large --seed-header X-Consul-Token=\(token)", on: "n1", as: token)
        }
        try await network.until("one has joined, and two say why not") {
          network.living(at: "n1") == 2 && network.log(of: "without-node-read").contains("node:read")
            && network.log(of: "unknown").contains("ACL not found")
        }
      }
    }

    @Test("shoal join merges two running agents, by an address without a port, and says why it cannot")
    func join() async throws {
      try await FieldNetwork.run { network in
        for number in 1...3 {
          try network.addMachine("n\(number)", "10.77.0.\(number)")
          try network.startAgent(on: "n\(number)", number == 3 ? ["--cluster", "other"] : [])
          try await network.until("n\(number) runs") { network.living(at: "n\(number)") == 1 }
        }
        #expect(try network.shoal("n2", "join", "10.77.0.1").text.contains("n2 is now in the same cluster as n1"))
        try await network.until("n1 sees both") { network.living(at: "n1") == 2 }
        let refusal = try network.shoal("n2", "join", "10.77.0.3")
        #expect(!refusal.isSuccess && refusal.text.contains("another cluster"), "\(refusal.text)")
      }
    }

    /// Uses the settings of `packaging/kubernetes.yaml` for pods that have only IPv6 addresses.
    @Test("agents form a cluster and answer probes on machines with IPv6 alone, without settings of their own for that")
    func newAddresses() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        try Data("read 3b1f0c62a9d84e57\n".utf8).write(to: URL(fileURLWithPath: "\(network.folder)/tokens"))
        for (number, name) in names.enumerated() {
          try network.addMachine(name, "fd00::\(number + 1)")
          let options = [
            "--advertise", "fd00::\(number + 1):7946", "--seed", "[fd00::1]:7946", "--admin", "0.0.0.0:7947",
            "--admin-token-file", "\(network.folder)/tokens",
          ]
          try network.startAgent(on: name, options)
        }
        let members = "\(BuiltPrograms.shoal) members --admin [::1]:7947 --token-file \(network.folder)/tokens"
        try await network.until("all see all") {
          names.allSatisfy { network.succeeds("\(members) | grep -q '^3 living'", on: $0) }
        }
        #expect(
          network.succeeds("\(BuiltPrograms.shoal) members --admin [fd00::2]:7947 2>&1 | grep -q token", on: "n1"))
      }
    }

    /// Simulates a headless service of Kubernetes.
    @Test("agents that know nothing but a service's name form one cluster, and a name server that goes removes nobody")
    func service() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        for (number, name) in names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        let resolver = "\(network.folder)/resolv.conf"
        try Data("nameserver 10.77.0.1\n".utf8).write(to: URL(fileURLWithPath: resolver))
        /// Starts an agent that uses only the name server of this network.
        func start(_ name: String) throws {
          let agent =
            "\(BuiltPrograms.shoal) agent --insecure --preset local --name \(name) --seed srv:_shoal._tcp.shoal.test"
          try network.start(
            [
              "env", "HOME=\(network.folder)/\(name)", "unshare", "--mount", "sh", "-c",
              "mount --bind \(resolver) /etc/resolv.conf && exec \(agent)",
            ], on: name, as: name)
        }
        for name in names { try start(name) }
        let records = (1...3).map { "--srv-host=_shoal._tcp.shoal.test,n\($0).shoal.test,7946" }
        let hosts = (1...3).map { "--host-record=n\($0).shoal.test,10.77.0.\($0)" }
        try network.start(
          [
            "dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--user=root", "--listen-address=10.77.0.1",
            "--bind-interfaces",
          ]
            + records + hosts, on: "n1", as: "dnsmasq")
        try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == 3 } }
        network.signal("dnsmasq", SIGKILL)
        try await network.pass(seconds: 5)
        try await network.until("all still see all") { names.allSatisfy { network.living(at: $0) == 3 } }
        #expect(!names.contains { network.log(of: $0).contains("member died") })
      }
    }
  }
}
