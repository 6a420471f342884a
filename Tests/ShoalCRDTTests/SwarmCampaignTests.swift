import ShoalCRDT
import ShoalCore
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Whole members with every CRDT, presence and a durable topic, under random faults.
@Suite struct SwarmCampaignTests {
  @Test(
    "all members converge, and nothing that was saved or acknowledged is missing",
    .enabled(if: isOptimised || chosenSeeds("SHOAL_CRDT_SEEDS") != nil), arguments: crdtSeeds)
  func guarantees(seed: UInt64) async {
    do { try await play(seed: seed) } catch { Issue.record(error, command(Self.self, seed: seed)) }
  }

  private func play(seed: UInt64) async throws {
    let swarm = Swarm()
    try await TestCluster.run(members: 5, seed: seed) { configuration in
      configuration.coordination.quorum = .expectedSize(5)
      configuration.placement?.copies = 3
      if seed % 4 != 0 { DurableTopics.register(in: &configuration.handlers) }
    } service: {
      try await swarm.serve($0)
    } test: { cluster in
      async let links: Void = cluster.injectFaults(
        [.partition, .brokenLink, .oneWayCut, .slowLinks], for: .seconds(70))
      try await cluster.injectFaults([.pause, .crash, .powerLoss, .leave], for: .seconds(40))
      // Enough restarts of one member for its runs to be compacted.
      for _ in 0..<12 {
        try await cluster.restart(0)
        try await cluster.run(for: .seconds(2))
      }
      try await links
      try await cluster.settle()
      // The last writes are concurrent, and only repairs can spread them.
      cluster.partition([0, 1], from: [2, 3, 4])
      try await cluster.run(for: .seconds(15))
      swarm.records.withLock { $0.isOver = true }
      await cluster.crash(4)
      cluster.heal()
      try await cluster.restart(4)
      try await cluster.run(for: .seconds(10))
      try await cluster.settle()
      try await cluster.run(for: .seconds(40))
      let findings = try await swarm.findings(in: cluster)
      try #require(findings == [] && cluster.isRepeatable, "\(findings)")
    }
  }
}

/// The work of each member, and the judge of the outcome.
private final class Swarm: Sendable {
  struct Write {
    let removed: Int?
    let time: Duration
    var isSaved = false
  }

  struct Records {
    /// A write's place in this list is the value that it inserts and assigns.
    var writes: [Write] = []
    var acknowledged: [(offset: UInt64, text: String)] = []
    var delivered: [String] = []
    var isOutOfOrder = false
    var hasAbandoned = false
    var isOver = false
  }

  private struct Values {
    let mesh: Mesh
    var counter: Replicated<PNCounter> { mesh.replicated("counter", of: PNCounter.self, onDisk: true) }
    var set: Replicated<ORSet<Int>> { mesh.replicated("set", of: ORSet<Int>.self, onDisk: true) }
    var register: Replicated<LWWRegister<Int>> { mesh.replicated("register", of: LWWRegister<Int>.self, onDisk: true) }
    var map: Replicated<ORMap<Int, PNCounter>> { mesh.replicated("map", of: ORMap<Int, PNCounter>.self, onDisk: true) }
    var counts: Replicated<CounterMap> { mesh.replicated("counts", of: CounterMap.self, onDisk: true) }
    var online: Presence<Int> { mesh.presence("online", of: Int.self) }
    var topic: DurableTopic<String> { DurableTopic("tasks", on: mesh, of: String.self) }
  }

  let records = Mutex(Records())

