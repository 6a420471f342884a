import ShoalCore
import ShoalStore
import Synchronization

/// Checks changes that stores answer when a majority of the copies has them, or the owner alone.
///
/// Each later read must find such a change, or a change that a read has found, unless the partition map has reported a loss since the change began. A
/// change that the owner alone has answered may also be lost with that owner. A change that was refused must never be
/// found.
final class MajorityWriteChecker: Sendable {
  /// The keys that are written: the last one for the owner alone, the others for a majority.
  static let keys = ["most-0", "most-1", "most-2", "own-0"]
  /// Time for which a former owner may go on answering, with a margin for clocks.
  private static let ownerOverlap = Duration.seconds(15)

  /// A change that was answered.
  private struct Change {
    let version: UInt64
    let begun: Duration
    /// How often the partition had lost entries when the change began.
    let losses: Int
  }

  private struct Call {
    let key: String
    /// The number that the call writes; nil for a read.
    let value: UInt64?
    let partition: Int
    let begun: Duration
    let losses: Int
    /// The latest change of the key that was answered before the call began.
    let known: Change?
  }

  private struct State {
    var calls: [UInt64: Call] = [:]
    var latest: [String: Change] = [:]
    var found: Set<UInt64> = []
    var refused: Set<UInt64> = []
    /// The owner of each partition, and since when it is.
    var owners: [(id: NodeID?, since: Duration)] = []
    /// How often each partition has lost entries.
    var losses: [Int: Int] = [:]
    var findings: [String] = []

    /// Records a value that a call has found or written.
    mutating func note(_ value: UInt64, of key: String) {
      found.insert(value)
      if refused.contains(value) { findings.append("\(key) had a value that was not applied") }
    }
  }

  private let state = Mutex(State())

  /// Returns the errors that were found since the last call of this method.
  func takeFindings() -> [String] {
    state.withLock { state in
      defer { state.findings = [] }
      return state.findings
    }
  }

  /// - Parameter lost: the partitions for which the map reports a new loss of entries.
  func follow(_ map: PlacementMap, lost: [Int], at now: Duration) {
    state.withLock { state in
      let before = state.owners
      state.owners = map.partitions.enumerated().map { number, partition in
        number < before.count && before[number].id == partition.owner ? before[number] : (partition.owner, now)
      }
      for number in lost { state.losses[number, default: 0] += 1 }
    }
  }

  /// Whether any write to a partition was acknowledged.
  func hasWrites(in partition: Int) -> Bool {
    state.withLock { state in
      state.latest.keys.contains { KeyHash.partition(of: $0, count: state.owners.count) == partition }
    }
  }

  /// Records a call before it is made.
  ///
  /// - Parameter value: the number that the call writes; nil for a read.
  /// - Returns: the version of the key's latest change that was answered; 0 for none.
  func begin(_ token: UInt64, key: String, writing value: UInt64?, at now: Duration) -> UInt64 {
    state.withLock { state in
      let partition = KeyHash.partition(of: key, count: max(1, state.owners.count))
      let known = state.latest[key]
      state.calls[token] = Call(
        key: key, value: value, partition: partition, begun: now, losses: state.losses[partition] ?? 0,
        known: known)
      return known?.version ?? 0
    }
  }

  /// Checks the outcome of a call. Returns false when `token` belongs to another kind of call.
  func finished(_ token: UInt64, _ outcome: StoreOutcome) -> Bool {
    state.withLock { state in
      guard let call = state.calls.removeValue(forKey: token) else { return false }
      switch (call.value, outcome) {
      case (nil, .found(let entry)):
        if let known = call.known, (entry?.version ?? 0) < known.version,
          known.losses == state.losses[call.partition] ?? 0,
          call.key != Self.keys.last || state.owners[call.partition].since + Self.ownerOverlap < known.begun
        {
          state.findings.append(
            "\(call.key) had version \(entry?.version ?? 0) after \(known.version), which was confirmed")
        }
        guard let entry else { break }
        state.note(StoreChecker.number(entry.value), of: call.key)
        guard call.key != Self.keys.last, state.latest[call.key].map({ $0.version < entry.version }) ?? true else {
          break
        }
        state.latest[call.key] = Change(version: entry.version, begun: call.begun, losses: call.losses)
      case (let value?, .done(let version)):
        state.note(value, of: call.key)
        guard state.latest[call.key].map({ $0.version < version }) ?? true else { break }
        state.latest[call.key] = Change(version: version, begun: call.begun, losses: call.losses)
      case (let value?, .notApplied):
        state.refused.insert(value)
        if state.found.contains(value) { state.findings.append("\(call.key) had a value that was not applied") }
      default: break
      }
      return true
    }
  }
}

extension MajorityWriteChecker {
  /// Picks faults in which a member hangs while another one is killed. Members with copies then become owners although
  /// they lack changes that a majority has confirmed.
  static func drawFaults(nodes: Int, until end: Duration, random: PRNG) -> [ScheduledFault] {
    var random = random
    var faults: [ScheduledFault] = []
    var time = Duration.seconds(10)
    while time + .seconds(10) < end {
      let first = random.below(nodes)
      let second = (first + 1 + random.below(nodes - 1)) % nodes
      let lead = Duration.milliseconds(Int64(100 + random.below(1_500)))
      faults.append(.from(time, for: lead + .milliseconds(200), .pause(.named(["node-\(first)"]))))
      faults.append(.at(time + lead, .restart(.named(["node-\(second)"]))))
      time += .seconds(8 + random.below(20))
    }
    return faults
  }
}

extension World {
  /// Has members read and write a few keys from now on until `end`. Changes are answered when a majority of the copies
  /// has them, or the owner alone.
  func callByMajority(_ ledger: MajorityWriteChecker, until end: Duration, random: PRNG) {
    var random = random
    if let name = admitted.isEmpty ? nil : admitted[random.below(admitted.count)] {
      let token = random.next() >> 1
      let key = MajorityWriteChecker.keys[random.below(MajorityWriteChecker.keys.count)]
      let traits: EntryFlags = key == MajorityWriteChecker.keys.last ? .isAnsweredAtOnce : .isAnsweredByMajority
      let isRead = random.below(3) == 0
      let version = ledger.begin(token, key: key, writing: isRead ? nil : token, at: now)
      let condition: StoreCondition =
        random.below(3) > 0 ? .always : version == 0 ? .isAbsent : .hasVersion(version)
      // Owners send a copy what it lacks in parts of 64 KiB. Long values make them send more than one part.
      var value = [UInt8](repeating: 0, count: random.below(8) == 0 ? 70_000 : 0)
      value.write(token)
      let operation: StoreOperation =
        isRead ? token % 4 == 0 ? .get : .getByMajority : .set(value, life: nil, traits: traits, condition: condition)
      withComponent(PlacementComponent.self, at: name) { component, context in
        component.begin(operation, on: EntryKey(key), timeout: .seconds(5), token: token, in: &context)
      }
    }
    let wait = Duration.milliseconds(Int64(10 + random.below(200)))
    guard now + wait < end else { return }
    after(wait) { [random] world in world.callByMajority(ledger, until: end, random: random) }
  }
}
