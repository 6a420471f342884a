import ShoalCore
import ShoalStore
import Synchronization

/// Receives the changes of all store entries as an application does, through one member after the other. In the end it
/// knows the value of each entry.
final class SimulatedStoreWatcher: Sendable {
  private struct Partition {
    var follower = PartitionWatchCursor()
    /// When the partition was asked for its changes; nil after the answer.
    var askedAt: Duration?
    /// Whether the partition's owner has answered the last call that did not wait for a change.
    var isAnswered = false
  }

  private struct State {
    var partitions: [Partition] = []
    var calls: [UInt64: (partition: Int, waits: Bool)] = [:]
    var versions: [String: UInt64] = [:]
    var values: [String: UInt64] = [:]
    var seen: [(key: String, value: UInt64)] = []
  }

  /// Time limit of a call for changes. After twice this time, the answer counts as lost with the member that was asked.
  static let timeout = Duration.seconds(5)

  private let state = Mutex(State())

  /// Whether this version of an entry has not arrived as a change, although the entry's partition has an owner.
  func hasMissed(_ version: UInt64, of key: String) -> Bool {
    state.withLock { state in
      guard !state.partitions.isEmpty else { return false }
      let number = KeyHash.partition(of: key, count: state.partitions.count)
      return state.partitions[number].isAnswered && state.versions[key] ?? 0 < version
    }
  }

  /// The latest value of an entry, as the changes so far tell it; 0 when there is no entry, and nil when its partition
  /// has no owner.
  func latest(of key: String) -> UInt64? {
    state.withLock { state in
      guard !state.partitions.isEmpty,
        state.partitions[KeyHash.partition(of: key, count: state.partitions.count)].isAnswered
      else { return nil }
      return state.values[key] ?? 0
    }
  }

  /// Returns the values that have arrived as changes since the last call.
  func takeSeen() -> [(key: String, value: UInt64)] {
    state.withLock { state in
      defer { state.seen = [] }
      return state.seen
    }
  }

  /// Asks for the changes of all partitions that no open call asks about. Returns the calls, each with the position to
  /// continue from.
  ///
  /// - Parameter waits: whether the calls wait for a change.
  func begin(
    _ count: Int, at now: Duration, waits: Bool, random: inout PRNG
  ) -> [(token: UInt64, partition: Int, StoreChangeCursor?)] {
    let first = random.next() >> 1
    return state.withLock { state in
      if state.partitions.count != count { state.partitions = Array(repeating: Partition(), count: count) }
      return state.partitions.indices.compactMap { number in
        guard state.partitions[number].askedAt.map({ now > $0 + Self.timeout * 2 }) ?? true else { return nil }
        state.partitions[number].askedAt = now
        let token = first + UInt64(number)
        state.calls[token] = (number, waits)
        return (token, number, state.partitions[number].follower.position)
      }
    }
  }

  /// Records the answer to a call for changes. Returns false when `token` belongs to another kind of call.
  func finished(_ token: UInt64, _ outcome: StoreOutcome) -> Bool {
    state.withLock { state in
      guard let (number, waits) = state.calls.removeValue(forKey: token) else { return false }
      guard state.partitions.indices.contains(number) else { return true }
      state.partitions[number].askedAt = nil
      guard case .listed(let page) = outcome else {
        if !waits { state.partitions[number].isAnswered = false }
        return true
      }
      if !waits { state.partitions[number].isAnswered = true }
      for (key, entry) in state.partitions[number].follower.take(page) {
        state.versions[key.text] = entry?.version
        state.values[key.text] = StoreChecker.number(entry?.value)
        if let value = entry?.value { state.seen.append((key.text, StoreChecker.number(value))) }
      }
      return true
    }
  }
}

extension World {
  /// Carries out the updates that the owners of entries ask for, and requests all changes of entries, until the
  /// simulation ends.
  func workOnStores(_ placements: PlacementChecker, random: PRNG) {
    var random = random
    placements.stores.advance(to: now)
    for work in placements.stores.takeWork() {
      var count = StoreChecker.number(work.value)
      var isChanged = false
      let replies = work.updates.map { update -> [UInt8]? in
        isChanged = isChanged || update.name == "raise" || count > 0
        if update.name == "raise" {
          count += 1
          return bytes(count)
        }
        guard count > 0 else { return bytes(0) }
        count -= 1
        return bytes(1)
      }
      let value = work.value == nil && count == 0 ? nil : bytes(count)
      let result = EntryUpdateResult(value: value, life: nil, replies: replies, isChanged: isChanged)
      for name in admitted {
        withComponent(PlacementComponent.self, at: name) { component, context in
          guard context.nodeID == work.member else { return }
          component.updated(work.key, ticket: work.ticket, result, in: &context)
        }
      }
    }
    for (key, value) in placements.follower.takeSeen() { placements.stores.saw(value, of: key) }
    let names = admitted
    if !names.isEmpty {
      let name = names[random.below(names.count)]
      let count = withComponent(PlacementComponent.self, at: name) { component, _ in component.map.partitions.count }
      let waits = random.below(2) == 0
      let calls = placements.follower.begin(count ?? 0, at: now, waits: waits, random: &random)
      withComponent(PlacementComponent.self, at: name) { component, context in
        for (token, partition, position) in calls {
          component.begin(
            .list(after: position, waits: waits), on: "", partition: partition, timeout: SimulatedStoreWatcher.timeout,
            token: token,
            in: &context)
        }
      }
    }
    after(.milliseconds(Int64(5 + random.below(60)))) { [random] world in
      world.workOnStores(placements, random: random)
    }
  }

  private func bytes(_ number: UInt64) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(number)
    return bytes
  }
}
