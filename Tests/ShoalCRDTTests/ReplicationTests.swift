import Foundation
import Logging
import ShoalCRDT
import ShoalTesting
import TestSupport
import Testing

/// Runs a test with members that have no stores.
func withMembers(_ count: Int, test: @escaping @Sendable (TestCluster) async throws -> Void) async throws {
  try await TestCluster.run(members: count, configure: { $0.placement = nil }) { cluster in
    try await test(cluster)
    #expect(cluster.isRepeatable)
  }
}

extension Mesh {
  fileprivate var numbers: Replicated<ORSet<Int>> { replicated("numbers", of: ORSet<Int>.self) }
  fileprivate var saved: Replicated<ORSet<Int>> { replicated("saved", of: ORSet<Int>.self, onDisk: true) }
}

extension TestCluster {
  fileprivate func total(_ counter: String) -> Int {
    members.flatMap(\.counters).reduce(0) { $0 + ($1.name == counter ? Int($1.value) : 0) }
  }
}

extension Result<Void, ReplicationError> {
  fileprivate var code: ReplicationError.Code? { if case .failure(let error) = self { error.code } else { nil } }
}

// docs: begin
struct HighScore: CRDT {
  var points = 0
  mutating func merge(_ other: HighScore) { points = max(points, other.points) }
}
// docs: end

@Suite struct ReplicationTests {
  @Test("an update is visible at once, reaches others as a delta, and its stream ends with the member")
  func example() async throws {
    try await withMembers(2) { cluster in
      let other = cluster[1].replicated("flags", of: ORMap<String, Bool>.self)
      try await cluster.run(for: .seconds(40))
      let reader = cluster.task { [mesh = cluster[0]] in
        var seen: [[String: Bool]] = []
        func apply(_ entries: [String: Bool]) { seen.append(entries) }
        // docs: begin
        let flags = mesh.replicated("flags", of: ORMap<String, Bool>.self)
        flags.update { $0["new-checkout"] = true }  // local and at once, also during a network partition
        let isOn = flags.value["new-checkout"] ?? false  // from memory
        for await value in flags.changes { apply(value.entries) }  // the current value, then each change
        // docs: end
        #expect(isOn && flags.update { $0.removeAll() }.code == .stopped)
        return seen
      }
      try await cluster.wait(within: .milliseconds(20)) { other.value.count == 1 }
      other.update { $0["new-checkout"] = nil }
      try await cluster.run(for: .milliseconds(20))
      await cluster.leave(0)
      #expect(try await reader.value == [["new-checkout": true], [:]])
    }
  }

  @Test(
    "a custom type converges after a network partition, among members that mostly do not have it",
    .enabled(if: isOptimised))
  func sparse() async throws {
    try await withMembers(12) { cluster in
      cluster.partition(0..<6, from: 6..<12)
      try await cluster.run(for: .seconds(30))
      let scores = [0, 1, 10, 11].map { cluster[$0].replicated("best", of: HighScore.self) }
      for (points, score) in scores.enumerated() { score.update { $0.points = points } }
      try await cluster.run(for: .seconds(60))
      #expect(scores.map(\.value.points) == [1, 1, 3, 3])
      cluster.heal()
      try await cluster.wait { scores.allSatisfy { $0.value.points == 3 } }
      #expect(cluster.total("messages_unhandled") == 0)
    }
  }

  @Test(
    "a repair costs bytes in proportion to the difference, and an idle value almost none", .enabled(if: isOptimised),
    arguments: [2, 200])
  func repairCost(missed: Int) async throws {
    try await withMembers(2) { cluster in
      cluster[0].saved.update { for number in 0..<10_000 { $0.insert(number) } }
      try await cluster[1].saved.load()
      await cluster.leave(1)
      cluster[0].saved.update { set in
        for number in 0..<missed / 2 {
          set.remove(number * 7)
          set.insert(-1 - number)
        }
      }
      try await cluster.restart(1)
      try await cluster.run(for: .seconds(5))
      var before = cluster.total("stream_bytes_written")
      try await cluster[1].saved.load()
      #expect(cluster[1].saved.value == cluster[0].saved.value)
      #expect(cluster.total("stream_bytes_written") - before < 2_000 + 150 * missed)
      before = cluster.total("stream_bytes_written")
      try await cluster.run(for: .seconds(600))
      #expect((cluster.total("stream_bytes_written") - before) / 1_200 < 20)
    }
  }

