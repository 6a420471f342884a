import Foundation
import Programs
import ShoalAdmin
import ShoalCore
import Testing

extension FieldTests {
  /// `shoal status` names what is wrong, where the list of members looks calm.
  @Suite struct StatusTests {
    private func awaitStatus(of name: String, says cause: String, in network: FieldNetwork) async throws {
      try await network.until("the status of \(name) says \"\(cause)\"") {
        let status = try network.shoal(name, "status")
        return !status.isSuccess && status.text.contains(cause)
      }
    }

    private func awaitWell(_ name: String, in network: FieldNetwork) async throws {
      try await network.until("\(name) is well") { network.isHealthy(name) }
    }

    /// Cuts n3 off, so that it is declared dead in its present incarnation.
    ///
    /// On a busy machine, n3 may refute a suspicion just as its link goes down. That record outranks the death, so flap
    /// damping does not see this outage, and another one is needed. The same holds if n3 refutes a suspicion that has
    /// waited in a sender's ARP queue until the link is back, so those packets are dropped.
    private func cutOffN3(in network: FieldNetwork) async throws {
      func incarnation(at name: String) throws -> UInt64 {
        try #require(network.members(at: name)?.first { $0.name == "n3" }).incarnation
      }
      try network.on("n3", "ip link set eth0 down")
      try await awaitStatus(of: "n3", says: "n3 is isolated", in: network)
      for name in ["n1", "n2"] {
        try await awaitStatus(of: name, says: "n3 died", in: network)
        try network.on(name, "ip neighbour flush to 10.77.0.3")
      }
      guard try incarnation(at: "n3") > incarnation(at: "n1") else { return }
      try network.on("n3", "ip link set eth0 up")
      for name in ["n1", "n3"] { try await awaitWell(name, in: network) }
      try await cutOffN3(in: network)
    }

    @Test("an agent whose seed does not answer says that it has not joined")
    func outside() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.startAgent(on: "n1", ["--seed", "10.77.0.9:7946"])
        try await awaitStatus(of: "n1", says: "n1 has not joined its cluster yet", in: network)
      }
    }

    @Test("on both sides of a split, the status says so, and is well again afterwards")
    func split() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3"], ["--expected-size", "3"])
        for name in ["n1", "n3"] { try await awaitWell(name, in: network) }
        try await cutOffN3(in: network)
        try await awaitStatus(of: "n1", says: "1 of 3 voters is down: n3", in: network)
        try network.on("n3", "ip link set eth0 up")
        for name in ["n1", "n3"] { try await awaitWell(name, in: network) }
        // Only a member that is cut off again soon must wait.
        try await cutOffN3(in: network)
        try network.on("n3", "ip link set eth0 up")
        try await awaitStatus(of: "n3", says: "Other members declared n3 dead", in: network)
        for name in ["n1", "n3"] { try await awaitWell(name, in: network) }
      }
    }

    @Test("a full store is named, and so is the option that makes room")
    func fullStore() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1"], ["--copies", "1", "--store-limit", "1"])
        let value = String(repeating: "x", count: 60_000)
        var number = 0
        try await network.until("the store refuses an entry") {
          number += 1
          return try network.shoal("n1", "set", "pages", "\(number)", value).text.contains("out of store memory")
        }
        try await awaitStatus(of: "n1", says: "% of the store memory of n1 is in use", in: network)
        #expect(try network.shoal("n1", "status").text.contains("Raise --store-limit"))
      }
    }

    @Test("a full disk is named, and the other member coordinates")
    func fullDisk() async throws {
      try await FieldNetwork.run { network in
        // Runs the agent with a small disk of its own, which is filled as soon as the file "fill" exists.
        let program = "\(network.folder)/small-disk"
        let script = """
          #!/bin/sh
          [ "$SMALL_DISK" ] || SMALL_DISK=1 exec unshare --mount "$0" "$@"
          cd \(network.folder) && mkdir disk && mount -t tmpfs -o size=256k tmpfs disk || exit 1
          (until [ -e fill ]; do sleep 0.1; done; cat /dev/zero > disk/zeros; touch full) 2> /dev/null &
          exec \(BuiltPrograms.shoal) "$@"
          """
        try Data(script.utf8).write(to: URL(fileURLWithPath: program))
        try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: program)
        for (number, name) in ["n1", "n2"].enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        try network.startAgent(
          on: "n1", ["--state", "\(network.folder)/disk/state"], program: program)
        try await network.until("n1 is a member") { network.living(at: "n1") == 1 }
        try network.startAgent(on: "n2", ["--seed", FieldNetwork.seed])
        try await network.until("n1 sees n2") { network.living(at: "n1") == 2 }

        try Data().write(to: URL(fileURLWithPath: "\(network.folder)/fill"))
        try await network.until("the disk is full") {
          FileManager.default.fileExists(atPath: "\(network.folder)/full")
        }
        _ = try network.shoal("n1", "abdicate")
        try await awaitStatus(of: "n1", says: "n1 cannot write to its disk", in: network)
      }
    }
  }
}
