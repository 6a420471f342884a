import PlayedFaults
import Shoal
import ShoalSecurity
import Synchronization
import Testing

@Suite("Another key for a running cluster")
struct KeyChangeTests {
  /// The keys that a member has kept for its next start.
  private final class KeyFile: Sendable {
    private let keys: Mutex<[ClusterKey]>

    init(_ key: ClusterKey) { keys = Mutex([key]) }

    var content: [ClusterKey] { keys.withLock { $0 } }

    func configure(_ configuration: inout MeshConfiguration) {
      configuration.key = content[0]
      configuration.acceptedKeys = Array(content.dropFirst())
      configuration.persistKeys = { keys in self.keys.withLock { $0 = keys } }
    }
  }

  private struct NotWritable: Error {}

  /// Sends messages from each member to the next, one after the other, until `end()`.
  private final class Traffic: Sendable {
    private let arrived = Mutex<Set<String>>([])
    private let isOver = Atomic(false)

    func handle(_ text: String) { arrived.withLock { _ = $0.insert(text) } }
    func end() { isOver.store(true, ordering: .relaxed) }
    var arrivedCount: Int { arrived.withLock { $0.count } }

    /// - Returns: how many messages their receivers have acknowledged.
    func run(among nodes: [Mesh]) async throws -> Int {
      var options = SendOptions()
      options.completion = .acknowledged
      return try await withThrowingTaskGroup(of: Int.self) { [options] group in
        for (position, node) in nodes.enumerated() {
          let next = nodes[(position + 1) % nodes.count].myself.id
          group.addTask {
            var count = 0
            while !self.isOver.load(ordering: .relaxed) {
              try await node.send("\(position) \(count)", to: next, options: options)
              count += 1
            }
            return count
          }
        }
        return try await group.reduce(0, +)
      }
    }
  }

  @Test("under a stream of messages none is lost, and a member that was down meanwhile gets back in under the old key")
  func rolling() async throws {
    let (old, new) = (try MeshHarness.key(), try MeshHarness.key())
    let file = KeyFile(old)
    let traffic = Traffic()
    let nodes = try await MeshHarness.cluster(6, key: old) { configuration in
      configuration.handlers.onMessage(String.self) { text, _ in traffic.handle(text) }
      if configuration.name == "node-0" { file.configure(&configuration) }
    }
    #expect(await nodes[0].sees(6))
    let away = nodes[5].myself.name
    await nodes[5].shutdown()
    let others = Array(nodes.dropLast())
    #expect(await others[0].sees(5))

    async let sent = traffic.run(among: others)
    let installed = try await others[1].installKey(new)
    #expect(installed.accepted == [old.id, new.id] && installed.sealing == old.id && installed.unconfirmed.isEmpty)
    let used = try await others[2].useKey(new.id)
    #expect(used.accepted == [old.id, new.id] && used.sealing == new.id && used.unconfirmed.isEmpty)
    #expect(file.content.map(\.id) == [new.id, old.id])

    let returned = try await Mesh.start(MeshHarness.configuration(away, key: old, seeds: [others[0].endpoint]))
    #expect(await returned.sees(6))
    for node in others { #expect(await node.sees(returned.myself.id, as: .alive)) }
    let removed = try await others[3].removeKey(old.id)
    #expect(removed.accepted == [new.id] && removed.sealing == new.id && removed.unconfirmed.isEmpty)
    #expect(try await returned.checkKeys() == removed)
    traffic.end()
    let count = try await sent
    #expect(count > 0)
    #expect(await others[0].waitsFor { traffic.arrivedCount == count })
    #expect(others.allSatisfy { node in node.departed.allSatisfy { $0.status != .dead } })

    // A client with the old key alone is locked out.
    let error = await #expect(throws: MeshError.self) {
      _ = try await MeshClient.connect(to: [others[0].endpoint.description], key: old, configuration: Self.client)
    }
    #expect(error?.code == .wrongKey)
    await MeshHarness.shutdown(others + [returned])
  }

  private static var client: MeshClientConfiguration {
    var configuration = MeshClientConfiguration()
    configuration.clusterID = "test"
    return configuration
  }

  @Test("a step waits for all that have not kept the keys of the one before, and names them")
  func laggards() async throws {
    let (old, new) = (try MeshHarness.key(), try MeshHarness.key())
    let isFull = Atomic(true)
    let nodes = try await MeshHarness.cluster(3, key: old) { configuration in
      guard configuration.name == "node-1" else { return }
      configuration.persistKeys = { _ in if isFull.load(ordering: .relaxed) { throw NotWritable() } }
    }
    #expect(await nodes[0].sees(3))
    #expect(try await nodes[0].installKey(new).unconfirmed.map(\.name) == ["node-1"])
    let early = await #expect(throws: MeshError.self) { try await nodes[2].useKey(new.id) }
    #expect(early?.code == .operationRefused && early?.message.contains("node-1") == true)
    #expect(try await nodes[0].checkKeys().sealing == old.id)

    isFull.store(false, ordering: .relaxed)
    #expect(try await nodes[0].installKey(new).unconfirmed.isEmpty)
    #expect(try await nodes[2].useKey(new.id).sealing == new.id)
    #expect(try await nodes[2].useKey(new.id).sealing == new.id)
    await MeshHarness.shutdown(nodes)
  }

  @Test("after a change of keys during a network partition, both sides name the key as the reason")
  func partition() async throws {
    let (old, new, log) = (try MeshHarness.key(), try MeshHarness.key(), LogLines())
    let nodes = try await MeshHarness.cluster(4, key: old) { $0.logger = log.logger }
    for node in nodes { #expect(await node.sees(4)) }
    for (side, others) in [(nodes[..<2], nodes[2...]), (nodes[2...], nodes[..<2])] {
      for node in side { try await node.cutLinks(to: Set(others.map(\.endpoint))) }
    }
    for node in nodes { #expect(await node.sees(2)) }
    _ = try await nodes[0].installKey(new)
    _ = try await nodes[0].useKey(new.id)
    _ = try await nodes[0].removeKey(old.id)
    for node in nodes { try await node.cutLinks(to: []) }
    for side in [nodes[..<2], nodes[2...]] {
      #expect(await nodes[0].waits { _ in side.contains { $0.health.summary.contains("with another key than") } })
    }
    #expect(await nodes[0].waits { _ in log.count(with: "warning", "its key, cluster or version differs") >= 2 })
    await MeshHarness.shutdown(nodes)
  }

  @Test("a key in use is not removed, and an unknown key is not used")
  func refused() async throws {
    let key = try MeshHarness.key()
    let node = try await Mesh.start(MeshHarness.configuration("a", key: key))
    let stranger = try MeshHarness.key()
    let removal = await #expect(throws: MeshError.self) { try await node.removeKey(key.id) }
    let use = await #expect(throws: MeshError.self) { try await node.useKey(stranger.id) }
    #expect(removal?.code == .operationRefused && use?.code == .operationRefused)
    #expect(try await node.removeKey(stranger.id).accepted == [key.id])
    await node.shutdown()
    let late = await #expect(throws: MeshError.self) { try await node.checkKeys() }
    #expect(late?.code == .stopped)
  }
}
