import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Seed nodes from a program's own registry, and from `Mesh.join`, in virtual time.
@Suite(.timeLimit(.minutes(20))) struct SeedProviderTests {
  private struct Away: Error {}

  private final class Registry: SeedProvider {
    let state = Mutex((addresses: Set<String>(), announcements: 0, isAway: false))

    func addresses() async throws -> [String] {
      try state.withLock { if $0.isAway { throw Away() } else { $0.addresses.sorted() } }
    }

    func announce(_ member: Member) async throws {
      try state.withLock { state in
        if state.isAway { throw Away() }
        state.addresses.insert("\(member.endpoint)")
        state.announcements += 1
      }
    }

    func withdraw(_ member: Member) async throws { _ = state.withLock { $0.addresses.remove("\(member.endpoint)") } }
  }

  @Test("members find each other through a registry, renew their entries, outlast its outage, and withdraw")
  func registry() async throws {
    let registry = Registry()
    try await withCluster(3) {
      ($0.seeds, $0.seedProviders) = ([], [registry])
    } test: { cluster in
      #expect(cluster.members.allSatisfy { $0.members.count == 3 })
      registry.state.withLock { $0 = ([], 0, true) }
      let late = try await cluster.addMember()
      try await cluster.run(for: .seconds(40))
      #expect(late.phase == .joining && cluster[0].members.count == 3)
      #expect(cluster.logCount(with: "could not update this member's registration") > 0)

      registry.state.withLock { $0.isAway = false }
      try await cluster.wait(within: .seconds(120)) { cluster.members.allSatisfy { $0.members.count == 4 } }
      try await cluster.wait { registry.state.withLock { $0.addresses.count } == 4 }
      await cluster.leave(1)
      try await cluster.run(for: .seconds(60))
      #expect(registry.state.withLock { $0.addresses } == Set(cluster.members.map { "\($0.endpoint)" }))
    }
  }

  @Test(
    "join loses no entries: stores without a quorum merge, and those with one refuse",
    arguments: [Quorum.none, .expectedSize(1)])
  func joinWithEntries(quorum: Quorum) async throws {
    try await withStores(1, copies: 2) { configuration in
      (configuration.seeds, configuration.coordination.quorum) = ([], quorum)
    } test: { cluster in
      try await cluster[0].store("s").set("older", [1])
      let younger = try await cluster.addMember()
      try await younger.store("s").set("younger", [1])
      if quorum == .none {
        try await younger.join("\(cluster[0].endpoint)")
      } else {
        let error = await #expect(throws: MeshError.self) { try await younger.join("\(cluster[0].endpoint)") }
        #expect(error?.code == .operationRefused)
      }
      try await cluster.run(for: .seconds(60))
      let keys = try await cluster[0].store("s").entries().map(\.key)
      #expect(keys.sorted() == (quorum == .none ? ["older", "younger"] : ["older"]))
    }
  }

  @Test("join merges two clusters, admits a process that searches, and says why it fails")
  func join() async throws {
    try await withCluster(1) {
      $0.seeds = $0.name == "node-2" ? ["10.99.0.1"] : []
    } test: { cluster in
      let (other, searching) = (try await cluster.addMember(), try await cluster.addMember())
      #expect(other.members.count == 1 && searching.phase == .joining)
      #expect(try await other.join("\(cluster[0].endpoint)").id == cluster[0].id)
      #expect(try await searching.join("\(other.endpoint)").id == other.id)
      try await cluster.wait { cluster.members.allSatisfy { $0.members.count == 3 } }
      #expect(try await other.join("\(cluster[0].endpoint)").id == cluster[0].id)

      let failures: [(String, MeshError.Code)] = [
        ("10.99.0.1:7946", .unreachable), ("a b", .invalidConfiguration), ("\(other.endpoint)", .invalidConfiguration),
      ]
      for (seed, code) in failures {
        let error = await #expect(throws: MeshError.self) { try await other.join(seed) }
        #expect(error?.code == code, "\(seed)")
      }
    }
  }
}
