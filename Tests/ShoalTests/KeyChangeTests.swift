import Shoal
import ShoalSecurity
import ShoalTesting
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
    let (old, new) = (try ClusterKey.generate(), try ClusterKey.generate())
    let file = KeyFile(old)
    let traffic = Traffic()
    try await withCluster(6) { configuration in
      configuration.handlers.onMessage(String.self) { text, _ in traffic.handle(text) }
      configuration.key = old
      if configuration.name == "node-0" { file.configure(&configuration) }
    } test: { cluster in
      await cluster.crash(5)
      let others = cluster.members
      try await cluster.wait { others[0].members.count == 5 }

      for node in others { cluster.delayLinks(of: node, by: .milliseconds(2)) }
      async let sent = traffic.run(among: others)
      let installed = try await others[1].installKey(new)
      #expect(installed.accepted == [old.id, new.id] && installed.sealing == old.id && installed.unconfirmed.isEmpty)
      let used = try await others[2].useKey(new.id)
      #expect(used.accepted == [old.id, new.id] && used.sealing == new.id && used.unconfirmed.isEmpty)
      #expect(file.content.map(\.id) == [new.id, old.id])

      let returned = try await cluster.restart(5)
      try await cluster.wait { returned.members.count == 6 }
      for node in others { try await cluster.wait { node.status(of: returned.myself.id) == .alive } }
      let removed = try await others[3].removeKey(old.id)
      #expect(removed.accepted == [new.id] && removed.sealing == new.id && removed.unconfirmed.isEmpty)
      #expect(try await returned.checkKeys() == removed)
      traffic.end()
      let count = try await sent
      #expect(count > 0)
      try await cluster.wait { traffic.arrivedCount == count }
      #expect(others.allSatisfy { node in node.departed.allSatisfy { $0.status != .dead } })

      // A client with the old key alone is locked out. It gets the key that the first member was started with.
      #expect(cluster[0].configuration.key?.id == old.id)
      let error = await #expect(throws: MeshError.self) { try await cluster.connectClient() }
      #expect(error?.code == .wrongKey)
    }
  }

  @Test("a step waits for all that have not kept the keys of the one before, and names them")
  func laggards() async throws {
    let (old, new) = (try ClusterKey.generate(), try ClusterKey.generate())
    let isFull = Atomic(true)
    try await withCluster(3) { configuration in
      configuration.key = old
      guard configuration.name == "node-1" else { return }
      configuration.persistKeys = { _ in if isFull.load(ordering: .relaxed) { throw NotWritable() } }
    } test: { cluster throws in
      #expect(try await cluster[0].installKey(new).unconfirmed.map(\.name) == ["node-1"])
      let early = await #expect(throws: MeshError.self) { try await cluster[2].useKey(new.id) }
      #expect(early?.code == .operationRefused && early?.message.contains("node-1") == true)
      #expect(try await cluster[0].checkKeys().sealing == old.id)

      isFull.store(false, ordering: .relaxed)
      #expect(try await cluster[0].installKey(new).unconfirmed.isEmpty)
      #expect(try await cluster[2].useKey(new.id).sealing == new.id)
      #expect(try await cluster[2].useKey(new.id).sealing == new.id)
    }
  }

  @Test("after a change of keys during a network partition, both sides name the key as the reason")
  func partition() async throws {
    let (old, new) = (try ClusterKey.generate(), try ClusterKey.generate())
    try await withCluster(4) {
      $0.key = old
    } test: { cluster in
      cluster.partition([0, 1], from: [2, 3])
      for node in cluster.members { try await cluster.wait { node.members.count == 2 } }
      _ = try await cluster[0].installKey(new)
      _ = try await cluster[0].useKey(new.id)
      _ = try await cluster[0].removeKey(old.id)
      cluster.heal()
      for side in [cluster.members[..<2], cluster.members[2...]] {
        try await cluster.wait { side.contains { $0.health.summary.contains("with a different key than") } }
      }
      try await cluster.wait { cluster.logCount(with: "warning", "peer rejected") >= 2 }
    }
  }

  @Test("a key in use is not removed, and an unknown key is not used")
  func refused() async throws {
    let key = try ClusterKey.generate()
    try await withCluster(1) {
      $0.key = key
    } test: { cluster in
      let node = cluster[0]
      let outsider = try ClusterKey.generate()
      let removal = await #expect(throws: MeshError.self) { try await node.removeKey(key.id) }
      let use = await #expect(throws: MeshError.self) { try await node.useKey(outsider.id) }
      #expect(removal?.code == .operationRefused && use?.code == .operationRefused)
      #expect(try await node.removeKey(outsider.id).accepted == [key.id])
      await cluster.crash(node)
      let late = await #expect(throws: MeshError.self) { try await node.checkKeys() }
      #expect(late?.code == .stopped)
    }
  }
}
