import Shoal
import ShoalSecurity
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// Clusters on real sockets.
@Suite(.timeLimit(.minutes(5))) struct ClusterSocketTests {
  @Test("one node alone founds its cluster and is its only member")
  func one() async throws {
    let node = try await Mesh.start(MeshHarness.configuration("alone", key: try MeshHarness.key()))
    #expect(node.phase == .admitted)
    #expect(node.members.map(\.name) == ["alone"])
    #expect(node.isConverged)
    #expect(node.endpoint.port != 0)
    await node.shutdown()
    #expect(node.phase == .stopped)
  }

  @Test("two clusters that never knew each other become one, and the log says so")
  func outsiders() async throws {
    let key = try MeshHarness.key()
    let log = LogLines()
    func start(_ name: String, at bind: String = "127.0.0.1:0", seed: Endpoint? = nil) async throws -> Mesh {
      var configuration = MeshHarness.configuration(name, key: key, seeds: seed.map { [$0] } ?? [])
      configuration.bind = bind
      configuration.membership.foundsAloneAfter = .seconds(1)
      configuration.logger = log.logger
      return try await Mesh.start(configuration)
    }
    // No member is at this address at first, and later a member of another cluster.
    let passing = try await start("passing")
    let address = passing.endpoint
    await passing.shutdown()
    let lone = try await start("lone", seed: address)
    let first = try await start("first")
    for node in [lone, first] { #expect(await node.waits(until: \.isCoordinator)) }
    #expect(log.count(with: "two clusters") == 0)
    let second = try await start("second", at: address.description, seed: first.endpoint)
    for node in [lone, first, second] { #expect(await node.waits { $0.members.count == 3 }) }
    #expect(await lone.waitsFor { log.count(with: "two clusters", "--cluster", "lone", "first") > 0 })
    await MeshHarness.shutdown([lone, first, second])
  }

  @Test("two nodes see each other; when one dies the other says so")
  func two() async throws {
    let nodes = try await MeshHarness.cluster(2, key: try MeshHarness.key())
    #expect(await nodes[0].sees(2))
    for node in nodes { #expect(await node.waits { $0.coordinator != nil }) }
    #expect(await nodes[0].waitsFor { nodes[0].fingerprint == nodes[1].fingerprint })
    let victim = nodes[1].myself.id
    await nodes[1].shutdown()
    #expect(await nodes[0].sees(victim, as: .dead))
    let explanation = try #require(await nodes[0].explain("node-1").first)
    #expect(explanation.evidence?.accuser == nodes[0].myself.id)
    #expect(explanation.decidedHere == true)
    await nodes[0].shutdown()
  }

  @Test("a cluster forms on the loopback address of IPv6", .enabled(if: MeshHarness.hasIPv6))
  func sixth() async throws {
    let key = try MeshHarness.key()
    var configuration = MeshHarness.configuration("first", key: key)
    configuration.bind = "[::1]:0"
    let first = try await Mesh.start(configuration)
    #expect(first.endpoint.description.hasPrefix("[::1]:"))
    configuration = MeshHarness.configuration("second", key: key, seeds: [first.endpoint])
    configuration.bind = "[::1]:0"
    let second = try await Mesh.start(configuration)
    #expect(await first.sees(2))
    #expect(await second.sees(2))
    await second.shutdown()
    #expect(await first.sees(second.myself.id, as: .dead))
    await first.shutdown()
  }

  @Test("metadata of 64 KiB comes to the others over real streams, at the start and after a change; more is refused")
  func metadata() async throws {
    let key = try MeshHarness.key()
    let first = try await Mesh.start(MeshHarness.configuration("first", key: key))
    var configuration = MeshHarness.configuration("second", key: key, seeds: [first.endpoint])
    configuration.metadata = [1, 2, 3]
    let second = try await Mesh.start(configuration)
    let id = second.myself.id
    func learns(_ bytes: [UInt8], version: UInt64) async throws {
      for await event in first.events {
        if await first.metadata(of: id) == bytes { break }
        if case .metadataChanged(let member) = event { #expect(member.metadataVersion <= version) }
      }
      #expect(first.member(named: "second")?.metadataVersion == version)
    }
    try await learns([1, 2, 3], version: 1)
    let longest = (0..<65_536).map { UInt8(truncatingIfNeeded: $0 / 3) }
    try await second.setMetadata(longest)
    try await learns(longest, version: 2)
    let error = await #expect(throws: MeshError.self) { try await second.setMetadata(longest + [0]) }
    #expect(error?.code == .invalidConfiguration)
    #expect(error?.message.contains("65537") == true)
    configuration.metadata = longest + [0]
    #expect(throws: MeshError.self) { try configuration.validate() }
    #expect(await first.metadata(of: first.myself.id) == [])
    await MeshHarness.shutdown([second, first])
    let stopped = await #expect(throws: MeshError.self) { try await second.setMetadata([]) }
    #expect(stopped?.code == .stopped)
  }

  @Test("64 sealed nodes through one seed reach one fingerprint, and all see a killed node")
  func sixtyFour() async throws {
    let key = try MeshHarness.key()
    let seed = try await Mesh.start(MeshHarness.configuration("node-0", key: key))
    let nodes = try await withThrowingTaskGroup(of: Mesh.self) { group in
      for index in 1..<64 {
        group.addTask {
          try await Mesh.start(MeshHarness.configuration("node-\(index)", key: key, seeds: [seed.endpoint]))
        }
      }
      var nodes = [seed]
      for try await node in group { nodes.append(node) }
      return nodes
    }
    for node in nodes { #expect(await node.waits { $0.members.count == 64 && $0.coordinator != nil }) }
    // The first coordinator may have been replaced, and the claim of the next one may still be under way.
    #expect(await nodes[0].waitsFor { Set(nodes.map(\.fingerprint)).count == 1 })
    let victim = nodes[40]
    let id = victim.myself.id
    await victim.shutdown()
    for node in nodes where node !== victim { #expect(await node.sees(id, as: .dead)) }
    await MeshHarness.shutdown(nodes)
  }
}
