import Foundation
import Shoal
import Testing

/// Keys over real nodes, on sockets.
@Suite(.timeLimit(.minutes(5))) struct PlacementTests {
  /// Whether all members have the same map, and each of them holds partitions in it.
  private func placed(_ nodes: [Mesh], copies: Int) -> Bool {
    let maps = nodes.map(\.placement.map)
    return maps.allSatisfy { $0 == maps[0] }
      && maps[0].partitions.allSatisfy { $0.moves.isEmpty && $0.holders.count == copies }
      && Set(maps[0].partitions.flatMap(\.holders)) == Set(nodes.map(\.id))
  }

  private func cluster(_ count: Int) async throws -> [Mesh] {
    try await MeshHarness.cluster(count, key: MeshHarness.key()) { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.returnTime = .zero
    }
  }

  @Test("all members name the same owner for every key, also when one of them has died")
  func owners() async throws {
    var nodes = try await cluster(3)
    let keys = (0..<100).map { "user:\($0)" }
    func agree(_ nodes: [Mesh]) async -> Bool {
      await nodes[0].waits { first in
        placed(nodes, copies: 2)
          && keys.allSatisfy { key in
            nodes.filter { $0.placement.isOwner(of: key) }.map(\.id) == [first.placement.owner(of: key)]
              && nodes.count { $0.placement.isHolder(of: key) } == 2
          }
      }
    }
    #expect(await agree(nodes))
    await nodes.removeLast().shutdown()
    #expect(await agree(nodes))
    await MeshHarness.shutdown(nodes)
  }

  @Test("a member tells its program and its log when partitions move to a newcomer, and when they have moved")
  func rebalancing() async throws {
    let (key, log) = (try MeshHarness.key(), LogLines())
    func start(_ name: String, _ seeds: [Endpoint]) async throws -> Mesh {
      var configuration = MeshHarness.configuration(name, key: key, seeds: seeds)
      configuration.placement = PlacementConfiguration()
      configuration.placement?.storeMemoryLimit = 1 << 20
      if seeds.isEmpty { configuration.logger = log.logger }
      return try await Mesh.start(configuration)
    }
    let first = try await start("a", [])
    #expect(await first.waits { $0.placement.isComplete })
    var rebalancings = first.placement.rebalancings.makeAsyncIterator()
    let second = try await start("b", [first.endpoint])
    let (begun, ended) = (await rebalancings.next(), await rebalancings.next())
    for told in [begun, ended] {
      #expect(told?.causes == [.init(member: second.id, name: "b", change: .joined)])
      #expect(told?.partitions == 256)
    }
    #expect(begun?.duration == nil && ended?.duration != nil)
    for sentence in ["partitions begin to move", "partitions have moved"] {
      #expect(await first.waits { _ in log.count(with: "info", sentence, "b joined", "256") == 1 })
    }
    await MeshHarness.shutdown([second, first])
    #expect(await rebalancings.next() == nil)
  }

  @Test("a cluster that was stopped as a whole goes on with the places that it had")
  func restart() async throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("placement-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    func start() async throws -> [Mesh] {
      try await MeshHarness.cluster(3, key: MeshHarness.key()) { configuration in
        configuration.placement = PlacementConfiguration()
        configuration.placement?.keepsData = true
        configuration.stateFile = folder.appendingPathComponent(configuration.name).path
      }
    }
    /// Carries out all moves and stops the members. Returns the names of each partition's holders.
    func places(_ nodes: [Mesh]) async -> [Set<String>] {
      let movers = nodes.map { node in Task { for await move in node.placement.moves { move.complete() } } }
      let names = Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, $0.myself.name) })
      #expect(
        await nodes[0].waits { node in
          placed(nodes, copies: 2) && node.placement.isComplete
            && names.allSatisfy { node.placement.map.names[$0] == $1 }
        })
      let map = nodes[0].placement.map
      for node in nodes { await node.shutdown() }
      for mover in movers { await mover.value }
      return map.partitions.map { Set($0.holders.compactMap { names[$0] }) }
    }
    let before = await places(try await start())
    #expect(await places(try await start()) == before)
  }

  @Test("a member that never copies what it should gets nothing, and all has its owner nevertheless")
  func hangs() async throws {
    let nodes = try await MeshHarness.cluster(3, key: MeshHarness.key()) { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.keepsData = true
    }
    // The third member never carries out its moves.
    let movers = nodes[..<2].map { node in Task { for await move in node.placement.moves { move.complete() } } }
    #expect(
      await nodes[0].waits { mesh in
        let partitions = mesh.placement.map.partitions
        return partitions.allSatisfy { $0.moves.isEmpty && $0.holders.count == 2 }
          && Set(partitions.flatMap(\.holders)) == [nodes[0].id, nodes[1].id]
      })
    await MeshHarness.shutdown(nodes)
    for mover in movers { await mover.value }
  }

  @Test(
    "a member with data of its own leaves once another has copied it, and warns when time runs out before",
    arguments: [true, false])
  func leave(isCopied: Bool) async throws {
    let log = LogLines()
    let nodes = try await MeshHarness.cluster(2, key: MeshHarness.key()) { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.copies = 1
      configuration.placement?.keepsData = true
      configuration.logger = log.logger
    }
    let leaver = nodes[1].id
    let movers = nodes.map { node in
      Task { for await move in node.placement.moves where isCopied || move.source != leaver { move.complete() } }
    }
    #expect(await nodes[0].waits { _ in placed(nodes, copies: 1) })
    await nodes[1].leave(timeout: isCopied ? .seconds(60) : .seconds(1))
    if isCopied { #expect(nodes[1].placement.map.partitions.allSatisfy { $0.holders == [nodes[0].id] }) }
    await LogRelay.shared.flush()
    #expect(log.count(with: "warning", "leaves before others have taken over") == (isCopied ? 0 : 1))
    await MeshHarness.shutdown(nodes)
    for mover in movers { await mover.value }
  }

  @Test("a newcomer that keeps data of its own becomes a holder when it has copied a partition, and not when it fails")
  func moves() async throws {
    let key = try MeshHarness.key()
    func configuration(_ name: String, _ seeds: [Endpoint]) -> MeshConfiguration {
      var configuration = MeshHarness.configuration(name, key: key, seeds: seeds)
      configuration.placement = PlacementConfiguration()
      configuration.placement?.copies = 1
      configuration.placement?.keepsData = true
      return configuration
    }
    let first = try await Mesh.start(configuration("a", []))
    let mover = Task { for await move in first.placement.moves { move.complete() } }
    #expect(await first.waits { _ in placed([first], copies: 1) })
    let second = try await Mesh.start(configuration("b", [first.endpoint]))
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
    let all = copied
    let isOwner = await first.waits { mesh in all.allSatisfy { mesh.placement.map.partitions[$0].owner == second.id } }
    #expect(isOwner)
    await MeshHarness.shutdown([second, first])
    await mover.value
  }
}
