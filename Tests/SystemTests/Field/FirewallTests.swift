import Testing

extension FieldTests {
  /// A firewall on one machine lets only a part of the traffic through, for good.
  @Suite struct FirewallTests {
    enum Rules: CaseIterable {
      case streamsOnly, noConnectionsIn, answersOnly

      var text: String {
        switch self {
        case .streamsOnly: "iif eth0 udp dport 7946 drop"
        case .noConnectionsIn: "iif eth0 tcp dport 7946 drop"
        case .answersOnly: "ct state established,related accept; iif lo accept; drop"
        }
      }

      /// A part of what `shoal why` reports at another member, or nil if it reports no blocked path.
      var reason: String? {
        switch self {
        case .streamsOnly: "UDP is blocked between the two"
        case .noConnectionsIn, .answersOnly: "inbound TCP there is blocked"
        }
      }
    }

    @Test("five agents on TCP alone form a cluster and notice a crash and a silent machine while all UDP is dropped")
    func withoutUDP() async throws {
      try await FieldNetwork.run { network in
        let names = (1...5).map { "n\($0)" }
        for (number, name) in zip(1..., names) {
          try network.addMachine(name, "10.77.0.\(number)")
          try network.on(
            name, "nft 'table inet wall { chain in { type filter hook input priority 0; meta l4proto udp drop; }; }'")
          try network.startAgent(
            on: name, ["--transport", "tcp"] + (number == 1 ? [] : ["--seed", FieldNetwork.seed]))
        }
        try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == 5 } }
        #expect(network.succeeds("! grep -qi ':1F0A ' /proc/net/udp", on: "n2"), "a UDP socket listens on port 7946")
        #expect(try network.shoal("n2", "send", "n3", "hello", "--acknowledged").isSuccess)
        network.signal("n5", 9)
        try await network.until("the crash is known") { names[..<4].allSatisfy { network.living(at: $0) == 4 } }
        try network.on("n4", "nft add rule inet wall in iif eth0 drop")
        try await network.until("the silence is known") { names[..<3].allSatisfy { network.living(at: $0) == 3 } }
        #expect(!names.contains { network.log(of: $0).contains("over TCP only") })
      }
    }

    @Test(
      "the agent behind it is a full member, and the operator learns which path is blocked", arguments: Rules.allCases)
    func member(behind rules: Rules) async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3", "n4"]
        try await network.startCluster(["n1", "n2", "n3"])
        try network.addMachine("n4", "10.77.0.4")
        try network.on(
          "n4", "nft 'table inet wall { chain in { type filter hook input priority 0; \(rules.text); }; }'")
        try network.startAgent(on: "n4", ["--seed", FieldNetwork.seed])
        try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == 4 } }
        // Not from n1: it has a connection from n4, which asked it for the history of the day.
        try await network.until("messages reach it") {
          try network.shoal("n2", "send", "n4", "hello", "--acknowledged").isSuccess
        }
        if let reason = rules.reason {
          try await network.until("a member says why") { try network.shoal("n2", "why", "n4").text.contains(reason) }
        }
        try await network.pass(seconds: 10)
        #expect(names.allSatisfy { network.living(at: $0) == 4 })
        #expect(!network.log(of: "n1").contains("member died"))
      }
    }
  }
}
