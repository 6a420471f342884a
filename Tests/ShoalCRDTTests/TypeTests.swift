import Foundation
import ShoalCRDT
import Testing

/// What the types mean under concurrent writes, and what compaction keeps.
@Suite struct TypeTests {
  private let a = CRDTWriter("a", seed: 1)
  private let b = CRDTWriter("b", seed: 2)

  private func hour(_ number: Int) -> Duration { .seconds(3_600 * (500_000 + number)) }

  @Test("an insertion wins over a concurrent removal, and over no other")
  func addWins() {
    var here = ORSet<String>()
    a.write(at: hour(0)) { for drink in ["tea", "milk"] { here.insert(drink) } }
    var there = here
    b.write(at: hour(1)) { there.insert("tea") }
    here.removeAll()
    here.merge(there)
    #expect(here.elements == ["tea"])
  }

  @Test("the later of two concurrent writes wins, and a slow clock still replaces what it has seen")
  func lastWriter() {
    var (here, there) = (LWWRegister<String>(), LWWRegister<String>())
    a.write(at: hour(2)) { here.value = "later" }
    b.write(at: hour(1)) { there.value = "earlier" }
    there.merge(here)
    #expect(there.value == "later")
    b.write(at: hour(1)) { there.value = nil }
    here.merge(there)
    #expect(here.value == nil)
  }

  @Test("a map merges CRDTs under one key, and keeps a key that is written while it is removed")
  func nested() {
    var here = ORMap<String, PNCounter>()
    for key in ["red", "blue", "green"] { here[key, default: PNCounter()].increment() }
    var there = here
    for key in ["red", "blue"] { there[key]?.increment(by: 10) }
    here["red"]?.decrement(by: 3)
    (here["blue"], here["green"]) = (nil, nil)
    here.merge(there)
    #expect(here.entries.mapValues(\.value) == ["red": 8, "blue": 11])
  }

  @Test("a counter that has missed a delta counts nothing twice")
  func missedDelta() {
    var (here, there) = (PNCounter(), PNCounter())
    for count in 1...3 {
      let earlier = here
      a.write(at: hour(0)) { here.increment() }
      if count != 2 { there.merge(here.delta(since: earlier)) }
    }
    #expect(there.value == 3)
  }

  @Test("months of restarts on two sides keep a counter exact and small", arguments: [false, true])
  func restarts(newNames: Bool) throws {
    var (sides, old, sizes) = ([PNCounter(), PNCounter()], [PNCounter](), [Int]())
    for count in 1...1_000 {
      CRDTWriter("\(newNames ? count : count % 4)", seed: UInt64(count)).write(at: hour(4 * count)) {
        sides[count % 2].increment()
      }
      guard count.isMultiple(of: 10) else { continue }
      sides[0].merge(sides[1])
      sides[1] = sides[0]
      try #require(sides[0].value == count)
      old.append(sides[0])
      sizes.append(try sides[0].encodedBytes().count)
    }
    #expect(sizes.allSatisfy { $0 <= 2 * sizes[9] }, "\(sizes)")
    for state in old { sides[0].merge(state) }
    #expect(sides[0].value == 1_000)
  }

  @Test("a member that was cut off for months neither brings elements back nor removes any", arguments: [false, true])
  func longAbsence(newNames: Bool) {
    var cluster = ORSet<Int>()
    a.write(at: hour(0)) { cluster.insert(0) }
    var absent = cluster
    cluster.remove(0)
    for count in 1...400 {
      CRDTWriter("\(newNames ? count : count % 40)", seed: UInt64(count)).write(at: hour(8 * count)) {
        cluster.insert(count)
      }
      a.write(at: hour(8 * count)) { absent.insert(-count) }
    }
    cluster.merge(absent)
    #expect(cluster.elements.filter { $0 >= 0 } == Set(1...400))
    // With new names, only the absent member's last week is promised.
    #expect((newNames ? -400 ... -379 : -400 ... -1).allSatisfy(cluster.contains))
  }

  @Test("counters in a map stay small when each process writes only before it has loaded the map")
  func nestedRestarts() throws {
    var map = ORMap<String, PNCounter>()
    for count in 1...200 {
      let writer = CRDTWriter("a", seed: UInt64(count))
      var fresh = ORMap<String, PNCounter>()
      writer.write(at: hour(count), isLoaded: false) { fresh["starts", default: PNCounter()].increment() }
      map.merge(fresh)
      writer.write(at: hour(count)) { map.compact() }
    }
    #expect(try map["starts"]?.value == 200 && map.encodedBytes().count < 600)
  }

  @Test("fields that only a newer release knows pass through an older one")
  func unknownFields() throws {
    struct Old: Codable { var x: Int }
    var new = ORMap<String, [String: Int]>()
    new["point"] = ["x": 1, "y": 2]
    let passed = try ORMap<String, Old>(encodedBytes: new.encodedBytes()).encodedBytes()
    #expect(try ORMap<String, [String: Int]>(encodedBytes: passed)["point"] == ["x": 1, "y": 2])
  }

  @Test("the encoding and the digests stay as they are")
  func golden() throws {
    var map = ORMap<String, Bool>()
    a.write(at: hour(0)) { for value in [false, true] { map["k"] = value } }
    let text = "\(Data(try map.encodedBytes()).base64EncodedString()) \(map.digests.sorted())"
    #expect(
      text == "BAAAAAECsZ1qd3ipXU+jEAkAxYUxGgAAAgABgaDxwrE0AyJrIgR0cnVl/w== [3659472581400626094, 7675509155500399516]")
  }
}
