import ShoalCRDT
import ShoalTesting
import Testing

/// What members say when a compaction drops writes, and backups of replicated values.
@Suite struct CompactionReportTests {
  private static func hour(_ number: Int) -> Duration { .seconds(3_600 * (400_000 + number)) }

  /// A value after many restarts, which have compacted the span in which `late` was written. `aged` has not seen that
  /// write, and `informed` has.
  private static func history<Value: CRDT>(newNames: Bool, write: (inout Value, Int) -> Void) -> (
    late: Value, aged: Value, informed: Value
  ) {
    var first = Value()
    let writer = CRDTWriter("1", seed: 0)
    writer.write(at: hour(0)) { write(&first, 0) }
    var late = first
    writer.write(at: hour(1)) { write(&late, -1) }
    let values = [first, late].map { value in
      (1...200).reduce(into: value) { value, count in
        CRDTWriter("\(newNames ? count : 1)", seed: UInt64(count)).write(at: hour(8 * count)) { write(&value, count) }
      }
    }
    return (late, values[0], values[1])
  }

  private func check<Value: CRDT>(_ type: Value.Type, newNames: Bool, names: String, write: (inout Value, Int) -> Void)
    async throws
  {
    let (late, aged, informed) = Self.history(newNames: newNames, write: write)
    for (other, isLost) in [(informed, false), (aged, true)] {
      try await TestCluster.run(members: 2, configure: { $0.placement = nil }) { cluster in
        let replicas = cluster.members.map { $0.replicated("value", of: Value.self) }
        for replica in replicas { try await replica.load() }
        cluster.partition([0], from: [1])
        try replicas[0].update { $0.merge(late) }.get()
        try replicas[1].update { $0.merge(other) }.get()
        try await cluster.run(for: .milliseconds(200))
        cluster.heal()
        try await cluster.wait { replicas[0].value == replicas[1].value }
        let dropped = cluster[0].metrics.first { $0.name == "shoal_crdt_dropped_writes_total" }?.value
        #expect(dropped == (isLost ? 1 : 0), "\(Value.self)")
        #expect(cluster[0].health.summary.contains("A compaction has dropped writes") == isLost)
        #expect(cluster.timeline.contains { $0.contains("has dropped writes") && $0.contains(names) } == isLost)
      }
    }
  }

  @Test(
    "a member reports the write that it loses to a compaction, and none that the other side had",
    arguments: [false, true])
  func reported(newNames: Bool) async throws {
    try await check(ORSet<Int>.self, newNames: newNames, names: "-1") { $0.insert($1) }
    try await check(ORMap<Int, Bool>.self, newNames: newNames, names: "-1") { $0[$1] = true }
    try await check(PNCounter.self, newNames: newNames, names: "became") { $0.increment(by: $1 < 0 ? 7 : 0) }
    try await check(CounterMap.self, newNames: newNames, names: "late: 1 became 0") {
      $0.increment($1 < 0 ? "late" : "\($1)")
    }
  }

  @Test("a backup is restored into a new cluster, once however often it is tried; a damaged or outdated one is refused")
  func backup() async throws {
    let saved = try await TestCluster.run(members: 2, configure: { $0.placement = nil }) { cluster in
      cluster[0].replicated("views", of: CounterMap.self).update { $0.increment("home", by: 5) }
      return try await cluster[1].replicated("views", of: CounterMap.self).backup()
    }
    try await TestCluster.run(members: 2, seed: 2, configure: { $0.placement = nil }) { cluster in
      let views = cluster.members.map { $0.replicated("views", of: CounterMap.self) }
      views[0].update { $0.increment("home") }
      let damaged = await #expect(throws: ReplicationError.self) { try await views[0].restore(saved.dropLast() + [1]) }
      #expect(damaged?.code == .notCodable && views[0].value["home"] == 1)
      for replica in views + views { try await replica.restore(saved) }
      try await cluster.wait { views.allSatisfy { $0.value["home"] == 6 } }

      let (late, aged, _) = Self.history(newNames: true) { (set: inout ORSet<Int>, number) in set.insert(number) }
      let (old, new) = (
        cluster[0].replicated("old", of: ORSet<Int>.self), cluster[0].replicated("new", of: ORSet<Int>.self)
      )
      old.update { $0.merge(late) }
      new.update { $0.merge(aged) }
      let outdated = await #expect(throws: ReplicationError.self) { try await new.restore(old.backup()) }
      #expect(outdated?.code == .invalidUse)
    }
  }

  @Test("a member that follows another through many restarts and their compactions reports nothing")
  func healthy() async throws {
    try await TestCluster.run(members: 2, configure: { $0.placement = nil }) { cluster in
      for run in 0..<25 {
        for mesh in cluster.members {
          let (counter, counters) = (
            mesh.replicated("n", of: PNCounter.self), mesh.replicated("m", of: CounterMap.self)
          )
          let map = mesh.replicated("o", of: ORMap<Int, PNCounter>.self)
          guard mesh.id == cluster[1].id else { continue }
          try await map.load()
          try await cluster.run(for: .seconds(1))
          counter.update { $0.increment() }
          counters.update { $0.increment("k") }
          map.update { $0[run % 2, default: PNCounter()].increment() }
        }
        await cluster.leave(1)
        try await cluster.restart(1)
      }
      #expect(cluster[0].replicated("m", of: CounterMap.self).value["k"] == 25)
      #expect(!cluster.timeline.contains { $0.contains("has dropped writes") })
    }
  }
}
