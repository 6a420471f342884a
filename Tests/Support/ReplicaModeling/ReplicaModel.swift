import ShoalCore
import ShoalStore

/// Searches all states of one partition with three copies on four members, through crashes, a wiped disk, graceful
/// leaves and broken links.
///
/// The rules of the partition map are the real ones: `InSyncReplicaTracker`, `PlacementPlanner` and `PendingPartitionHandover`. Replicas are
/// reduced to whether they have one write, which may come at any time. An owner with a broken link misses maps, and
/// goes on with its old one until other members refuse it. Reads and leases are not part of the model.
package struct ReplicaModel {
  /// How many faults of each kind a run may have, and how writes are acknowledged.
  package struct Limits: Sendable {
    let isOnDisk: Bool
    let isByMajority: Bool
    /// Crashes and broken links together. Links to the coordinator break; other messages may always be late.
    let failures: Int
    let leaves: Int
    /// Whether the time for which partitions wait for absent members can run out.
    let mayTimeOut: Bool

    package init(
      isOnDisk: Bool = true, isByMajority: Bool = false, failures: Int = 0, leaves: Int = 0, mayTimeOut: Bool = false
    ) {
      (self.isOnDisk, self.isByMajority, self.mayTimeOut) = (isOnDisk, isByMajority, mayTimeOut)
      (self.failures, self.leaves) = (failures, leaves)
    }
  }

  enum Status: UInt8 {
    case up, leaving, down, gone
    /// The link to the coordinator is broken in both directions.
    case cutOff
    /// The member reports to the coordinator, but gets no maps.
    case deaf
  }

  struct Replica: Hashable {
    var status = Status.up
    var hasWrite = false
    /// The owner whose patches this member takes.
    var follows: Int8? = nil
    /// While this member acts as the owner: the map by which it does, as an index in `maps`.
    var view: Int32? = nil
    /// Whether this owner has taken over what other replicas have.
    var hasCompared = false
    /// The members that have got a whole copy from this owner, as bits. The owner waits for them like for holders.
    var joined: UInt8 = 0

    func hash(into hasher: inout Hasher) {
      let flags = (hasWrite ? 1 : 0) | (hasCompared ? 2 : 0) | Int(status.rawValue) << 2 | Int(joined) << 5
      hasher.combine(flags | Int(follows ?? 7) << 9 | Int(view ?? -1) << 12)
    }
  }

  struct State: Hashable {
    /// The partition in the latest map, as an index in `maps`.
    var map: Int32
    var replicas: [Replica]
    var isWritten = false
    var isAcknowledged = false
    var isAcknowledgedAlone = false
    var isSetAside = false
    var isWiped = false
    var hasTimedOut = false
    var failures: Int8 = 0
    var leaves: Int8 = 0
  }

  struct Map: Hashable {
    var partition: PlacementMap.Partition
    var copies = 3
  }

  /// The four members, and the former process of the member whose disk was wiped.
  static let ids = (1...5).map { NodeID(high: $0, low: $0) }

  /// A rule that a search can leave out, to show that the rule is needed.
  package enum Flaw: Sendable {
    case dropsWithoutProof, leavesAtOnce, forgetsEligible, hearsTooFew
  }

  let limits: Limits
  let flaw: Flaw?
  /// All maps so far. States refer to them by index, which keeps states small.
  private(set) var maps: [Map] = []
  private var indices: [Map: Int32] = [:]
  /// Maps that the coordinator has planned, by the map before and what it knew.
  var plans: [[Int32]: Int32] = [:]

  package init(_ limits: Limits, flaw: Flaw? = nil) { (self.limits, self.flaw) = (limits, flaw) }

  mutating func index(of map: Map) -> Int32 {
    if let index = indices[map] { return index }
    maps.append(map)
    indices[map] = Int32(maps.count - 1)
    return Int32(maps.count - 1)
  }

  /// Visits every state that can be reached, until one breaks a promise.
  ///
  /// - Returns: the number of states, and the broken promise with the steps that lead to it.
  package mutating func search() -> (states: Int, fault: String?) {
    let map = index(of: Map(partition: PlacementMap.Partition(holders: Array(Self.ids.prefix(3)))))
    let first = State(
      map: map,
      replicas: [Replica(view: map, hasCompared: true), Replica(follows: 0), Replica(follows: 0), Replica()])
    var visits: [(state: State, before: Int, step: Step)] = [(first, 0, .plan)]
    var seen: Set = [first]
    var next = 0
    while next < visits.count {
      if let fault = brokenPromise(in: visits[next].state) {
        let path = sequence(first: next) { visits[$0].before > 0 ? visits[$0].before : nil }
        return (seen.count, "\(fault) after \(path.reversed().map { "\(visits[$0].step)" }.joined(separator: ", "))")
      }
      for step in Step.all {
        guard let state = take(step, in: visits[next].state), seen.insert(state).inserted else { continue }
        visits.append((state, next, step))
      }
      next += 1
    }
    return (seen.count, nil)
  }

  private func brokenPromise(in state: State) -> String? {
    let partition = maps[Int(state.map)].partition
    if partition.lostAt != nil, !state.hasTimedOut { return "the partition restarts without an in-sync replica" }
    guard state.isAcknowledged else { return nil }
    if state.isAcknowledgedAlone { return "one replica alone acknowledges the write" }
    if !state.isSetAside, !state.replicas.contains(where: \.hasWrite) { return "no member has the acknowledged write" }
    guard partition.lostAt == nil, let owner = partition.owner.flatMap(Self.ids.firstIndex), owner < 4 else {
      return nil
    }
    let replica = state.replicas[owner]
    return replica.view == state.map && replica.hasCompared && !replica.hasWrite
      ? "the owner lacks the acknowledged write" : nil
  }
}
