import ShoalCore
import ShoalSimulator
import ShoalStore
import Synchronization
import TestSupport
import Testing

/// Acknowledged writes through reboots, scale-downs, lost disks and broken links.
struct DurabilityTests {
  @Test("three of five machines reboot, and are back after 45 s", .enabled(if: isOptimised), arguments: [false, true])
  func reboot(isGraceful: Bool) {
    var cluster = DurableCluster(5, quorum: .expectedSize(3))
    cluster.write()
    let names = ["node-2", "node-3", "node-4"]
    for name in names { if isGraceful { cluster.world.leave(name) } else { cluster.world.crash(name, .power) } }
    cluster.world.run(for: .seconds(45))
    if isGraceful { #expect(cluster.missing() == 0) }
    for name in names { cluster.world.restart(name) }
    cluster.world.run(for: .seconds(20))
    #expect(cluster.missing() == 0 && cluster.map().unacknowledgedLosses == [])
  }

  @Test(
    "the nine oldest of twelve members leave at once, with all votes", .enabled(if: isOptimised))
  func scaleDown() {
    var cluster = DurableCluster(12, quorum: .expectedSize(3), isOnDisk: false)
    cluster.write()
    for number in 0..<9 { cluster.world.leave("node-\(number)") }
    cluster.world.run(for: .seconds(5))
    #expect(cluster.world.admitted.count == 3)
    #expect(cluster.missing(at: "node-10") == 0)
  }

  @Test("a member with the only copies hands them over before it leaves")
  func onlyCopies() {
    var cluster = DurableCluster(4, quorum: .none, isOnDisk: false) { $0.copies = 1 }
    cluster.write()
    cluster.world.leave("node-3")
    cluster.world.run(for: .seconds(3))
    #expect(cluster.world.admitted.count == 3 && cluster.missing() == 0)
  }

  @Test(
    "two members are killed, and then the last replica is wiped or gone", .enabled(if: isOptimised),
    arguments: [false, true])
  func lastCopy(returns: Bool) {
    var cluster = DurableCluster(7, quorum: .voters(["node-0"]))
    cluster.write()
    let names = cluster.holders { !$0.contains("node-0") }
    for name in names.prefix(2) { cluster.world.crash(name) }
    cluster.runUntilMap { $0.partitions.contains { $0.holders.count == 1 } }
    cluster.world.crash(names[2])
    cluster.world.wipe(names[2])
    cluster.world.run(for: .seconds(2))
    if returns { cluster.world.restart(names[2]) }
    cluster.world.run(for: .seconds(20))
    for name in names.prefix(2) { cluster.world.restart(name) }
    cluster.world.run(for: .seconds(20))
    #expect(cluster.missing() == 0)
  }

  @Test("a wiped member does not count towards a majority while the report on its disk is missing")
  func lostDiskReport() throws {
    var cluster = DurableCluster(4, quorum: .voters(["node-0"]))
    let world = cluster.world
    cluster.write(traits: .isAnsweredByMajority)
    world.run(for: .seconds(1))
    let names = cluster.holders { !$0.contains("node-0") }
    world.begin(.cut(.between(.named([names[0]]), and: .named([names[2]]))))
    cluster.write(cluster.keys(at: names), traits: .isAnsweredByMajority)
    for name in names.prefix(2) { world.crash(name, .power) }
    world.wipe(names[0])
    world.run(for: .seconds(10))
    world.heal()
    world.restart(names[0])
    let id = try #require(world.withComponent(PlacementComponent.self, at: names[0]) { $1.nodeID })
    let isKnown = { (world: World) in
      world.withComponent(PlacementComponent.self, at: "node-0") { $1.peers.contains(id) } == true
    }
    #expect(world.run(until: isKnown, limit: .seconds(5)) != nil)
    world.pause(names[0])
    // A member reports its disk, and then that it runs. Only the second message arrives.
    world.withComponent(PlacementComponent.self, at: "node-0") {
      $0.receive(StoreMessage.report(.zero, $0.map.version).bytes, from: id, in: &$1)
    }
    world.run(for: .seconds(1))
    world.resume(names[0])
    world.run(for: .seconds(20))
    world.restart(names[1])
    world.run(for: .seconds(20))
    #expect(cluster.missing() == 0)
  }

  @Test("a new member gets no partitions while the report on its disk is missing")
  func newcomerWithoutDiskReport() throws {
    let cluster = DurableCluster(3, quorum: .voters(["node-0"]))
    let world = cluster.world
    // Without stores, a member answers partition maps, but sends no reports.
    var configuration = PlacementConfiguration()
    (configuration.partitions, configuration.copies) = (32, 3)
    world.components = [PlacementComponent(configuration)]
    world.join("late", through: ["node-0"])
    world.run(for: .seconds(2))
    let id = try #require(world.withComponent(PlacementComponent.self, at: "late") { $1.nodeID })
    #expect(cluster.map(at: "late").version == cluster.map().version)
    // A member reports its disk, and then that it runs. Only the second message arrives.
    world.withComponent(PlacementComponent.self, at: "node-0") {
      $0.receive(StoreMessage.report(.zero, $0.map.version).bytes, from: id, in: &$1)
    }
    world.run(for: .seconds(1))
    #expect(cluster.map().names[id] == nil)
  }

  @Test("the disk of another member is not taken for the disk that a partition waits for")
  func replacedDisk() {
    var cluster = DurableCluster(4, quorum: .voters(["node-0"])) { $0.copies = 2 }
    cluster.write()
    let stale = cluster.world.entriesOnDisk(of: "node-3")
    cluster.world.drain("node-3")
    cluster.world.run(for: .seconds(5))
    cluster.write()
    for name in ["node-1", "node-2"] { cluster.world.crash(name, .power) }
    cluster.world.putBack(stale, of: "node-1")
    cluster.world.run(for: .seconds(5))
    cluster.world.restart("node-1")
    cluster.world.run(for: .seconds(20))
    cluster.world.restart("node-2")
    cluster.world.run(for: .seconds(20))
    #expect(cluster.missing() == 0)
  }

  @Test(
    "the coordinator loses two replicas while it lags behind them: by broken links, or in a network partition",
    .enabled(if: isOptimised),
    arguments: [false, true])
  func brokenLinks(isPartition: Bool) {
    var cluster = DurableCluster(5, quorum: .expectedSize(5))
    cluster.write(traits: .isAnsweredByMajority)
    cluster.world.run(for: .seconds(1))
    cluster.write(traits: .isAnsweredByMajority)
    let names = cluster.holders { $0.dropFirst().contains("node-0") }
    let others = names.filter { $0 != "node-0" }
    let cut = cluster.world.begin(
      isPartition ? .split([others]) : .cut(.between(.named(["node-0"]), and: .named(others))))
    cluster.write(cluster.keys(at: names), traits: .isAnsweredByMajority, at: others[0])
    cluster.world.run(for: .seconds(8))
    cut.map(cluster.world.end)
    cluster.world.run(for: .seconds(20))
    #expect(cluster.missing() == 0)
  }

  @Test("a write is not acknowledged when the only other replica dies before it has it")
  func secondCopy() {
    var cluster = DurableCluster(4, quorum: .voters(["node-0"])) { $0.copies = 2 }
    cluster.write()
    let names = cluster.holders { !$0.contains("node-0") }
    let keys = cluster.keys(at: names)
    cluster.world.pause(names[1])
    let call = cluster.begin(.set([9], life: nil, condition: .always), on: keys[0], at: names[0])
    let number = cluster.map().partition(of: keys[0])
    cluster.runUntilMap(at: names[0]) { $0.partitions[number].holders.count == 1 }
    #expect(cluster.outcomes[call] == nil)
    cluster.runUntilMap(at: names[0]) { $0.partitions[number].holders.count == 2 }
    cluster.world.run(for: .milliseconds(100))
    #expect(cluster.outcomes[call] != nil)
  }

  @Test("a voter that has lost its disk does not make an old map the latest", .enabled(if: isOptimised))
  func forgetfulVoter() {
    var cluster = DurableCluster(3, quorum: .expectedSize(3))
    cluster.write()
    cluster.world.split(["node-2"])
    cluster.world.run(for: .seconds(10))
    cluster.write()
    for name in ["node-0", "node-1"] { cluster.world.crash(name) }
    cluster.world.wipe("node-0")
    cluster.world.heal()
    cluster.world.restart("node-0", .fresh)
    cluster.world.run(for: .seconds(60))
    #expect(cluster.outcomes.failures.withLock { $0.contains(.awaitsVoters) })
    cluster.world.restart("node-1")
    cluster.world.run(for: .seconds(30))
    #expect(cluster.missing() == 0)
  }

  @Test(
    "voters without a map wait for the absent one, once they have heard that a map exists", .enabled(if: isOptimised))
  func votersWithoutMap() {
    var cluster = DurableCluster(3, quorum: .voters(["node-0", "node-1", "node-2"]))
    cluster.write()
    for name in ["node-1", "node-2"] {
      cluster.world.crash(name)
      cluster.world.wipe(name)
    }
    cluster.world.run(for: .seconds(10))
    cluster.world.restart("node-1", .fresh)
    cluster.world.run(for: .seconds(20))
    cluster.world.restart("node-2", .fresh)
    cluster.world.crash("node-0")
    cluster.world.run(for: .seconds(60))
    #expect(cluster.map(at: "node-1").version.epoch == 0)
    cluster.world.restart("node-0")
    cluster.world.run(for: .seconds(60))
    #expect(cluster.missing() == 0)
  }

  @Test(
    "members that are too slow to hand over in time keep their entries on disk, and nothing is lost",
    .enabled(if: isOptimised))
  func overloadedLeave() {
    var cluster = DurableCluster(6, quorum: .voters(["node-0"]))
    cluster.write()
    let leavers = cluster.holders { !$0.contains("node-0") }
    for name in leavers {
      cluster.world.limitBandwidth(of: name, toBytesPerSecond: 50)
      cluster.world.leave(name)
    }
    cluster.world.run(for: .seconds(60))
    #expect(cluster.world.admittedCount == 3 && cluster.missing() > 0)
    for name in leavers {
      cluster.world.limitBandwidth(of: name, toBytesPerSecond: nil)
      cluster.world.restart(name, .fresh)
    }
    cluster.world.run(for: .seconds(30))
    #expect(cluster.missing() == 0)
  }

  @Test(
    "disks that are copied one after the other, each during a restart, restore every entry", .enabled(if: isOptimised))
  func rollingBackup() {
    var cluster = DurableCluster(5, quorum: .expectedSize(5))
    cluster.write()
    let names = cluster.world.admitted
    let copies = names.map { name in
      cluster.world.leave(name)
      cluster.world.run(for: .seconds(5))
      let copy = cluster.world.entriesOnDisk(of: name)
      cluster.world.restart(name, .fresh)
      cluster.world.run(for: .seconds(10))
      return copy
    }
    for name in names { cluster.world.crash(name) }
    for (name, copy) in zip(names, copies) { cluster.world.putBack(copy, of: name) }
    for name in names { cluster.world.restart(name) }
    cluster.world.run(for: .seconds(30))
    #expect(cluster.missing() == 0 && cluster.setAside(at: names) == [])
  }

  @Test(
    "after the wait a partition restarts, which is reported until it is acknowledged, and late members set their entries aside",
    .enabled(if: isOptimised))
  func waitIsOver() {
    var cluster = DurableCluster(4, quorum: .voters(["node-0"])) {
      ($0.copies, $0.lostPartitionWait) = (2, .seconds(60))
    }
    cluster.write()
    let names = cluster.holders { !$0.contains("node-0") }
    let keys = cluster.keys(at: names, inAnyOrder: true)
    for name in names { cluster.world.crash(name, .power) }
    cluster.world.run(for: .seconds(55))
    #expect(cluster.map().unacknowledgedLosses == [])
    cluster.world.run(for: .seconds(20))
    #expect(Set(cluster.map().unacknowledgedLosses).isSuperset(of: keys.map(cluster.map().partition(of:))))
    for name in names { cluster.world.restart(name) }
    cluster.world.run(for: .seconds(20))
    #expect(cluster.missing() == keys.count && cluster.setAside(at: names) == Set(keys))
    #expect(cluster.map().unacknowledgedLosses != [])
    cluster.world.withComponent(PlacementComponent.self, at: names[0]) {
      $0.acknowledgeLosses(upTo: $0.map.version, in: &$1)
    }
    cluster.world.run(for: .seconds(1))
    #expect(cluster.map().unacknowledgedLosses == [])
  }

  @Test(
    "with a wait of never, only an operator restarts a partition, even when its disks are replaced",
    .enabled(if: isOptimised))
  func neverWithoutOperator() {
    var cluster = DurableCluster(4, quorum: .voters(["node-0"])) { ($0.copies, $0.lostPartitionWait) = (2, nil) }
    cluster.write()
    let names = cluster.holders { !$0.contains("node-0") }
    for name in names { cluster.world.crash(name, .power) }
    for name in names { cluster.world.wipe(name) }
    for name in names { cluster.world.restart(name) }
    cluster.world.run(for: .seconds(4_000))
    #expect(cluster.map().partitions.contains { $0.holders.isEmpty } && cluster.map().unacknowledgedLosses == [])
    cluster.world.withComponent(PlacementComponent.self, at: names[0]) { $0.giveUpAbsentMembers(in: &$1) }
    cluster.world.run(for: .seconds(10))
    #expect(cluster.map().partitions.allSatisfy { $0.holders.count == 2 } && cluster.map().unacknowledgedLosses != [])
  }

  @Test("with a wait of never, an operator can restart a partition whose member has returned with an older disk")
  func neverWithOlderDisk() {
    var cluster = DurableCluster(3, quorum: .voters(["node-0"])) { ($0.copies, $0.lostPartitionWait) = (1, nil) }
    let older = cluster.world.entriesOnDisk(of: "node-1")
    cluster.world.drain("node-2")
    cluster.world.run(for: .seconds(5))
    cluster.write()
    cluster.world.crash("node-1")
    cluster.world.putBack(older, of: "node-1")
    cluster.world.restart("node-1")
    cluster.world.run(for: .seconds(100))
    #expect(cluster.map().partitions.contains { $0.holders.isEmpty })
    cluster.world.withComponent(PlacementComponent.self, at: "node-0") { $0.giveUpAbsentMembers(in: &$1) }
    cluster.world.run(for: .seconds(70))
    #expect(cluster.map().partitions.allSatisfy { $0.holders.count == 1 } && cluster.map().unacknowledgedLosses != [])
  }

  @Test(
    "a member that starts after a restored backup has taken over sets even its last write aside", arguments: [3_000, 0])
  func lateAfterRestore(millisecondsToCrash: Int) {
    var cluster = DurableCluster(2, quorum: .voters(["node-0"])) { $0.copies = 2 }
    cluster.write()
    cluster.world.run(for: .seconds(3))
    let backup = cluster.world.entriesOnDisk(of: "node-0")
    let keys = Array(cluster.keys(at: ["node-0", "node-1"]).prefix(1))
    cluster.write(keys)
    cluster.world.run(for: .milliseconds(millisecondsToCrash))
    for name in ["node-0", "node-1"] { cluster.world.crash(name) }
    cluster.world.putBack(backup, of: "node-0")
    cluster.world.join("node-0", through: ["node-0"])
    cluster.world.run(for: .seconds(20))
    cluster.world.restart("node-1")
    cluster.world.run(for: .seconds(20))
    #expect(cluster.setAside(at: ["node-1"], asDoubtful: millisecondsToCrash == 0) == Set(keys))
  }

  @Test("two of three members leave at once without waiting, also after writes for a majority")
  func twoOfThreeLeave() {
    var cluster = DurableCluster(3, quorum: .voters(["node-0"]), isOnDisk: false)
    cluster.write(traits: .isAnsweredByMajority)
    cluster.world.run(for: .seconds(1))
    for name in ["node-1", "node-2"] { cluster.world.leave(name) }
    cluster.world.run(for: .seconds(3))
    #expect(cluster.world.admitted == ["node-0"] && cluster.missing() == 0)
  }

  @Test("a partition whose complete replicas are lost restarts from an older one")
  func olderReplica() {
    var cluster = DurableCluster(5, quorum: .voters(["node-0"])) { $0.lostPartitionWait = .seconds(60) }
    cluster.write()
    let names = cluster.holders { !$0.contains("node-0") }
    cluster.world.crash(names[0])
    cluster.world.run(for: .seconds(10))
    for name in names.dropFirst() { cluster.world.crash(name) }
    cluster.world.run(for: .seconds(10))
    cluster.world.restart(names[0])
    cluster.world.run(for: .seconds(70))
    #expect(cluster.missing() == 0 && cluster.map().unacknowledgedLosses != [])
  }
}
