import Foundation
import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Backups of one cluster, restored into another, in virtual time. Each cluster's clock begins at the same time, so a
/// restored cluster's clock is behind that of the backup.
@Suite(.timeLimit(.minutes(20))) final class BackupTests: Sendable {
  private let folder = FileManager.default.temporaryDirectory.appending(path: "backup-\(UUID())").path
  private var path: String { "\(folder)/backup" }
  private static let keys = (0..<300).map { "key:\($0)" }

  init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
  deinit { try? FileManager.default.removeItem(atPath: folder) }

  private static func voters(_ count: Int) -> @Sendable (inout MeshConfiguration) -> Void {
    { $0.coordination.quorum = .expectedSize(count) }
  }

  /// Writes `keys` with values of 8 kB into a cluster, and backs it up. The file is longer than one read.
  private func backUp() async throws {
    try await withStores(2) { [path] cluster in
      for key in Self.keys { try await cluster[0].store("s").set(key, Array(repeating: 7, count: 8_000)) }
      #expect(try await cluster[1].backup(to: path).entries == Self.keys.count)
    }
  }

  @Test(
    "every write that was acknowledged before a backup is restored, whatever happens to members meanwhile",
    .enabled(if: isOptimised),
    arguments: ["nothing", "crash", "leave", "restart", "cut"])
  func underWrites(fault: String) async throws {
    let expected = Mutex<[String: Int]>([:])
    try await withStores(5, copies: 3, configure: Self.voters(3)) { [path] cluster in
      let store = cluster[0].store("numbers", of: Int.self)
      let written = Mutex<[String: Int]>([:])
      let writing = cluster.task {
        for number in 0... {
          try Task.checkCancellation()
          let key = Self.keys[number % Self.keys.count]
          if (try? await store.set(key, number)) != nil { written.withLock { $0[key] = number } }
        }
      }
      try await cluster.wait { written.withLock { $0.values.max() ?? 0 > 700 } }
      expected.withLock { $0 = written.withLock { $0 } }
      let fraction = Mutex(0.0)
      let backup = cluster.task(on: 1) { mesh in
        try await mesh.backup(to: path) { progress in fraction.withLock { $0 = progress.fraction } }
      }
      cluster.delayLinks(of: 1, by: .milliseconds(20))
      try await cluster.wait { fraction.withLock { $0 > 0.1 } }
      switch fault {
      case "crash": await cluster.crash(4)
      case "leave": await cluster.leave(4)
      case "restart": try await cluster.restart(4)
      case "cut": cluster.cut(from: 1, to: 4)
      default: break
      }
      #expect(try await backup.value.entries == Self.keys.count)
      #expect(fraction.withLock { $0 } == 1)
      writing.cancel()
    }
    try await withStores(3, configure: { $0.placement?.partitions = 7 }) { [path] cluster in
      #expect(try await cluster[2].restore(from: path) == Self.keys.count)
      let found = try await cluster[0].store("numbers", of: Int.self).entries()
      #expect(expected.withLock { $0 }.filter { found[$0.key]?.value ?? -1 < $0.value } == [:])
    }
  }

  @Test("TTLs and jobs keep their times, and fencing tokens and epochs never go back", .enabled(if: isOptimised))
  func times() async throws {
    let before = Mutex((token: UInt64(0), epoch: UInt64(0)))
    try await withStores(3, configure: Self.voters(3)) { [path] cluster in
      try await cluster.run(for: .seconds(100))
      let epoch = try await cluster[0].elect().epoch
      try await cluster[0].store("s").set("short", [1], expiresAfter: .seconds(50))
      try await cluster[0].store("s").set("lasting", [2])
      try await JobScheduler("mail", on: cluster[0], of: String.self).schedule("one", "hello", after: .seconds(60))
      let token = try await ClusterLock("l", on: cluster[1]).withLock { $0 }
      before.withLock { $0 = (token, epoch) }
      try await cluster[0].backup(to: path)
    }
    try await withStores(3, configure: Self.voters(3)) { [path] cluster in
      try await cluster[0].restore(from: path)
      let (token, epoch) = before.withLock { $0 }
      #expect(try await ClusterLock("l", on: cluster[1]).withLock { $0 } > token)
      #expect(try #require(cluster[0].coordinator).epoch > epoch)
      let left = try #require(try await cluster[1].store("s").get("short")?.timeLeft)
      #expect((Duration.seconds(130)...(.seconds(170))).contains(left))

      let done = Mutex<[String]>([])
      let worker = cluster.task(on: 2) { mesh in
        await JobScheduler("mail", on: mesh, of: String.self).run { job, _ in done.withLock { $0.append(job) } }
      }
      try await cluster.run(for: left + .seconds(1))
      #expect(try await cluster[1].store("s").entries().keys.sorted() == ["lasting"])
      #expect(done.withLock { $0 } == [])
      try await cluster.wait { done.withLock { $0 } == ["hello"] }
      worker.cancel()
      // A later owner of the lock goes on above the backup, too.
      await cluster.crash(0)
      #expect(try await ClusterLock("l", on: cluster[1]).withLock { $0 } > token)
    }
  }

  @Test("a truncated, altered or extended file is refused, and nothing changes", .enabled(if: isOptimised))
  func damage() async throws {
    try await backUp()
    let whole = try Data(contentsOf: URL(fileURLWithPath: path))
    try await withStores(1) { [path] cluster in
      var places = Array(0..<60)
      places += stride(from: 60, to: whole.count, by: 99_991)
      places += whole.count - 60..<whole.count
      for place in places {
        var altered = whole
        altered[place] ^= 1
        for bytes in [altered, whole.prefix(place)] {
          try bytes.write(to: URL(fileURLWithPath: path))
          let error = await #expect(throws: BackupError.self) { try await cluster[0].restore(from: path) }
          #expect(error?.code == .invalidFile, "at byte \(place)")
        }
      }
      try (whole + [0]).write(to: URL(fileURLWithPath: path))
      await #expect(throws: BackupError.self) { try await cluster[0].restore(from: path) }
      #expect(try await cluster[0].backup(to: path).entries == 0)
    }
  }

  @Test("a backup replaces an empty file and an older backup, and no other file")
  func otherFile() async throws {
    try await withStores(1) { [path] cluster in
      try "".write(toFile: path, atomically: true, encoding: .utf8)
      for _ in 1...2 { try await cluster[0].backup(to: path) }
      try "notes".write(toFile: path, atomically: true, encoding: .utf8)
      let error = await #expect(throws: BackupError.self) { try await cluster[0].backup(to: path) }
      #expect(try error?.code == .fileFailed && String(contentsOfFile: path, encoding: .utf8) == "notes")
    }
  }

  @Test("a cluster with an entry is refused, and stays as it is")
  func notEmpty() async throws {
    try await backUp()
    try await withStores(2) { [path] cluster in
      try await cluster[0].store("other").set("k", [1])
      let error = await #expect(throws: BackupError.self) { try await cluster[1].restore(from: path) }
      #expect(error?.code == .notEmpty && error?.message.contains("the store other has entries") == true)
      #expect(try await cluster[0].store("s").entries().isEmpty)
      try await cluster[0].store("other").remove("k")
      #expect(try await cluster[1].restore(from: path) == Self.keys.count)
    }
  }

  @Test("a restore after a loss of all entries ends healthy")
  func endsHealthy() async throws {
    try await backUp()
    try await withStores(2, copies: 1) { [path] cluster in
      try await cluster.restart(1)
      try await cluster.wait { cluster.isSettled && cluster[0].health.summary.contains("restarted") }
      #expect(try await cluster[0].restore(from: path) == Self.keys.count)
      try await cluster.wait { cluster.members.allSatisfy { !$0.health.summary.contains("restarted") } }
      #expect(try await cluster[1].backup(to: path).entries == Self.keys.count)
    }
  }

  @Test("an interrupted restore is completed at another member; until then, the cluster cannot be backed up")
  func resumed() async throws {
    try await backUp()
    try await withStores(3) { [path] cluster in
      let first = cluster.task(on: 0) { mesh in
        try await mesh.restore(from: path) {
          if $0.fraction > 0.3 { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
      }
      await #expect(throws: BackupError.self) { try await first.value }
      #expect((1..<Self.keys.count).contains(try await cluster[1].store("s").entries().count))
      await #expect(throws: BackupError.self) { try await cluster[1].backup(to: path + "2") }
      try await cluster[1].restore(from: path)
      #expect(try await cluster[2].backup(to: path + "2").entries == Self.keys.count)
    }
  }

  @Test("a restore that is given up no longer blocks backups once its note is removed")
  func abandoned() async throws {
    try await backUp()
    try await withStores(2) { [path] cluster in
      let first = cluster.task(on: 0) { mesh in
        try await mesh.restore(from: path) { _ in unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
      }
      await #expect(throws: BackupError.self) { try await first.value }
      try await cluster[1].store("shoal.restore").remove("backup")
      #expect(try await cluster[1].backup(to: path + "2").entries < Self.keys.count)
    }
  }

  @Test("a backup ends with an error if a partition changes faster than it can be read")
  func outrun() async throws {
    try await withStores(2, copies: 1, configure: { $0.placement?.partitions = 1 }) { [path] cluster in
      let owner = cluster[0].placement.map.partitions[0].holders[0] == cluster[0].id ? 0 : 1
      let (store, value) = (cluster[owner].store("s"), [UInt8](repeating: 1, count: 300_000))
      for key in 0..<4 { try await store.set("\(key)", value) }
      let writing = cluster.task(on: owner) { mesh in
        for number in 0... {
          try await store.set("\(number % 4)", value)
          try await mesh.clock.sleep(for: .milliseconds(50))
        }
      }
      defer { writing.cancel() }
      cluster.delayLinks(of: 1 - owner, by: .milliseconds(100))
      let error = await #expect(throws: BackupError.self) { try await cluster[1 - owner].backup(to: path) }
      #expect(error?.message.contains("changes faster") == true)
    }
  }

  @Test("a backup that fails leaves the older file as it was, and no other")
  func interrupted() async throws {
    try await backUp()
    let older = try Data(contentsOf: URL(fileURLWithPath: path))
    try await withStores(3, configure: Self.voters(3)) { [path] cluster in
      let error = await #expect(throws: BackupError.self) {
        try await cluster[0].backup(to: path) { if $0.fraction > 0.3 { cluster.partition([0], from: [1, 2]) } }
      }
      #expect(error?.code == .clusterFailed)
    }
    #expect(try FileManager.default.contentsOfDirectory(atPath: folder) == ["backup"])
    #expect(try Data(contentsOf: URL(fileURLWithPath: path)) == older)
  }

  @Test(
    "a backup of durable topics in use has their earlier publications, and consumers skip none of the later ones",
    .enabled(if: isOptimised))
  func topicsInUse() async throws {
    @Sendable func topics(_ mesh: Mesh) -> [DurableTopic<[UInt8]>] {
      (0..<8).map { DurableTopic("\($0)", on: mesh, of: [UInt8].self) }
    }
    try await withStores(3) { [path] cluster in
      @Sendable func work() async throws {
        for topic in topics(cluster[0]) {
          try await topic.publish(Array(repeating: 1, count: 2_000))
          try await topic.consumer("a").acknowledge(#require(try await topic.consumer("a").fetch()).token)
        }
      }
      for _ in 0..<3 { try await work() }
      let working = cluster.task { while !Task.isCancelled { try await work() } }
      cluster.delayLinks(of: 1, by: .milliseconds(20))
      try await cluster[1].backup(to: path)
      working.cancel()
      _ = await working.result
    }
    try await withStores(1) { [path] cluster in
      try await cluster[0].restore(from: path)
      for topic in topics(cluster[0]) {
        let status = try #require(try await topic.status())
        #expect(try await topic.read(limit: 1_000).map(\.offset) == Array(1..<status.offsets.upperBound))
        try await topic.publish([2])
        #expect(try await topic.consumer("a").fetch(waiting: .seconds(60))?.isReset == false)
      }
    }
  }

  @Test("while a loss is not acknowledged, a backup replaces no older one")
  func afterLoss() async throws {
    try await withStores(3, copies: 1) { [path] cluster in
      for key in Self.keys { try await cluster[0].store("s").set(key, [1]) }
      try await cluster[0].backup(to: path)
      let good = FileManager.default.contents(atPath: path)
      await cluster.crash(2)
      try await cluster.wait { cluster[0].health.findings.contains { $0.cause.contains("have restarted") } }
      await #expect(throws: BackupError.self) { try await cluster[0].backup(to: path) }
      #expect(FileManager.default.contents(atPath: path) == good)
      try await cluster[0].backup(to: path + "-2")
      try await cluster[0].placement.acknowledgeLosses()
      #expect(try await cluster[0].backup(to: path).entries < Self.keys.count)
    }
  }

  @Test("a store's name cannot hide a slash before a combining accent")
  func hiddenSlash() async throws {
    try await withStores(1) { cluster in
      await #expect(throws: StoreError.self) { try await cluster[0].store("a/\u{301}").set("key", [1]) }
    }
  }

  @Test("a restored lock stays taken, and its old token does not work, also if the lock was renewed")
  func lockTokens() async throws {
    let tokens = Mutex<[UInt64]>([])
    try await withStores(1) { [path] cluster in
      for name in ["taken", "renewed"] {
        let lock = LeasedLock(name, on: cluster[0])
        let token = try #require(try await lock.take(for: .seconds(300), waiting: .zero)).token
        if name == "renewed" { _ = try await lock.prolong(token, by: .seconds(300)) }
        tokens.withLock { $0.append(token) }
      }
      try await cluster[0].backup(to: path)
    }
    try await withStores(1) { [path] cluster in
      try await cluster[0].restore(from: path)
      for (name, token) in zip(["taken", "renewed"], tokens.withLock(\.self)) {
        let lock = LeasedLock(name, on: cluster[0])
        #expect(try await lock.prolong(token, by: .seconds(300)) == nil)
        #expect(try await cluster[0].store("locks").get(name)?.timeLeft ?? .zero > .seconds(200))
      }
    }
  }

  @Test("a partition of many pages is listed whole, while its entries change and two readers take turns")
  func manyPages() async throws {
    try await withStores(2, configure: { $0.placement?.partitions = 1 }) { [path] cluster in
      let (store, value) = (cluster[0].store("s"), [UInt8](repeating: 7, count: 8_000))
      for key in Self.keys { try await store.set(key, value) }
      cluster.delayLinks(of: 0, by: .milliseconds(5))
      let changing = cluster.task { for key in Self.keys.reversed().prefix(40) { try await store.set(key, [1]) } }
      let listing = cluster.task(on: 0) { _ in try await store.entries().count }
      #expect(try await cluster[1].backup(to: path).entries == Self.keys.count)
      #expect(try await listing.value == Self.keys.count)
      try await changing.value
    }
  }

  @Test("a restore onto a full disk names the disk")
  func fullDisk() async throws {
    final class Disk: EntryStorage {
      struct Full: Error {}
      let isFull = Mutex(false)

      func load() -> [[UInt8]: [UInt8]] { [:] }
      func write(_ records: [StoredRecord]) throws { if isFull.withLock(\.self) { throw Full() } }
    }
    try await backUp()
    let disk = Disk()
    try await TestCluster.run(members: 1, configure: { $0.entryStorage = disk }) { [path] cluster in
      let error = await #expect(throws: BackupError.self) {
        try await cluster[0].restore(from: path) { _ in disk.isFull.withLock { $0 = true } }
      }
      #expect(error?.message.contains("cannot write to its disk") == true, "\(String(describing: error))")
    }
  }
}
