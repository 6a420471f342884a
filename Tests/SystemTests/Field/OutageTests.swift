import Testing

extension FieldTests {
  /// The network of one machine is gone for a few seconds: a cable, a switch that restarts, a firewall that is reloaded.
  @Suite struct OutageTests {
    enum Outage: CaseIterable {
      case link, rule

      var begin: String {
        switch self {
        case .link: "ip link set eth0 down"
        case .rule: "nft 'table inet outage { chain out { type filter hook output priority 0; oif eth0 drop; }; }'"
        }
      }

      var end: String {
        switch self {
        case .link: "ip link set eth0 up"
        case .rule: "nft flush ruleset"
        }
      }
    }

    @Test("an agent whose packets are refused for five seconds is a full member soon after", arguments: Outage.allCases)
    func returns(from outage: Outage) async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3", "n4"]
        try await network.startCluster(names)
        try network.on("n4", outage.begin)
        try await network.pass(seconds: 5)
        try network.on("n4", outage.end)
        try await network.until("all see all again") { names.allSatisfy { network.living(at: $0) == 4 } }
        #expect(network.log(of: "n4").contains("cannot send UDP packets"))
      }
    }

    @Test("an agent on a loopback address says why it does not reach other machines")
    func loopback() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        let options = "--name local --insecure --bind 127.0.0.1:7951 --admin 127.0.0.1:0 --seed \(FieldNetwork.seed)"
        try network.startScript("exec shoal agent \(options)", on: "n1", as: "local")
        try await network.until("the agent names its address as the cause") {
          network.log(of: "local").contains("cannot be reached from a loopback address")
        }
      }
    }
  }
}
