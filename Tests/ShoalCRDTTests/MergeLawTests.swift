import ShoalCRDT
import ShoalCore
import TestSupport
import Testing

/// The laws of CRDTs, on the states and deltas of random histories with restarts, wrong clocks and compactions.
@Suite struct MergeLawTests {
  private func merged<Value: CRDT>(_ values: Value...) -> Value {
    values.dropFirst().reduce(into: values[0]) { $0.merge($1) }
  }

  /// - Parameter read: what the application sees, which `==` of the states does not compare.
  private func check<Value: CRDT & ByteCodable>(
    seed: UInt64, read: (Value) -> some Equatable, change: (inout Value, inout PRNG) -> Void
  ) throws {
    func same(_ one: Value, _ other: Value, _ law: String) throws {
      try #require(
        one == other && read(one) == read(other) && Set(one.digests) == Set(other.digests),
        "\(law): \(command(Self.self, seed: seed))")
    }
    var random = PRNG(seed: seed)
    var writers = (0..<3).map { CRDTWriter("\($0)", seed: random.next()) }
    var (replicas, states, deltas) = ([Value(), Value(), Value()], [Value](), [Value]())
    for step in 0..<240 {
      let place = random.below(3)
      // With even seeds, members get a new name at each restart.
      if random.below(2) == 0 { writers[place] = CRDTWriter("\(seed % 2 == 0 ? step : place)", seed: random.next()) }
      if random.below(3) == 0 { replicas[place].merge(replicas[random.below(3)]) }
      if step > 0 { replicas[place].merge(deltas[random.below(step)]) }
      let earlier = replicas[place]
      let hours = 500_000 + 4 * step - (random.below(20) == 0 ? random.below(900) : 0)
      writers[place].write(at: .seconds(3_600 * hours)) { change(&replicas[place], &random) }
      deltas.append(try Value(encodedBytes: replicas[place].delta(since: earlier).encodedBytes()))
      states += [replicas[place], deltas[step]]
      try same(merged(earlier, deltas[step]), replicas[place], "a delta has the effect of its update")
    }
    for _ in 0..<30 {
      random.shuffle(&states)
      let (a, b, c) = (states[0], states[1], states[2])
      try same(merged(a, b), merged(b, a), "commutative")
      try same(merged(a, b, c), merged(a, merged(b, c)), "associative")
      try same(merged(a, a, Value()), a, "idempotent")
      try same(
        merged(a, b.parts(with: Set(b.digests).subtracting(a.digests))), merged(a, b), "missing parts are enough")
      var bytes = try a.encodedBytes()
      try same(try Value(encodedBytes: bytes), a, "encoding")
      #expect(
        (try? Value(encodedBytes: bytes.dropLast(1 + random.below(bytes.count)))) == nil, command(Self.self, seed: seed)
      )
      // Damaged bytes may be accepted, but must not trap.
      bytes[random.below(bytes.count)] = UInt8(random.below(256))
      if var damaged = try? merged(b, Value(encodedBytes: bytes)) {
        writers[0].write(at: .zero) { change(&damaged, &random) }
      }
    }
    random.shuffle(&deltas)
    try same(
      deltas.reduce(Value()) { merged($0, $1) }, merged(replicas[0], replicas[1], replicas[2]), "deltas in any order")
  }

  @Test("counters obey the laws", arguments: crdtSeeds)
  func counter(seed: UInt64) throws {
    try check(seed: seed, read: \PNCounter.value) { $0.increment(by: $1.below(100) - 30) }
  }

  @Test("maps of counters obey the laws", .enabled(if: isOptimised), arguments: crdtSeeds)
  func counterMap(seed: UInt64) throws {
    try check(seed: seed, read: \CounterMap.entries) {
      $1.below(8) == 0 ? $0.remove("\($1.below(5))") : $0.increment("\($1.below(5))", by: $1.below(100) - 30)
    }
  }

  @Test("sets obey the laws", arguments: crdtSeeds)
  func set(seed: UInt64) throws {
    try check(seed: seed, read: \ORSet<Int>.elements) {
      $1.below(3) == 0 ? $0.remove($1.below(40)) : $0.insert($1.below(40))
    }
  }

  @Test("registers obey the laws", arguments: crdtSeeds)
  func register(seed: UInt64) throws {
    try check(seed: seed, read: \LWWRegister<Int>.value) { $0.value = $1.below(5) == 0 ? nil : $1.below(1_000) }
  }

  @Test("maps of plain values and of CRDTs obey the laws", .enabled(if: isOptimised), arguments: crdtSeeds)
  func map(seed: UInt64) throws {
    try check(seed: seed, read: \ORMap<Int, Int>.entries) {
      $0[$1.below(20)] = $1.below(4) == 0 ? nil : $1.below(1_000)
    }
    try check(seed: seed, read: \ORMap<Int, PNCounter>.entries) { map, random in
      if random.below(20) == 0 {
        map[random.below(3)] = nil
      } else {
        map[random.below(3), default: PNCounter()].increment()
      }
    }
  }
}
