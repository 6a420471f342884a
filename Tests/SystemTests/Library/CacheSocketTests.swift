import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import Testing

/// Caches of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct CacheSocketTests {
  private func cache(on mesh: Mesh, named name: String = "pages") -> ClusterCache<Int> {
    ClusterCache(name, on: mesh, of: Int.self, timeToLive: .seconds(600), timeout: .seconds(5))
  }

  private struct Text: ByteCodable, Sendable, Equatable {
    var text: String
    init(_ text: String) { self.text = text }
    init(encodedBytes bytes: [UInt8]) { text = String(decoding: bytes, as: UTF8.self) }
    func encodedBytes() -> [UInt8] { Array(text.utf8) }
  }

  @Test("while a value is being made, no reader takes the placeholder for it, although any bytes are a text")
  func placeholder() async throws {
    let nodes = try await MeshHarness.storeCluster(1)
    let texts = ClusterCache("texts", on: nodes[0], of: Text.self, timeToLive: .seconds(600), timeout: .seconds(5))
    var changes = nodes[0].store("cache.texts", of: Text.self).changes().makeAsyncIterator()
    while await changes.next() != .caughtUp {}
    for round in 0..<50 {
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      async let first = texts.value(for: "\(round)") {
        for await _ in work { break }
        return Text("made")
      }
      _ = await changes.next()  // the placeholder
      async let second = texts.value(for: "\(round)") { Text("made") }
      worker.yield()
      #expect(try await [first, second] == [Text("made"), Text("made")])
      _ = await changes.next()  // the value
    }
    await MeshHarness.shutdown(nodes)
  }

  /// A cluster on sockets whose first member owns all keys.
  private func cluster() async throws -> [Mesh] {
    let nodes = try await MeshHarness.storeCluster(2) { $0.placement?.partitions = 1 }
    return nodes[0].placement.isOwner(of: "") ? nodes : nodes.reversed()
  }

  @Test("a value that is removed while a member still reads the list of all entries does not stay there")
  func removedEarly() async throws {
    let nodes = try await cluster()
    // Each page of the list has one of these entries.
    let filler = nodes[0].store("cache.pages")
    for number in 0..<50 { try await filler.set("filler-\(number)", Array(repeating: 0, count: 500_000)) }
    let owner = cache(on: nodes[0])
    #expect(try await owner.value(for: "a") { 1 } == 1)
    let late = cache(on: nodes[1])
    #expect(try await late.value(for: "a") { 0 } == 1)
    try await owner.remove("a")
    #expect(await nodes[1].waitsFor { (try? await late.value(for: "a") { 2 }) == 2 })
    await MeshHarness.shutdown(nodes)
  }

  @Test("a value that is removed right after a member has opened the cache and made it does not stay there")
  func removedAtOnce() async throws {
    let nodes = try await MeshHarness.storeCluster(2)
    let other = cache(on: nodes[0])
    for round in 0..<20 {
      let (new, key) = (cache(on: nodes[1]), "page-\(round)")
      #expect(try await new.value(for: key) { 1 } == 1)
      try await other.remove(key)
      #expect(await nodes[1].waitsFor { (try? await new.value(for: key) { 2 }) == 2 })
    }
    await MeshHarness.shutdown(nodes)
  }

  /// What the values of a cache are made from.
  private final class Source: Sendable { let round = Mutex(0) }

  @Test("a member that has removed a value never returns it again, whatever its other readers do")
  func removedHere() async throws {
    let nodes = try await cluster()
    let cache = cache(on: nodes[1])
    let source = Source()
    let readers = (0..<8).map { _ in
      Task {
        while !Task.isCancelled {
          _ = try await cache.value(for: "a") { source.round.withLock { $0 } }
          await Task.yield()
        }
      }
    }
    var outdated = 0
    for round in 1...1_000 {
      source.round.withLock { $0 = round }
      try await cache.remove("a")
      if try await cache.value(for: "a", { round }) != round { outdated += 1 }
    }
    #expect(outdated == 0)
    for reader in readers { reader.cancel() }
    await MeshHarness.shutdown(nodes)
  }
}
