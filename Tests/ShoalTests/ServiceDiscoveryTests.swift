import Shoal
import ShoalTesting
import Synchronization
import Testing

/// A service that uses membership alone.
@Suite struct ServiceDiscoveryTests {
  @Test("members and clients pick the same member for a key; a restart moves none, and a leave only the leaver's")
  func consistentPick() async throws {
    try await withCluster(4) { cluster in
      func owners(_ pick: (String) -> Member?) -> [String?] { (0..<400).map { pick("user:\($0)")?.name } }
      let client = try await cluster.connectClient(through: [0])
      let first = owners { cluster[0].pick(forKey: $0) }
      #expect(cluster.members.allSatisfy { mesh in (60...140).contains(first.count { $0 == mesh.myself.name }) })
      // One caller's broken link must not give a key a second owner.
      cluster.partition([1], from: [2])
      _ = try? await cluster[1].request([1], to: cluster[2].id, timeout: .milliseconds(100))
      #expect(cluster.members.allSatisfy { mesh in owners { mesh.pick(forKey: $0) } == first })
      cluster.heal()
      try await cluster.restart(1)
      try await cluster.settle()
      _ = try await client.members()
      #expect(owners { cluster[0].pick(forKey: $0) } == first && owners { client.pick(forKey: $0) } == first)
      await cluster.leave(3)
      #expect(zip(first, owners { cluster[1].pick(forKey: $0) }).allSatisfy { ($0 == $1) == ($0 != "node-3") })
    }
  }

  @Test("a reader of availableMembers ends up with each member's latest metadata")
  func metadata() async throws {
    let seen = Mutex<[UInt8]?>(nil)
    try await withCluster(2) { cluster in
      cluster.task(on: 0) { mesh in
        for await members in mesh.availableMembers() {
          let bytes = await mesh.metadata(of: members[1].id)
          seen.withLock { $0 = bytes }
        }
      }
      for byte: UInt8 in 1...3 {
        let bytes = [UInt8](repeating: byte, count: 20_000)
        try await cluster[1].setMetadata(bytes)
        try await cluster.wait { seen.withLock { $0 == bytes } }
      }
    }
  }

  @Test("concurrent updates of tags all apply, and an invalid one changes nothing")
  func updateTags() async throws {
    try await withCluster(2) { cluster in
      let updates = (0..<8).map { number in cluster.task { try await cluster[0].updateTags { $0["\(number)"] = "x" } } }
      for update in updates { _ = try await update.value }
      await #expect(throws: MeshError.self) { try await cluster[0].updateTags { $0 = ["": "x"] } }
      try await cluster.wait { cluster[1].member(cluster[0].id)?.tags.count == 8 }
    }
  }

  @Test("a cluster without coordination settles, and is healthy")
  func withoutCoordination() async throws {
    try await withCluster(3) {
      $0.coordination.isEnabled = false
    } test: { cluster in
      try await cluster.settle()
      #expect(cluster.members.allSatisfy { $0.health.level == .well })
    }
  }
}