  func serve(_ mesh: Mesh) async throws {
    let values = Values(mesh: mesh)
    try values.online.track("worker", in: "all", 0)
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { try await self.write(values) }
      group.addTask { try await self.publish(values) }
      group.addTask { try await self.consume(values) }
    }
  }

  private func write(_ values: Values) async throws {
    var random = PRNG(seed: values.mesh.id.low)
    let (counter, set, register, map, counts) = (values.counter, values.set, values.register, values.map, values.counts)
    while !records.withLock(\.isOver) {
      let write = Write(
        removed: random.below(2) == 0 ? set.value.elements.max() : nil, time: values.mesh.clock.timeSince1970)
      let number = records.withLock { records in
        records.writes.append(write)
        return records.writes.count - 1
      }
      try counter.update { $0.increment() }.get()
      try set.update { $0.insert(number) }.get()
      try set.update { $0.remove(write.removed ?? -1) }.get()
      try register.update { $0.value = number }.get()
      try map.update { $0[number % 3, default: PNCounter()].increment() }.get()
      try counts.update { $0.increment("\(number % 3)") }.get()
      try values.online.track("worker", in: "all", number)
      try await counter.save()
      try await set.save()
      try await register.save()
      try await map.save()
      try await counts.save()
      try Task.checkCancellation()
      records.withLock { $0.writes[number].isSaved = true }
      try await values.mesh.clock.sleep(for: .milliseconds(random.below(6_000)))
    }
  }

  private func publish(_ values: Values) async throws {
    var random = PRNG(seed: values.mesh.id.high)
    while !records.withLock(\.isOver) {
      let text = "\(random.next())" + String(repeating: " ", count: random.below(6_000))
      if let offset = try? await values.topic.publish(text) {
        records.withLock { $0.acknowledged.append((offset, text)) }
      }
      // All members publish at the same moments, so that they race for the end of a segment.
      let now = values.mesh.clock.timeSince1970
      try await values.mesh.clock.sleep(for: .seconds((now.components.seconds / 3 + 1) * 3) - now)
    }
  }

  private func consume(_ values: Values) async throws {
    var consumer = values.topic.consumer("workers")
    (consumer.batchSize, consumer.lease) = (7, .seconds(3))
    // The first worker of each cluster takes a batch and never acknowledges it, as if it had crashed.
    if records.withLock({ !exchange(&$0.hasAbandoned, with: true) }) {
      while !Task.isCancelled, (try? await consumer.fetch(waiting: .seconds(10))) == nil {
        try await values.mesh.clock.sleep(for: .milliseconds(200))
      }
    }
    try await consumer.run { batch in
      // A fault can strike between the delivery and the work.
      try await values.mesh.clock.sleep(for: .milliseconds(500))
      for publication in batch.publications {
        let (text, place) = (try publication.value, Int(publication.offset) - 1)
        records.withLock { records in
          if place == records.delivered.count { records.delivered.append(text) }
          if records.delivered.dropFirst(place).first != text || !batch.missed.isEmpty || batch.isReset {
            records.isOutOfOrder = true
          }
        }
      }
    }
  }

  func findings(in cluster: TestCluster) async throws -> [String] {
    let (records, all) = (records.withLock { $0 }, cluster.members.map(Values.init))
    let (writes, first) = (records.writes, all[0])
    let saved = writes.indices.filter { writes[$0].isSaved }
    func agree(_ read: (Values) -> some Equatable) -> Bool { all.allSatisfy { read($0) == read(first) } }
    let (elements, counts) = (first.set.value.elements, saved.count...writes.count)
    let stored = try await first.topic.read(limit: 1_000).map { try $0.value }
    let checks: KeyValuePairs = [
      "the counter is wrong": agree(\.counter.value) && counts.contains(first.counter.value.value),
      "the set is wrong": agree(\.set.value)
        && Set(saved).subtracting(writes.compactMap(\.removed)).isSubset(of: elements)
        && elements.isDisjoint(with: saved.compactMap { writes[$0].removed }),
      "the register is wrong": agree(\.register.value)
        && writes[first.register.value.value ?? 0].time + .milliseconds(2) >= writes[saved.last ?? 0].time,
      "the map is wrong": agree(\.map.value)
        && counts.contains(first.map.value.entries.values.reduce(0) { $0 + $1.value }),
      "the map of counters is wrong": agree(\.counts.value)
        && counts.contains(first.counts.value.entries.values.reduce(0, +)),
      "presence is wrong": agree { $0.online.list("all") }
        && first.online.list("all").map(\.member) == all.map(\.mesh.id).sorted(),
      "a publication is missing": records.acknowledged.allSatisfy {
        stored.dropFirst(Int($0.offset) - 1).first == $0.text
      },
      "a publication is there twice": Set(stored).count == stored.count,
      "the deliveries are wrong": !records.isOutOfOrder && records.delivered == stored,
      "too little has succeeded": saved.count > 50 && records.acknowledged.count > 20,
    ]
    return checks.filter { !$0.value }.map(\.key)
  }
}
