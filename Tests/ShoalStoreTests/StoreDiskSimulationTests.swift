import ShoalCore
import ShoalSimulator
import ShoalStore
import Synchronization
import TestSupport
import Testing

/// Starts of members that have entries on their disks.
extension StoreSimulationTests {
  @Test("entries on disk are there again after all members have lost power", arguments: [false, true])
  func power(isOnDisk: Bool) {
    let world = cluster(4, copies: 2, isOnDisk: isOnDisk)
    for number in UInt64(0)..<20 {
      #expect(
        version(call(number, set("\(number)", life: .seconds(100)), on: "key:\(number)", at: "node-1", in: world))
          != nil)
    }
    #expect(version(call(30, .set(nil, life: nil, condition: .always), on: "key:0", at: "node-2", in: world)) != nil)
    let names = Nodes.named(world.admitted)
    world.schedule([
      .at(world.now + .milliseconds(1), .cutPower(names)), .at(world.now + .seconds(20), .restart(names)),
    ])
    world.run(for: .seconds(50))
    let found = (UInt64(1)..<20).count {
      text(call(100 + $0, .get, on: "key:\($0)", at: "node-3", in: world)) == "\($0)"
    }
    #expect(found == (isOnDisk ? 19 : 0))
    #expect(call(200, .get, on: "key:0", at: "node-3", in: world) == .found(nil))
    world.run(for: .seconds(60))
    #expect(call(201, .get, on: "key:1", at: "node-3", in: world) == .found(nil))
  }

  @Test("when no member has the map any more, keys are found by what is on the disks", arguments: [0, 20])
  func lostMaps(secondsLate: Int) {
    let world = cluster(5, copies: 2, quorum: .expectedSize(3), isOnDisk: true)
    let keys = (0..<60).map { "key:\($0)" }
    for (number, key) in keys.enumerated() {
      #expect(version(call(UInt64(number), set("value"), on: EntryKey(key), at: "node-1", in: world)) != nil)
    }
    world.run(for: .seconds(2))
    let names = world.admitted
    for name in names { world.crash(name, .power) }
    for name in names { world.loseMap(of: name) }
    world.run(for: .seconds(3))
    for name in names.dropLast(2) { world.restart(name) }
    world.run(for: .seconds(secondsLate))
    for name in names.suffix(2) { world.restart(name) }
    world.run(for: .seconds(30))
    let found = keys.enumerated().count { number, key in
      text(call(100 + UInt64(number), .get, on: EntryKey(key), at: "node-2", in: world)) == "value"
    }
    #expect(found == keys.count)
  }

  @Test(
    "when all members have stopped, one with an older disk takes over what the others have", .enabled(if: isOptimised),
    arguments: [false, true])
  func olderDisk(isOrderly: Bool) {
    let world = cluster(3, copies: 3, quorum: .expectedSize(3), isOnDisk: true)
    let keys = (0..<40).map { "key:\($0)" }
    for (number, key) in keys.enumerated() {
      #expect(version(call(UInt64(number), set("old"), on: EntryKey(key), at: "node-1", in: world)) != nil)
    }
    world.run(for: .seconds(2))
    let copy = world.entriesOnDisk(of: "node-0")
    for (number, key) in keys.enumerated() {
      let change = number % 2 == 0 ? set("new") : .set(nil, life: nil, condition: .always)
      #expect(version(call(100 + UInt64(number), change, on: EntryKey(key), at: "node-1", in: world)) != nil)
    }
    for name in ["node-1", "node-2", "node-0"] {
      if isOrderly {
        world.leave(name)
        world.run(for: .milliseconds(500))
      } else {
        world.crash(name, .power)
      }
    }
    world.putBack(copy, of: "node-0")
    world.run(for: .seconds(3))
    for name in ["node-0", "node-1", "node-2"] { world.restart(name) }
    world.run(for: .seconds(30))
    let right = keys.enumerated().count { number, key in
      let found = call(200 + UInt64(number), .get, on: EntryKey(key), at: "node-2", in: world)
      return number % 2 == 0 ? text(found) == "new" : found == .found(nil)
    }
    #expect(right == keys.count)
  }

  @Test(
    "a clock that is wrong when its machine starts neither ends lives nor prolongs them", arguments: [-3_600, 3_600])
  func wrongClock(seconds: Int) {
    let world = cluster(3, copies: 3, quorum: .expectedSize(3), isOnDisk: true)
    let keys = (0..<30).map { "key:\($0)" }
    for (number, key) in keys.enumerated() {
      let life = Duration.seconds(number % 2 == 0 ? 600 : 30)
      #expect(
        version(call(UInt64(number), set("value", life: life), on: EntryKey(key), at: "node-1", in: world)) != nil)
    }
    for name in world.admitted { world.crash(name, .power) }
    world.setClock(of: "node-0", wrongBy: .seconds(seconds))
    world.run(for: .seconds(3))
    for name in ["node-0", "node-1", "node-2"] { world.restart(name) }
    func count(_ first: UInt64) -> Int {
      keys.enumerated().count { number, key in
        text(call(first + UInt64(number), .get, on: EntryKey(key), at: "node-2", in: world)) == "value"
      }
    }
    world.run(for: .seconds(12))
    #expect(count(100) == 30)
    world.run(for: .seconds(45))
    #expect(count(200) == 15)
  }

  @Test("after all members have lost power, entries live as long as before, whatever else has ended meanwhile")
  func endsWithoutPower() {
    let world = cluster(3, copies: 3, quorum: .expectedSize(3), isOnDisk: true)
    let keys = (0..<30).map { EntryKey("key:\($0)") }
    let begun = world.now
    for (number, key) in keys.enumerated() {
      let life = Duration.seconds(number % 2 == 0 ? 40 : 4)
      #expect(version(call(UInt64(number), set("value", life: life), on: key, at: "node-1", in: world)) != nil)
    }
    for name in world.admitted { world.crash(name, .power) }
    world.run(for: .seconds(10))
    for name in ["node-0", "node-1", "node-2"] { world.restart(name) }
    func count(_ first: UInt64) -> Int {
      keys.enumerated().count { number, key in
        text(call(first + UInt64(number), .get, on: key, at: "node-2", in: world)) == "value"
      }
    }
    world.run(for: begun + .seconds(36) - world.now)
    #expect(count(100) == 15)
    world.run(for: begun + .seconds(43) - world.now)
    #expect(count(200) == 0)
    #expect(outcomes.failures.withLock { $0 } == [])
  }

  @Test("members that come after a restart of all get every entry, and give it on when the others have gone")
  func newcomers() {
    let world = cluster(3, isOnDisk: true)
    let keys = (0..<200).map { "key:\($0)" }
    for (number, key) in keys.enumerated() {
      #expect(version(call(UInt64(number), set("value"), on: EntryKey(key), at: "node-1", in: world)) != nil)
    }
    let names = Nodes.named(world.admitted)
    world.schedule([
      .at(world.now + .milliseconds(1), .cutPower(names)), .at(world.now + .seconds(20), .restart(names)),
    ])
    world.run(for: .seconds(50))
    #expect(listed(1_000, at: "node-0", in: world).sorted() == keys.sorted())
    world.schedule([
      .at(world.now + .milliseconds(1), .join(.named(["node-3", "node-4"]), through: ["node-0"])),
      .at(world.now + .seconds(40), .leave(.named(["node-1"]))),
      .at(world.now + .seconds(80), .leave(.named(["node-2"]))),
    ])
    world.run(for: .seconds(120))
    #expect(listed(2_000, at: "node-3", in: world).sorted() == keys.sorted())
  }

  @Test("a member that has missed changes, and begins the cluster anew, takes nothing from the disks of the others")
  func staleFounder() {
    let world = cluster(3, copies: 3, isOnDisk: true)
    #expect(version(call(1, set("old"), on: "both", at: "node-1", in: world)) != nil)
    world.schedule([.at(world.now + .milliseconds(1), .cutPower(.named(["node-0"])))])
    world.run(for: .seconds(20))
    for number in UInt64(0)..<50 {
      #expect(version(call(10 + number, set("\(number)"), on: "key:\(number)", at: "node-1", in: world)) != nil)
    }
    #expect(version(call(70, set("new"), on: "both", at: "node-2", in: world)) != nil)
    world.schedule([
      .at(world.now + .milliseconds(1), .cutPower(.named(["node-1", "node-2"]))),
      .at(world.now + .seconds(20), .restart(.named(["node-0", "node-1", "node-2"]))),
    ])
    world.run(for: .seconds(90))
    let found = (UInt64(0)..<50).count {
      text(call(100 + $0, .get, on: "key:\($0)", at: "node-0", in: world)) == "\($0)"
    }
    #expect(found == 50)
    #expect(text(call(200, .get, on: "both", at: "node-0", in: world)) == "new")
  }

  @Test("entries on a member's disk come to the cluster that it joins, also with another number of partitions")
  func otherPartitions() {
    let world = cluster(1, copies: 1, isOnDisk: true)
    for number in UInt64(0)..<50 {
      #expect(version(call(number, set("\(number)"), on: "old:\(number)", at: "node-0", in: world)) != nil)
    }
    var configuration = PlacementConfiguration()
    configuration.partitions = 7
    configuration.storeMemoryLimit = 1 << 20
    configuration.isOnDisk = true
    world.components = [PlacementComponent(configuration, observer: outcomes)]
    world.schedule([
      .at(world.now + .milliseconds(1), .cutPower(.named(["node-0"]))),
      .at(world.now + .seconds(10), .join(.named(["node-1"]), through: [])),
      .at(world.now + .seconds(20), .join(.named(["node-2"]), through: ["node-1"])),
    ])
    world.run(for: .seconds(30))
    #expect(version(call(100, set("new"), on: "new", at: "node-2", in: world)) != nil)
    world.schedule([.at(world.now + .milliseconds(1), .restart(.named(["node-0"])))])
    world.run(for: .seconds(60))
    #expect(world.members(at: "node-1").count == 3)
    for name in ["node-0", "node-1", "node-2"] {
      let first = 1_000 * (1 + (UInt64(name.suffix(1)) ?? 0))
      let found = (UInt64(0)..<50).count {
        text(call(first + $0, .get, on: "old:\($0)", at: name, in: world)) == "\($0)"
      }
      #expect(found == 50)
      #expect(text(call(first + 99, .get, on: "new", at: name, in: world)) == "new")
    }
  }
}
