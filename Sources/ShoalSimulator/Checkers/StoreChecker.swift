import ShoalCore
import ShoalStore
import Synchronization

/// Records every call to a store, and reports answers that contradict each other.
///
/// With a quorum, each key is one linearizable register: a call finds at least the latest version that any call had
/// shown before it began. Changes that were reported as not applied are never seen. When the partition map reports
/// that a partition has lost entries, its checks begin anew; `DataLossChecker` checks that report.
final class StoreChecker: Sendable {
  /// What a call to a store does.
  enum Intent: Hashable {
    case read
    case write(life: Duration?, KeyLinearizabilityChecker.Condition)
    case remove(KeyLinearizabilityChecker.Condition)
    /// The call adds one to a counter.
    case raise
    /// The call takes one from a stock, if any is left.
    case take
  }

  private struct Call {
    let key: String
    let intent: Intent
    let begun: Duration
    /// The newest version of the entry that any call had shown when this call began. This call must not return an older
    /// one.
    let floor: KeyLinearizabilityChecker.Place
    /// How often the partition had lost all its entries when the call began. After another loss, the call is not
    /// checked.
    let losses: Int
  }

  /// Number of calls that add to a counter, or that take from it, by their outcome.
  private struct Tally {
    var begun = 0
    var done = 0
    var refused = 0
    /// Maximum number of changes that the counted calls can have made.
    var most: Int { begun - refused }
  }

  private struct State {
    var now = Duration.zero
    var calls: [UInt64: Call] = [:]
    var registers: [String: KeyLinearizabilityChecker] = [:]
    var refused: Set<UInt64> = []
    var seen: Set<UInt64> = []
    var losses: [Int: Int] = [:]
    /// Partitions that have a single holder, or had one last.
    var single: Set<Int> = []
    var partitionCount = 1
    var done = 0
    /// Number of calls that add to a counter (`raises`) or take from it (`takes`), by the counter's key.
    var raises: [String: Tally] = [:]
    var takes: [String: Tally] = [:]
    /// Counters that are no longer checked, since their partition lost its entries, and calls from before may still
    /// change them.
    var uncounted: Set<String> = []
    /// Updates of entries that the application still has to carry out for the owners.
    var work: [EntryUpdateBatch] = []
    var findings: [String] = []

    func partition(of key: String) -> Int { KeyHash.partition(of: key, count: partitionCount) }

    mutating func report(_ finding: String?, _ key: String) {
      if let finding { findings.append("\(key) \(finding), at \(SimulationClock.text(now))") }
    }

    /// Records that a partition has lost all its entries and begins anew.
    mutating func lose(_ number: Int) {
      losses[number, default: 0] += 1
      for key in registers.keys where partition(of: key) == number { registers[key]?.lose() }
      uncounted.formUnion((Array(raises.keys) + takes.keys).filter { partition(of: $0) == number })
    }

    mutating func note(_ value: UInt64, of key: String) {
      seen.insert(value)
      if refused.contains(value) { report("had a value that was not applied", key) }
    }

    /// Checks the answer to a store call that was carried out: it must not contradict earlier answers.
    mutating func ended(_ token: UInt64, _ call: Call, _ outcome: StoreOutcome) {
      let key = call.key
      switch (call.intent, outcome) {
      case (.read, .found(nil)): report(registers[key]?.foundNothing(after: call.floor, at: now), key)
      case (.read, .found(let entry?)):
        let value = StoreChecker.number(entry.value)
        report(registers[key]?.found(value, at: entry.version, after: call.floor, readSince: call.begun), key)
        note(value, of: key)
      case (.write(_, let condition), .done(let version)):
        done += 1
        report(registers[key]?.wrote(token, at: version, condition, after: call.floor, at: now), key)
        note(token, of: key)
      case (.remove(let condition), .done(let version)):
        done += 1
        report(registers[key]?.removed(by: token, at: version, condition, after: call.floor), key)
      case (.raise, .replied(let reply)):
        done += 1
        raises[key, default: Tally()].done += 1
        // A counter that no call lowers only rises, so its value can serve as the version.
        guard takes[key] == nil else { return }
        report(registers[key]?.wrote(token, at: StoreChecker.number(reply), .always, after: call.floor, at: now), key)
      case (.take, .replied(let reply)):
        done += 1
        if StoreChecker.number(reply) == 0 {
          takes[key, default: Tally()].refused += 1
        } else {
          takes[key, default: Tally()].done += 1
        }
      default: break
      }
    }

    /// Records that a store call was refused: it has changed nothing, and never will.
    mutating func refuse(_ token: UInt64, _ call: Call) {
      switch call.intent {
      case .read: return
      case .write:
        registers[call.key]?.refuse(token)
        if seen.contains(token) { report("had a value that was not applied", call.key) }
      case .remove: registers[call.key]?.refuse(token)
      case .raise: raises[call.key, default: Tally()].refused += 1
      case .take: takes[call.key, default: Tally()].refused += 1
      }
      refused.insert(token)
    }
  }

  private let state = Mutex(State())
  private let haveClocksJumped: Bool

