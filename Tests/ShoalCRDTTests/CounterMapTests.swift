import ShoalCRDT
import TestSupport
import Testing

@Suite struct CounterMapTests {
  private let a = CRDTWriter("a", seed: 1)
  private let b = CRDTWriter("b", seed: 2)

  private func hour(_ number: Int) -> Duration { .seconds(3_600 * (500_000 + number)) }

  @Test(
    "with 20 new pods a day that all change 1,000 counters, the map fits 1 MiB, and an increment has under 100 bytes",
    .enabled(if: isOptimised))
  func deployment() throws {
    let keys = (0..<1_000).map { "page/\($0)" }
    var (map, largest, longestIncrement) = (CounterMap(), 0, 0)
    for pod in 0..<20 * 22 {
      let (writer, time) = (CRDTWriter("pod-\(pod)", seed: UInt64(pod)), hour(pod / 20 * 24) + .seconds(pod % 20))
      writer.write(at: time) { for key in keys { map.increment(key, by: 10_000) } }
      let earlier = map
      writer.write(at: time) { map.increment(keys[0]) }
      longestIncrement = max(longestIncrement, try map.delta(since: earlier).encodedBytes().count)
      if pod % 20 == 19 { largest = max(largest, try map.encodedBytes().count) }
    }
    #expect(largest < 850_000 && longestIncrement < 100, "\(largest), \(longestIncrement)")
    #expect(map[keys[0]] == 440 * 10_001 && keys.dropFirst().allSatisfy { map[$0] == 440 * 10_000 })
  }

  @Test("months of restarts on two sides keep the counters exact and small", arguments: [false, true])
  func restarts(newNames: Bool) throws {
    var (sides, old, sizes) = ([CounterMap(), CounterMap()], [CounterMap](), [Int]())
    for count in 1...1_000 {
      CRDTWriter("\(newNames ? count : count % 4)", seed: UInt64(count)).write(at: hour(4 * count)) {
        sides[count % 2].increment("up")
        sides[count % 2].decrement("down", by: 2)
        sides[count % 2].increment("day \(count)")
        sides[count % 2].remove("day \(newNames ? count - 20 : 0)")
      }
      guard count.isMultiple(of: 10) else { continue }
      sides[0].merge(sides[1])
      sides[1] = sides[0]
      try #require(sides[0]["up"] == count && sides[0]["down"] == -2 * count)
      old.append(sides[0])
      sizes.append(try sides[0].encodedBytes().count - (newNames ? 0 : 26 * count))
    }
    #expect(sizes.allSatisfy { $0 <= 2 * sizes[9] }, "\(sizes)")
    for state in old { sides[0].merge(state) }
    #expect(sides[0]["up"] == 1_000 && sides[0].entries.count == (newNames ? 22 : 1_002))
  }

  @Test("a removal wins over a concurrent increment, but not over a later one or that of a process that starts later")
  func removal() {
    var here = CounterMap()
    a.write(at: hour(0)) { here.increment("k", by: 5) }
    var (there, fresh) = (here, CounterMap())
    a.write(at: hour(1)) { here.increment("k") }
    b.write(at: hour(-5)) { there.remove("k") }
    here.merge(there)
    #expect(here.entries == [:])
    a.write(at: hour(2)) { here.increment("k", by: 2) }
    CRDTWriter("c", seed: 3).write(at: hour(3), isLoaded: false) { fresh.increment("k", by: 10) }
    for other in [here, fresh] { there.merge(other) }
    #expect(there.entries == ["k": 12])
  }

  @Test("totals that overflow stay exact")
  func overflow() {
    var (map, copy) = (CounterMap(), CounterMap())
    for amount in [Int.max, .max, .max, .min, .min, .min, 4] {
      let earlier = map
      a.write(at: hour(0)) { map.increment("k", by: amount) }
      copy.merge(map.delta(since: earlier))
    }
    #expect(map["k"] == 1 && copy == map)
  }

  @Test("a removed counter does not come back from a member that was cut off and has compacted its runs meanwhile")
  func removalOfCompacted() {
    var absent = CounterMap()
    a.write(at: hour(0)) { absent.increment("k", by: 100) }
    var cluster = absent
    b.write(at: hour(1)) { cluster.remove("k") }
    for run in 2..<30 { CRDTWriter("a", seed: UInt64(run)).write(at: hour(run)) { absent.increment("other") } }
    cluster.merge(absent)
    #expect(cluster.entries == ["other": 28])
  }

  @Test("a replica that has missed the delta of a compaction counts nothing twice")
  func missedDelta() {
    var (map, replica) = (CounterMap(), CounterMap())
    for run in 0..<20 {
      let earlier = map
      CRDTWriter("a", seed: UInt64(run)).write(at: hour(run)) { map.increment("k") }
      if run != 12 { replica.merge(map.delta(since: earlier)) }
      #expect(replica["k"] <= map["k"])
    }
  }
}
