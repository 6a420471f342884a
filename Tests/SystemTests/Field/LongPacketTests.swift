import Testing

extension FieldTests {
  /// A tunnel between two sites that drops packets over 1,280 bytes without an error.
  @Suite struct LongPacketTests {
    @Test("agents on both sides of it are one cluster, and long metadata reaches everybody")
    func tunnel() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        try network.addMachine("far", "10.77.0.3")
        // Without offloads, packets have the same length as on a wire, but only at the receiver. So the filter is there.
        for (machine, sender) in [("far", "10.77.0.0/24"), ("n1", "10.77.0.3"), ("n2", "10.77.0.3")] {
          try network.on(
            machine,
            "ethtool -K eth0 tso off gso off gro off && nft 'table inet tunnel { chain long { "
              + "type filter hook input priority 0; ip saddr \(sender) ip length > 1280 drop; }; }'")
        }
        let about = String(repeating: "x", count: 400)
        let metadata = "\(network.folder)/metadata"
        try network.on("far", "head -c 30000 /dev/zero > \(metadata)")
        try network.startAgent(
          on: "far",
          ["--seed", FieldNetwork.seed, "--tag", "about=\(about)", "--metadata-file", metadata])
        try await network.until("all see all") { ["n1", "n2", "far"].allSatisfy { network.living(at: $0) == 3 } }
        try await network.until("its metadata has come") {
          try network.shoal("n1", "metadata", "far").text.utf8.count == 30_000
        }
      }
    }
  }
}