  init(haveClocksJumped: Bool) { self.haveClocksJumped = haveClocksJumped }

  /// Returns the contradictions between answers of stores that were found since the last call of this method.
  func takeFindings() -> [String] {
    state.withLock { state in
      defer { state.findings = [] }
      return state.findings
    }
  }

  /// Reads a value of 8 bytes as a number; 0 for no value.
  static func number(_ value: [UInt8]?) -> UInt64 { value?.reduce(0) { $0 << 8 | UInt64($1) } ?? 0 }

  /// How many changes stores have acknowledged.
  var changeCount: Int { state.withLock { $0.done } }

  /// Records a new map of partitions.
  ///
  /// - Parameter lost: the partitions for which the map reports a new loss of entries.
  func follow(_ map: PlacementMap, lost: [Int]) {
    state.withLock { state in
      state.partitionCount = map.partitions.count
      for (number, partition) in map.partitions.enumerated() where !partition.holders.isEmpty {
        if partition.holders.count == 1 { state.single.insert(number) } else { state.single.remove(number) }
      }
      for number in lost { state.lose(number) }
    }
  }

  /// Whether any call has shown a write to a partition.
  func hasWrites(in partition: Int) -> Bool {
    state.withLock { state in state.registers.contains { $1.floor.version > 0 && state.partition(of: $0) == partition }
    }
  }

  /// The time of the latest call of `advance` or `begin`.
  var now: Duration { state.withLock { $0.now } }

  /// Sets the current time, because the answers to calls carry none.
  func advance(to now: Duration) { state.withLock { $0.now = now } }

  func begin(_ token: UInt64, key: String, _ intent: Intent, at now: Duration) {
    state.withLock { state in
      state.now = now
      var register = state.registers[key] ?? KeyLinearizabilityChecker(haveClocksJumped: haveClocksJumped)
      switch intent {
      case .read: break
      case .write(let life, _): register.beginWrite(token, life: life, at: now)
      case .remove: register.beginRemoval(token)
      case .raise: state.raises[key, default: Tally()].begun += 1
      case .take: state.takes[key, default: Tally()].begun += 1
      }
      state.registers[key] = register
      state.calls[token] = Call(
        key: key, intent: intent, begun: now, floor: register.floor, losses: state.losses[state.partition(of: key)] ?? 0
      )
    }
  }

  func update(_ work: EntryUpdateBatch) { state.withLock { $0.work.append(work) } }

  /// Returns the updates of entries that were not carried out yet, and forgets them.
  func takeWork() -> [EntryUpdateBatch] {
    state.withLock { state in
      defer { state.work = [] }
      return state.work
    }
  }

  /// Checks a value that has arrived as a change of an entry: it must not come from a refused call.
  func saw(_ value: UInt64, of key: String) {
    state.withLock { state in
      if state.refused.contains(value) { state.report("had a value that was not applied", key) }
    }
  }

  func start(withClockWrongBy error: Duration) {
    state.withLock { state in
      for key in state.registers.keys {
        let isAlone = state.single.contains(state.partition(of: key))
        state.registers[key]?.start(withClockWrongBy: error, isAlone: isAlone)
      }
    }
  }

  func finished(_ token: UInt64, _ outcome: StoreOutcome) {
    state.withLock { state in
      guard let call = state.calls.removeValue(forKey: token) else { return }
      guard call.losses == state.losses[state.partition(of: call.key)] ?? 0 else {
        if case .remove = call.intent, case .done(let version) = outcome {
          state.registers[call.key]?.removed(by: token, at: version)
        }
        return
      }
      if case .notApplied = outcome { state.refuse(token, call) } else { state.ended(token, call, outcome) }
    }
  }

  /// Returns errors that only show at the end of a run: conditional replacements that overlooked a change, and counters
  /// whose values do not follow from the calls.
  ///
  /// - Parameter latest: the value of an entry, as a follower of all changes knows it; nil when the follower does not
  ///   know it.
  func close(latest: (String) -> UInt64?) -> [String] {
    state.withLock { state in
      let counts = state.raises.keys.sorted().filter { !state.uncounted.contains($0) }.compactMap { key -> String? in
        let (raises, takes) = (state.raises[key] ?? Tally(), state.takes[key] ?? Tally())
        guard let count = latest(key).map({ Int(clamping: $0) }) else { return nil }
        let possible = (raises.done - takes.most)...(raises.most - takes.done)
        return possible.contains(count)
          ? nil : "\(key) is \(count), but must be \(possible.lowerBound) to \(possible.upperBound)"
      }
      return counts
        + state.registers.sorted { $0.key < $1.key }.flatMap { key, register in
          register.overlooked.map { "\(key) \($0)" }
        }
    }
  }

  /// The latest version of an entry that any call has shown; 0 when the entry does not exist.
  func latest(of key: String) -> UInt64 {
    state.withLock { state in state.registers[key].map { $0.floor.isGone ? 0 : $0.floor.version } ?? 0 }
  }

