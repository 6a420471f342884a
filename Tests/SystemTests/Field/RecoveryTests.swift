import Foundation
import ShoalAdmin
import Testing

extension FieldTests {
  /// What operators see and do when members with entries drain, leave, or are lost.
  @Suite struct RecoveryTests {
    private static let keys = (0..<12).map { "key:\($0)" }

    /// Starts agents that keep each entry once, on disk. The first one votes alone.
    private func start(_ names: [String], in network: FieldNetwork) throws {
      for name in names {
        try network.startAgent(
          on: name,
          [
            "--copies", "1", "--partitions", "8", "--store-limit", "16", "--voter", "n1", "--state",
            "\(network.folder)/\(name).state", "--store-file", "\(network.folder)/\(name).entries",
            "--lost-partition-wait", "never",
          ] + (name == "n1" ? [] : ["--seed", FieldNetwork.seed]))
      }
    }

    /// Starts two agents, and writes entries once both have partitions.
    private func begin(in network: FieldNetwork) async throws {
      for number in 1...2 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
      try start(["n1", "n2"], in: network)
      try await awaitShares(in: network)
      for key in Self.keys { #expect(try network.shoal("n1", "set", "s", key, "Grüße").isSuccess) }
    }

    private func awaitShares(in network: FieldNetwork) async throws {
      try await network.until("both have four partitions") {
        guard let report = network.placement(at: "n1") else { return false }
        return report.partitions.count { $0.holders == [0] && $0.moves == nil } == 4
          && report.partitions.count { $0.holders == [1] && $0.moves == nil } == 4
      }
    }

    /// Whether curl gets an answer with a line that matches a pattern.
    private func api(at name: String, _ path: String, shows pattern: String, in network: FieldNetwork) -> Bool {
      let token = "$(cat \(network.folder)/\(name)/.local/state/shoal/admin-7947.token)"
      return network.succeeds(
        "curl --silent --fail -H \"Authorization: Bearer \(token)\" http://127.0.0.1:7947/\(path) | grep -q '\(pattern)'",
        on: name)
    }

    private func missing(in network: FieldNetwork) throws -> Set<String> {
      Set(try Self.keys.filter { try network.shoal("n1", "get", "s", $0).text != "Grüße" })
    }

    @Test("a member with the only replicas is not safe to restart, and hands them over when it drains or leaves")
    func handover() async throws {
      try await FieldNetwork.run { network in
        try await begin(in: network)
        let safe = try network.shoal("n1", "safe", "n2")
        #expect(!safe.isSuccess && safe.text.contains("4 of its partitions"), "\(safe.text)")
        let drain = try network.shoal("n1", "drain", "n2")
        #expect(drain.isSuccess && !drain.text.contains("still has"), "\(drain.text)")
        #expect(try network.shoal("n1", "placement").text.contains(/n2 +\w+ +0 +0 +0/))
        #expect(try network.shoal("n1", "undrain", "n2").isSuccess)
        try await awaitShares(in: network)
        network.signal("n2", SIGTERM)
        _ = try await network.ending(of: "n2")
        #expect(try missing(in: network) == [])
        let last = try network.shoal("n1", "drain")
        #expect(!last.isSuccess && last.text.contains("8 partitions, which no other member can take"), "\(last.text)")
      }
    }

    @Test(
      "an operator gives up a lost member, acknowledges the loss, and gets its entries back from a file when it returns"
    )
    func loss() async throws {
      try await FieldNetwork.run { network in
        try await begin(in: network)
        network.signal("n2", SIGKILL)
        _ = try await network.ending(of: "n2")
        try await network.until("partitions wait") {
          try network.shoal("n1", "recover").text.hasPrefix("4 partitions wait for n2.")
        }
        #expect(api(at: "n1", "v1/recovery", shows: "n2", in: network))
        #expect(api(at: "n1", "metrics", shows: "^shoal_partitions_lost 4", in: network))
        try await network.until("they restart") { try network.shoal("n1", "recover", "--accept-data-loss").isSuccess }
        let lost = try missing(in: network)
        #expect(!lost.isEmpty && lost.count < Self.keys.count)
        try start(["n2"], in: network)
        try await awaitShares(in: network)
        try await network.until("status tells of the loss") {
          try network.shoal("n1", "status").text.contains("4 of 8 partitions have restarted")
        }
        #expect(api(at: "n1", "metrics", shows: "^shoal_partitions_restarted 4", in: network))
        #expect(try network.shoal("n1", "recover", "--acknowledge").isSuccess)
        try await network.until("the cluster is healthy") { network.isHealthy("n1") }

        func files() throws -> [String] {
          try ReportCoding.decode(
            RecoveryReport.self, from: Data(try network.shoal("n2", "recover", "--json").text.utf8)
          ).setAside
        }
        try await network.until("n2 has set the lost entries aside") {
          let lines = try files().flatMap { try String(contentsOfFile: $0, encoding: .utf8).split(separator: "\n") }
          let entries = try lines.map { try JSONDecoder().decode([String: String].self, from: Data($0.utf8)) }
          return Set(entries.filter { $0["store"] == "s" && $0["value"] == "Grüße" }.compactMap { $0["key"] }) == lost
        }
        #expect(try network.shoal("n1", "recover").text.contains("There are recovery files on n2"))
        #expect(try network.shoal("n2", "status").text.contains("n2 has recovery files"))
        #expect(api(at: "n2", "metrics", shows: "^shoal_store_set_aside_files [1-9]", in: network))
        let newer = try #require(lost.min())
        #expect(try network.shoal("n1", "set", "s", newer, "newer").isSuccess)
        let recovery = try network.shoal("n1", "recover", "--accept-data-loss")
        #expect(recovery.isSuccess && recovery.text.contains("Keys that had been deleted meanwhile may be back"))
        #expect(try missing(in: network) == [newer] && files() == [])
        try await network.until("n2 is healthy") { try network.shoal("n2", "status").isSuccess }
      }
    }
  }
}