  @Test("a rolling restart without disks keeps the updates made just before each leave")
  func rolling() async throws {
    try await withMembers(2) { cluster in
      for number in 0..<30 {
        for mesh in cluster.members { _ = mesh.numbers }
        cluster[number % 2].numbers.update { $0.insert(number) }
        await cluster.leave(number % 2)
        try await cluster.restart(number % 2, keepingDisk: false)
      }
      try await cluster[1].numbers.load()
      #expect(cluster[1].numbers.value.elements == Set(0..<30))
    }
  }

  @Test("the last two replicas leave together, and hand the value to a new replica, past silent members")
  func handOver() async throws {
    try await withMembers(8) { cluster in
      for number in 0..<2 { cluster[number].numbers.update { $0.insert(number) } }
      try await cluster.run(for: .seconds(70))
      for number in 3..<8 { await cluster.powerOff(number) }
      let successor = cluster[2].numbers
      async let first: Void = cluster.leave(0)
      await cluster.leave(1)
      await first
      #expect(successor.value.elements == [0, 1])
    }
  }

  @Test("members that open a value at once load it from its only, distant replica, or find that it is new")
  func massStart() async throws {
    try await withMembers(20) { cluster in
      cluster[0].numbers.update { $0.insert(7) }
      for number in 1..<20 { cluster.setLink(from: 0, to: number, delay: .milliseconds(20)) }
      try await cluster.run(for: .seconds(5))
      let begin = cluster.elapsed
      try await withThrowingDiscardingTaskGroup { group in
        for mesh in cluster.members {
          group.addTask {
            try await mesh.numbers.load()
            #expect(mesh.numbers.value.elements == [7])
          }
          group.addTask { try await mesh.saved.load() }
        }
      }
      #expect(cluster.elapsed - begin < .seconds(5))
    }
  }

  @Test("members with another type do not keep a member from loading")
  func otherType() async throws {
    try await withMembers(8) { cluster in
      cluster[0].numbers.update { $0.insert(7) }
      try await cluster[0].numbers.load()
      for number in 1..<6 { cluster[number].replicated("numbers", of: PNCounter.self).update { $0.increment() } }
      for number in 6..<8 {
        try await cluster[number].numbers.load()
        #expect(cluster[number].numbers.value.elements == [7])
      }
    }
  }

  @Test("a task that an update starts may update too, and the default size limits follow a low message limit")
  func validUses() async throws {
    try await TestCluster.run(members: 1) {
      ($0.placement, $0.messaging.messageLimit) = (nil, 1 << 20)
    } test: { cluster in
      let numbers = cluster[0].numbers
      var task: Task<Void, any Error>?
      numbers.update { _ in task = cluster.task { try numbers.update { $0.insert(1) }.get() } }
      try await task?.value
      #expect(numbers.value.elements == [1])
      try cluster[0].presence("online", of: Int.self).track("a", in: "all", 0)
    }
  }

  @Test("a value survives a power loss of all members, and an old disk brings nothing back")
  func disk() async throws {
    try await withMembers(3) { cluster in
      for number in 0..<3 { cluster[number].saved.update { $0.insert(number) } }
      try await cluster.run(for: .seconds(3))
      await cluster.powerOff(2)
      cluster[0].saved.update { $0.remove(2) }
      try await cluster[0].saved.save()
      for number in 0..<2 { await cluster.powerOff(number) }
      try await cluster.run(for: .seconds(90 * 86_400))
      #expect(try await cluster.restart(2).saved.value.elements == [0, 1, 2])
      for number in 0..<2 { try await cluster.restart(number) }
      try await cluster.wait { cluster.members.map(\.saved.value.elements) == [[0, 1], [0, 1], [0, 1]] }
    }
  }

