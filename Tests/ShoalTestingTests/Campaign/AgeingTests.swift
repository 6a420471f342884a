import CHeap
import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// Ages three members amid ever new names of members, clients, stores, topics, locks and jobs. The live data stays the
/// same, so their memory and their disks must level off.
///
/// The test reads the heap of the whole process, so it must run alone. It takes about an hour, and is
/// part of `make nightly`.
@Suite(.enabled(if: chosenSeeds("SHOAL_AGEING_HOURS") != nil, "needs SHOAL_AGEING_HOURS")) struct AgeingTests {
  /// The age of the younger cluster. The older one runs twice as long. The slowest table, the queue of former
  /// publishers, is full after 6 hours.
  private let hours = Int(chosenSeeds("SHOAL_AGEING_HOURS")?.lowerBound ?? 24)
  /// The time from one short-lived member and client to the next ones.
  private static let round = Duration.seconds(20)

  @Test("members that have run twice as long need no more memory, and no more of their disks")
  func levelsOff() async throws {
    let (young, old) = (try await bytes(after: hours), try await bytes(after: 2 * hours))
    print("three members hold \(young) bytes after \(hours) h, and \(old) bytes after \(2 * hours) h")
    // A table that kept 8 bytes of each round would exceed this in a day.
    #expect(old - young < 100_000, "repeat with SHOAL_AGEING_HOURS=\(hours) make test ONLY=AgeingTests")
  }

  /// Returns the bytes that become free when three aged members, and their disks in memory, are replaced by new ones.
  private func bytes(after hours: Int) async throws -> Int {
    try await TestCluster.run(members: 3, timeLimit: .seconds(hours * 3_600)) { configuration in
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
      configuration.membership.tombstoneLifetime = .seconds(1_800)
      DurableTopics.register(in: &configuration.handlers)
    } test: { cluster in
      try await DurableTopic("log", on: cluster[0], of: Int.self).setRetention(TopicRetention(count: 20))
      for _ in 0..<2 { try await cluster.addMember() }
      try await cluster.addMember { $0.placement = nil }
      for number in 0..<Int(.seconds(hours * 3_600) / Self.round) {
        let end = cluster.elapsed + Self.round
        try await play(round: number, in: cluster)
        try await cluster.run(for: end - cluster.elapsed)
      }
      // Tombstones and the results of calls end after a time, at moments that differ between the two clusters.
      try await cluster.run(for: .seconds(3_600))
      let aged = heap_in_use()
      for number in 0..<6 { await cluster.crash(number) }
      for number in 0..<3 { try await cluster.restart(number, keepingDisk: false) }
      try await cluster.run(for: .seconds(300))
      return aged - heap_in_use()
    }
  }

  /// Replaces one of two short-lived members, which leaves or crashes. Three members without stores come and go, and
  /// a new client works.
  private func play(round number: Int, in cluster: TestCluster) async throws {
    let (place, keeper) = (3 + number % 2, cluster[number % 3])
    if number % 4 < 2 { await cluster.leave(place) }
    let pod = try await cluster.restart(place, keepingDisk: false) { $0.name = "pod-\(number)" }
    for turn in 0..<3 {
      let worker = try await cluster.restart(5, keepingDisk: false) {
        ($0.name, $0.placement) = ("worker-\(number)-\(turn)", nil)
      }
      try await cluster.run(for: .seconds(1))
      _ = try await worker.publish([1], to: Topic("room.\(number)"))
      await cluster.leave(5)
    }
    try await cluster.run(for: .seconds(3))
    let client = try await cluster.connectClient("client-\(number)")
    let topic = Topic("room.\(number)")
    let readers =
      [
        cluster.task { for await _ in client.subscribe(to: topic) {} },
        cluster.task { for await _ in keeper.store("sessions", of: Int.self).changes() {} },
        cluster.task { for await _ in keeper.subscribe(to: topic) {} },
        cluster.task { for await _ in keeper.events {} },
      ]
      + cluster.members.map { mesh in
        cluster.task { await JobScheduler("jobs-\(number)", on: mesh, of: Int.self).run { _, _ in } }
      }
    try await cluster.run(for: .seconds(2))
    for mesh in [keeper, pod] {
      for key in 0..<20 {
        try await mesh.store("sessions", of: Int.self).set("\(number)-\(key)", key, expiresAfter: .seconds(10))
      }
      _ = try await mesh.publish([1], to: topic)
      try await DurableTopic("log", on: mesh, of: Int.self).publish(number)
      try await ClusterLock("order-\(number)", on: mesh).withLock { _ in }
    }
    try await client.store("tenant-\(number)", of: Int.self).set("key", 1, expiresAfter: .seconds(5))
    _ = try await client.publish([1], to: topic)
    try await JobScheduler("jobs-\(number)", on: pod, of: Int.self).schedule("job-\(number)", number)
    let durable = DurableTopic("log-\(number)", on: client, of: Int.self)
    try await durable.publish(number)
    _ = try await DurableTopic("log-\(number)", on: keeper, of: Int.self).consumer("worker").fetch()
    try await durable.delete()
    try await cluster.run(for: .seconds(5))
    for reader in readers { reader.cancel() }
    await client.close()
  }
}
