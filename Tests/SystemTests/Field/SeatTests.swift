import Foundation
import ShoalAdmin
import Testing

extension FieldTests {
  /// Coordination with seats, while members are restarted, crash, and are replaced.
  @Suite struct SeatTests {
    private static let options = ["--expected-size", "3"]

    private func coordinates(_ network: FieldNetwork, at name: String) -> Bool {
      network.election(at: name)?.coordinator != nil
    }

    @Test("two of three have a coordinator when one comes back from a restart and the third has crashed meanwhile")
    func restartAndCrash() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        try await network.startCluster(names, Self.options)
        try await network.until("somebody coordinates") { names.allSatisfy { coordinates(network, at: $0) } }
        try #require(try network.shoal("n1", "leave").isSuccess)
        _ = try await network.ending(of: "n1")
        network.signal("n3", SIGKILL)
        _ = try await network.ending(of: "n3")
        // Longer than the lease of a coordinator.
        try await network.pass(seconds: 5)
        try network.startAgent(on: "n1", Self.options + ["--seed", "10.77.0.2:7946"])
        try await network.until("somebody coordinates again") {
          ["n1", "n2"].allSatisfy { coordinates(network, at: $0) }
        }
      }
    }

    @Test("a deployment that stops its old servers before most new ones run keeps a coordinator with --leave-for-good")
    func leaveForGood() async throws {
      try await FieldNetwork.run { network in
        let old = ["n1", "n2", "n3"]
        try await network.startCluster(old + ["n4"], Self.options + ["--leave-for-good"])
        try await network.until("somebody coordinates") { coordinates(network, at: "n4") }
        for name in old { network.signal(name, SIGTERM) }
        for name in old { _ = try await network.ending(of: name) }
        try await network.until("n4 coordinates alone") {
          coordinates(network, at: "n4") && network.election(at: "n4")?.quorum?.present == ["n4"]
        }
        let status = try network.shoal("n4", "status")
        #expect(status.text.contains("degraded: The quorum has 1 of 3 voters."), "\(status.text)")
      }
    }

    @Test("containers may be replaced by others with new names, one after the other")
    func replacements() async throws {
      try await FieldNetwork.run { network in
        var names = ["n1", "n2", "n3"]
        try await network.startCluster(names, Self.options)
        for number in 4...7 {
          let (old, new) = (names.removeFirst(), "n\(number)")
          network.signal(old, SIGKILL)
          _ = try await network.ending(of: old)
          try network.addMachine(new, "10.77.0.\(number)")
          try network.startAgent(
            on: new, Self.options + names.flatMap { ["--seed", "10.77.0.\($0.dropFirst()):7946"] })
          names.append(new)
          try await network.until("\(new) is a member") { network.living(at: new) ?? 0 >= 3 }
          let eviction = try network.shoal(new, "evict", old)
          try #require(eviction.isSuccess, "\(eviction.text)")
          try await network.until("all follow a coordinator without \(old)") {
            names.allSatisfy { network.living(at: $0) == 3 && coordinates(network, at: $0) }
          }
          // The coordinator moves the vote after its term has begun. Until then, another crash loses the quorum.
          try await network.until("\(new) is a voter") {
            names.allSatisfy { network.election(at: $0)?.quorum?.present?.sorted() == names }
          }
        }
      }
    }
  }
}
