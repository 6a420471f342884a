import ShoalCore
import ShoalStore
import Synchronization

/// Checks every map of partitions that any member uses.
///
/// Maps of one version must be equal, and versions must rise at each member. The new owner of a partition must have had
/// a copy in the previous map, or have been getting one.
final class PlacementChecker: PlacementObserver {
  private struct State {
    var maps: [PlacementMap.Version: PlacementMap] = [:]
    var latest: [NodeID: PlacementMap.Version] = [:]
    /// The partition map with the highest version so far.
    var highest: PlacementMap?
    var losses = DataLossChecker()
    /// Partitions of which members have set entries aside.
    var setAside: [Int] = []
    var findings: [(member: NodeID, sentence: String)] = []
  }

  private let state = Mutex(State())
  /// Checks the answers to all calls to stores.
  let stores: StoreChecker
  /// Checks changes that stores answer when a majority of the copies has them.
  let majority = MajorityWriteChecker()
  /// Receives the changes of all store entries.
  let follower = SimulatedStoreWatcher()
  /// Whether coordinators need a quorum. Without one, each side of a split has maps of its own, so owners are compared
  /// only between maps of one coordinator.
  private let hasQuorum: Bool

  /// Whether partitions hold data. Without data, a member needs no copy to become an owner.
  private let keepsData: Bool

  init(_ configuration: PlacementConfiguration?, hasQuorum: Bool, haveClocksJumped: Bool = false) {
    self.hasQuorum = hasQuorum
    keepsData = configuration?.hasData ?? false
    stores = StoreChecker(haveClocksJumped: haveClocksJumped)
  }

  /// Returns the errors in maps of partitions that were found since the last call of this method.
  func takeFindings() -> [(member: NodeID, sentence: String)] {
    state.withLock { state in
      defer { state.findings = [] }
      return state.findings
    }
  }

  func offer(_ map: PlacementMap) { state.withLock { $0.losses.offer(map) } }

  func publish(_ map: PlacementMap, moves: [PartitionMoveID], at member: NodeID) -> Bool {
    state.withLock { state in
      if let latest = state.latest[member], map.version < latest {
        state.findings.append((member, "it went back from version \(latest) to \(map.version)"))
      }
      state.latest[member] = map.version
      if let known = state.maps[map.version] {
        if known != map { state.findings.append((member, "its version \(map.version) is another map than elsewhere")) }
        return
      }
      state.maps[map.version] = map
      if state.highest.map({ $0.version < map.version }) ?? true {
        let lost = state.losses.follow(map, at: stores.now) { stores.hasWrites(in: $0) || majority.hasWrites(in: $0) }
        stores.follow(map, lost: lost)
        majority.follow(map, lost: lost, at: stores.now)
      }
      guard let highest = state.highest else { return state.highest = map }
      guard map.version > highest.version else { return }
      if keepsData, hasQuorum || highest.version.isSameTerm(as: map.version),
        let wrong = takeover(from: highest, to: map)
      {
        state.findings.append((member, wrong))
      }
      state.highest = map
    }
    return false
  }

  func fail(_ failure: PlacementFailure) {
    if case .setAside(let partition, _) = failure { state.withLock { $0.setAside.append(partition) } }
  }

  /// The losses of entries that maps have reported.
  var losses: [DataLossChecker.Loss] { state.withLock { $0.losses.losses } }

  /// Partitions of which members have set entries aside, although none can have been lost.
  var needlesslySetAside: [Int] {
    state.withLock { state in state.setAside.filter { !state.losses.explainsSettingAside(in: $0) } }
  }

  func finished(_ call: UInt64, _ outcome: StoreOutcome) {
    if !follower.finished(call, outcome), !majority.finished(call, outcome) { stores.finished(call, outcome) }
  }

  func update(_ work: EntryUpdateBatch) { stores.update(work) }

  private func takeover(from old: PlacementMap, to new: PlacementMap) -> String? {
    for (number, (before, after)) in zip(old.partitions, new.partitions).enumerated() {
      guard let owner = after.owner, !before.holders.isEmpty else { continue }
      if !before.holders.contains(owner), !before.moves.contains(where: { $0.target == owner }) {
        return "partition \(number) went to an owner without a copy, from \(old.version) to \(new.version)"
      }
    }
    return nil
  }
}

extension World {
  /// Returns the errors found in maps of partitions. At the end of a run that has recovered, also checks that every
  /// partition is where it should be.
  func checkPlacement(_ ledger: PlacementChecker, _ configuration: PlacementConfiguration, isAtEnd: Bool) -> [Violation]
  {
    func violation(_ observer: String, _ finding: String) -> Violation {
      Violation(invariant: .placementHolds, time: now, observer: observer, subject: nil, finding: finding)
    }
    var violations = ledger.takeFindings().map { member, sentence in
      violation(nodeByID[member].map { nodes[Int($0)].name } ?? "nobody", sentence)
    }
    guard isAtEnd, self.configuration.coordination.isEnabled, let first = admitted.first,
      !coordinatorsNow.isEmpty, let map = placement(at: first)
    else { return violations }
    guard
      !admitted.contains(where: { withComponent(PlacementComponent.self, at: $0) { $0.awaitsVoters(in: $1) } == true })
    else { return violations }
    for name in admitted where placement(at: name) != map {
      violations.append(violation(name, "it has another map than \(first)"))
    }
    let present = members(at: first).filter(\.status.isLiving)
    let living = Set(present.map(\.id))
    var takers = Set(present.filter { $0.placementWeight > 0 }.map(\.id))
    // With several voters, a drained member must have the second replicas if only one other member is left.
    let isQuorumShared = withComponent(PlacementComponent.self, at: first) { $1.seats?.isShared == true } ?? false
    if isQuorumShared, configuration.hasStores, configuration.copies > 1, let reserve = map.reserve(among: present) {
      takers.insert(reserve.id)
    }
    guard !takers.isEmpty else { return violations }
    for (number, partition) in map.partitions.enumerated() {
      // A partition without enough copies may wait for the return of a member that has its entries on disk.
      if configuration.isOnDisk, let awaited = partition.awaited(isLiving: living.contains), !awaited.isEmpty,
        living.isDisjoint(with: awaited)
      {
        continue
      }
      let kept = configuration.isOnDisk ? partition.away.count { !takers.contains($0) } : 0
      let copies = min(configuration.copies, takers.count)
      guard
        !partition.moves.isEmpty || !(copies - kept...copies).contains(partition.holders.count)
          || !takers.isSuperset(of: partition.holders)
      else { continue }
      violations.append(violation(first, "partition \(number) is not where it should be: \(partition)"))
      break
    }
    return violations
  }

  /// The map of partitions that a member uses; nil when it has none.
  func placement(at name: String) -> PlacementMap? {
    withComponent(PlacementComponent.self, at: name) { component, _ in component.map }
  }
}
