import Shoal
import ShoalTesting
import Testing

/// Keys and their owners, as members come and go.
@Suite(.timeLimit(.minutes(20))) struct PlacementTests {
  /// Whether all members have the same map, and each of them holds partitions in it.
  private func placed(_ nodes: [Mesh], copies: Int) -> Bool {
    let maps = nodes.map(\.placement.map)
    return maps.allSatisfy { $0 == maps[0] }
      && maps[0].partitions.allSatisfy { $0.moves.isEmpty && $0.holders.count == copies }
      && Set(maps[0].partitions.flatMap(\.holders)) == Set(nodes.map(\.id))
  }

  /// Settings of a member whose program keeps the data of its partitions, and copies them when they move.
  private func keepingData(copies: Int = 2) -> @Sendable (inout MeshConfiguration) -> Void {
    { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.copies = copies
      configuration.placement?.keepsData = true
    }
  }

  @Test("all members name the same owner for every key, also when one of them has died")
  func owners() async throws {
    try await withCluster(3) { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.returnTime = .zero
    } test: { cluster in
      let keys = (0..<100).map { "user:\($0)" }
      func agree() -> Bool {
        let nodes = cluster.members
        return placed(nodes, copies: 2)
          && keys.allSatisfy { key in
            nodes.filter { $0.placement.isOwner(of: key) }.map(\.id) == [nodes[0].placement.owner(of: key)]
              && nodes.count { $0.placement.isHolder(of: key) } == 2
          }
      }
      try await cluster.wait(until: agree)
      await cluster.crash(2)
      try await cluster.wait(until: agree)
    }
  }

  @Test("a member tells its program and its log when partitions move to a newcomer, and when they have moved")
  func rebalancing() async throws {
    try await withStores(1) {
      $0.placement?.partitions = 256
    } test: { cluster in
      var rebalancings = cluster[0].placement.rebalancings.makeAsyncIterator()
      let second = try await cluster.addMember()
      let (begun, ended) = (await rebalancings.next(), await rebalancings.next())
      for told in [begun, ended] {
        #expect(told?.causes == [.init(member: second.id, name: "node-1", change: .joined)])
        #expect(told?.partitions == 256)
      }
      #expect(begun?.duration == nil && ended?.duration != nil)
      for sentence in ["rebalancing started", "rebalancing finished"] {
        try await cluster.wait { cluster.logCount(with: "node-0: partition \(sentence)", "node-1 joined", "256") == 1 }
      }
      for node in cluster.members { await cluster.crash(node) }
      #expect(await rebalancings.next() == nil)
    }
  }

  @Test("a cluster that was stopped as a whole goes on with the places that it had")
  func restart() async throws {
    try await withCluster(3) { configuration in
      keepingData()(&configuration)
      configuration.stateFile = "state"
      if configuration.name == "node-0" { configuration.seeds = [] }
    } service: { mesh in
      for await move in mesh.placement.moves { move.complete() }
    } test: { cluster in
      /// Waits for the end of all moves. Returns the names of each partition's holders.
      func places() async throws -> [Set<String>] {
        let names = Dictionary(uniqueKeysWithValues: cluster.members.map { ($0.id, $0.myself.name) })
        try await cluster.wait {
          placed(cluster.members, copies: 2) && cluster[0].placement.isComplete
            && names.allSatisfy { cluster[0].placement.map.names[$0] == $1 }
        }
        return cluster[0].placement.map.partitions.map { Set($0.holders.compactMap { names[$0] }) }
      }
      let before = try await places()
      for place in 0..<3 { await cluster.crash(place) }
      for place in 0..<3 { try await cluster.restart(place) }
      #expect(try await places() == before)
    }
  }

  @Test("a member that never copies what it should gets nothing, and all has its owner nevertheless")
  func hangs() async throws {
    try await withCluster(3, configure: keepingData()) { mesh in
      // The third member never carries out its moves.
      guard mesh.myself.name != "node-2" else { return }
      for await move in mesh.placement.moves { move.complete() }
    } test: { cluster in
      try await cluster.wait {
        let partitions = cluster[0].placement.map.partitions
        return partitions.allSatisfy { $0.moves.isEmpty && $0.holders.count == 2 }
          && Set(partitions.flatMap(\.holders)) == [cluster[0].id, cluster[1].id]
      }
    }
  }

  @Test(
    "a member with data of its own leaves once another has copied it, and warns when time runs out before",
    arguments: [true, false])
  func leave(isCopied: Bool) async throws {
    try await withCluster(2, configure: keepingData(copies: 1)) { mesh in
      for await move in mesh.placement.moves
      where isCopied || !mesh.members.contains(where: { $0.id == move.source && $0.name == "node-1" }) {
        move.complete()
      }
    } test: { cluster in
      try await cluster.wait { placed(cluster.members, copies: 1) }
      await cluster.leave(1, timeout: isCopied ? .seconds(60) : .seconds(1))
      if isCopied { #expect(cluster[1].placement.map.partitions.allSatisfy { $0.holders == [cluster[0].id] }) }
      #expect(cluster.logCount(with: "warning", "before the handover is complete") == (isCopied ? 0 : 1))
    }
  }

  @Test("a newcomer that keeps data of its own becomes a holder when it has copied a partition, and not when it fails")
  func moves() async throws {
    try await withCluster(1, configure: keepingData(copies: 1)) { mesh in
      guard mesh.myself.name == "node-0" else { return }
      for await move in mesh.placement.moves { move.complete() }
    } test: { cluster in
      let first = cluster[0]
      try await cluster.wait { placed([first], copies: 1) }
      let second = try await cluster.addMember()
      var copied: Set<Int> = []
      for await move in second.placement.moves {
        #expect(move.source == first.id)
        #expect(second.placement.map.partitions[move.partition].owner == first.id)
        if move.partition % 2 == 0 {
          copied.insert(move.partition)
          move.reportProgress()
          move.complete()
        } else {
          move.fail()
        }
        if copied.count == 20 { break }
      }
      try await cluster.wait { copied.allSatisfy { first.placement.map.partitions[$0].owner == second.id } }
    }
  }
}