  @Test("a damaged file is reported and left alone, while the value comes from other members")
  func damagedFile() async throws {
    try await withMembers(2) { cluster in
      cluster[0].saved.update { $0.insert(7) }
      let file = try #require(cluster[1].pluginContext(named: "crdt.saved").file)
      try await file.write { [1, 2, 3] }
      try await cluster[1].saved.load()
      let error = await #expect(throws: ReplicationError.self) { try await cluster[1].saved.save() }
      #expect(error?.code == .diskFailed && cluster[1].saved.value.elements == [7])
      #expect(try file.read() == [1, 2, 3] && cluster.timeline.contains { $0.contains(file.path) })
    }
  }

  @Test("a flood of updates is batched, and a paused member delays no other", .enabled(if: isOptimised))
  func overload() async throws {
    try await withMembers(3) { cluster in
      let counters = cluster.members.map { $0.replicated("hits", of: PNCounter.self) }
      cluster.pause(2)
      let before = cluster.total("stream_bytes_written")
      for _ in 0..<10_000 {
        counters[0].update { $0.increment() }
        try await cluster.run(for: .microseconds(100))
      }
      try await cluster.wait(within: .milliseconds(100)) { counters[1].value.value == 10_000 }
      #expect(cluster.total("stream_bytes_written") - before < 50_000)
      cluster.resume(2)
      try await cluster.wait { counters[2].value.value == 10_000 }
    }
  }

  @Test("a value over its limit still merges and shrinks, but refuses to grow")
  func limit() async throws {
    try await withMembers(2) { cluster in
      let maps = cluster.members.map { $0.replicated("texts", of: ORMap<Int, String>.self, sizeLimit: 1_000) }
      for key in 0..<4 { try maps[key % 2].update { $0[key] = String(repeating: "x", count: 400) }.get() }
      try await cluster.wait { maps[0].value.count == 4 }
      #expect(maps[0].update { $0[9] = "" }.code == .tooLarge && maps[0].value[9] == nil)
      for key in 0..<2 { try maps[0].update { $0[key] = nil }.get() }
      try maps[0].update { $0[9] = "" }.get()
    }
  }

  @Test("mistakes get an error, and change nothing")
  func mistakes() async throws {
    try await withMembers(2) { cluster throws in
      let numbers = cluster[0].numbers
      numbers.update { set in
        set.insert(numbers.value.count)
        #expect(numbers.update { $0.insert(9) }.code == .invalidUse)
      }
      for name in ["", "a b", "numbers"] {
        #expect(cluster[0].replicated(name, of: PNCounter.self).update { $0.increment() }.code == .invalidUse)
      }
      #expect(cluster[0].replicated("odd", of: ORSet<Double>.self).update { $0.insert(.infinity) }.code == .notCodable)
      await #expect(throws: ReplicationError.self) { try await numbers.save() }
      let error = await #expect(throws: ReplicationError.self) {
        try await cluster[1].replicated("numbers", of: PNCounter.self).load()
      }
      #expect(error?.code == .notCodable && numbers.value.elements == [0])
    }
  }

  @Test("an increment in a large map of counters costs each member under 300 bytes on the network")
  func incrementOnTheWire() async throws {
    try await TestCluster.run(members: 5, configure: { $0.placement = nil }) { cluster in
      let views = cluster.members.map { $0.replicated("views", of: CounterMap.self) }
      for view in views { view.update { for key in 0..<1_000 { $0.increment("page/\(key)") } } }
      try await cluster.run(for: .seconds(60))
      let before = cluster.total("stream_bytes_written")
      for count in 2...101 {
        views[0].update { $0.increment("page/7") }
        try await cluster.run(for: .milliseconds(100))
        #expect(views[4].value["page/7"] == 4 + count)
      }
      let bytes = (cluster.total("stream_bytes_written") - before) / 100 / 4
      #expect((50..<300).contains(bytes), "\(bytes)")
    }
  }

  @Test("a full map of counters still takes removals")
  func removalFromFullMap() async throws {
    try await TestCluster.run(members: 1, configure: { $0.placement = nil }) { cluster in
      let (counts, keys) = (
        cluster[0].replicated("counts", of: CounterMap.self, sizeLimit: 500), (0..<100).map { "\($0)" }
      )
      #expect(keys.contains { key in counts.update { $0.increment(key) }.code == .tooLarge })
      try counts.update { for key in keys { $0.remove(key) } }.get()
      #expect(counts.value.entries == [:])
    }
  }
}