  /// The entries that must exist, each with its latest version, sorted by key.
  fileprivate var present: [(key: String, version: UInt64)] {
    state.withLock { state in
      state.registers.filter { $0.key.hasPrefix("key") && $0.value.isSurelyThere(at: state.now) }
        .map { ($0.key, $0.value.floor.version) }.sorted { $0.0 < $1.0 }
    }
  }
}

extension World {
  /// Reports answers of stores that contradict each other.
  ///
  /// - Parameter isAtEnd: whether there was time for all changes to arrive.
  func checkStores(_ placements: PlacementChecker, _ configuration: PlacementConfiguration, isAtEnd: Bool)
    -> [Violation]
  {
    let ledger = placements.stores
    ledger.advance(to: now)
    let missed = isAtEnd ? ledger.present.filter { placements.follower.hasMissed($0.version, of: $0.key) } : []
    let counts = ledger.close { isAtEnd ? placements.follower.latest(of: $0) : nil }
    let losses = placements.losses.filter { !isExplained($0, configuration) }.map { loss in
      "partition \(loss.partition) restarted at \(SimulationClock.text(loss.time)), although \(loss.replicas.map(\.name)) had it"
    }
    let setAside = placements.needlesslySetAside.map { "entries of partition \($0) were set aside without a loss" }
    let findings = losses + setAside + ledger.takeFindings() + placements.majority.takeFindings() + counts
    return (findings + missed.map { "nobody was told of version \($1) of \($0)" }).map {
      Violation(invariant: .storesAgree, time: now, observer: "store", subject: nil, finding: $0)
    }
  }

  /// Has members read and write a few keys of a store from now on until `end`.
  func callStores(_ ledger: StoreChecker, until end: Duration, random: PRNG) {
    var random = random
    let names = admitted
    if !names.isEmpty {
      for _ in 0..<1 + random.below(4) { callStore(ledger, at: names[random.below(names.count)], &random) }
    }
    let wait = Duration.milliseconds(Int64(20 + random.below(400)))
    guard now + wait < end else { return }
    after(wait) { [random] world in world.callStores(ledger, until: end, random: random) }
  }

  /// Has a member read every key that `callStores` and `callByMajority` write.
  func readStores(_ placements: PlacementChecker, random: PRNG) {
    guard let name = admitted.first else { return }
    var random = random
    for key in (0..<6).map({ "key-\($0)" }) + MajorityWriteChecker.keys {
      let token = random.next() >> 1
      if MajorityWriteChecker.keys.contains(key) {
        _ = placements.majority.begin(token, key: key, writing: nil, at: now)
      } else {
        placements.stores.begin(token, key: key, .read, at: now)
      }
      withComponent(PlacementComponent.self, at: name) { component, context in
        component.begin(.get, on: EntryKey(key), timeout: .seconds(5), token: token, in: &context)
      }
    }
  }

  private func callStore(_ ledger: StoreChecker, at name: String, _ random: inout PRNG) {
    let token = random.next() >> 1
    let (key, intent): (String, StoreChecker.Intent) =
      switch random.below(8) {
      case 0: ("count-\(random.below(2))", .raise)
      case 1: ("stock-\(random.below(2))", random.below(2) == 0 ? .raise : .take)
      default: drawCall(ledger, &random)
      }
    ledger.begin(token, key: key, intent, at: now)
    withComponent(PlacementComponent.self, at: name) { component, context in
      component.begin(
        Self.operation(intent, writing: token), on: EntryKey(key), timeout: .seconds(5), token: token, in: &context)
    }
  }

  private func drawCall(_ ledger: StoreChecker, _ random: inout PRNG) -> (String, StoreChecker.Intent) {
    let key = "key-\(random.below(6))"
    let version = ledger.latest(of: key)
    let life: Duration? = random.below(4) == 0 ? .seconds(1 << random.below(6)) : nil
    let condition = version == 0 ? KeyLinearizabilityChecker.Condition.isAbsent : .hasVersion(version)
    let intent: StoreChecker.Intent =
      switch random.below(10) {
      case 0...4: .read
      case 5...6: .write(life: life, .always)
      case 7: .write(life: life, condition)
      // Succeeds only if the entry does not exist, for instance since another call has just removed it.
      case 8: .write(life: life, .isAbsent)
      default: .remove(random.below(2) == 0 || version == 0 ? .always : condition)
      }
    return (key, intent)
  }

  private static func operation(_ intent: StoreChecker.Intent, writing token: UInt64) -> StoreOperation {
    var value: [UInt8] = []
    value.write(token)
    return switch intent {
    case .read: .get
    case .write(let life, let condition): .set(value, life: life, condition: StoreCondition(condition))
    case .remove(let condition): .set(nil, life: nil, condition: StoreCondition(condition))
    case .raise: .update(StoreReadModifyWrite(name: "raise", argument: []))
    case .take: .update(StoreReadModifyWrite(name: "take", argument: []))
    }
  }
}

extension StoreCondition {
  fileprivate init(_ condition: KeyLinearizabilityChecker.Condition) {
    switch condition {
    case .always: self = .always
    case .isAbsent: self = .isAbsent
    case .hasVersion(let version): self = .hasVersion(version)
    }
  }
}
