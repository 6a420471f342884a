import Logging
import NIOCore
import ShoalCore
import ShoalStore

/// The layer from which a member's `Placement` and stores get their driver.
protocol StoreDriverProvider: FeatureLayer {
  var member: EngineDriver { get }
  var stores: StoreDriver { get }
}

extension StoreDriver: StoreDriverProvider {
  var stores: StoreDriver { self }
  private var placement: Placement { Placement(source: self) }

  /// Connects the stores to the application. This also logs their failures from before the start.
  func start() { placements.connect(to: self) }

  func answer(_ question: PeerQuestion) async -> [UInt8]? {
    switch question {
    case .partitions:
      // The asking member has no placement. The facts about this member's own files and memory are left out.
      var facts = partitionFacts(among: member.members(living: true))
      (facts.setAsideFiles, facts.usedBytes, facts.isAtRisk) = (0, 0, rolloutRisk != nil)
      return PeerQuestion.encoded(facts)
    case .writeBack:
      // This may take longer than the asking member waits for an answer.
      member.runtime.task { _ = try? await self.writeBackSetAside() }
      return PeerQuestion.encoded(PeerOutcome())
    case .facts, .history, .drain, .undrain, .evict, .marker, .roundTrips, .formQuorum, .identities, .observations,
      .roster, .hasJob, .restartRisk:
      return nil
    }
  }

  // MARK: Reporting

  func report(to health: inout ClusterHealthInputs) {
    let living = member.members(living: true)
    health.layers.regionFindings += placement.homeFindings(among: living)
    health.add(partitionFacts(among: living))
    health.addPlacementDifferences(among: living, term: member.coordinator)
  }

  private func partitionFacts(among living: [Member]) -> PartitionFacts {
    var facts = placement.facts(living: Set(living.map(\.id)))
    if case let silent = Set(living.filter(\.isSilent).map(\.id)), !silent.isEmpty {
      facts.stalled = placements.map.partitions.count { $0.holders.contains(where: silent.contains) }
    }
    return facts
  }

  func report(to facts: inout PeerFacts) {
    facts.storeLimit = configuration.storeMemoryLimit
    facts.storeBytes = facts.storeLimit.map { _ in placements.usage }
    facts.setAsideFiles = placement.setAsideFiles.count
    facts.load?.openCalls += placements.openCallCount
  }

  var metrics: [MeshMetric] { placement.metrics }

  var restartRisks: [NodeID: String] {
    let regions = placement.neededByRegion.mapValues {
      "stores are pinned to the region \($0), and reject writes with fewer than two members there"
    }
    let partitions = placement.partitionsAtRisk.mapValues {
      "\($0) of its partitions are under-replicated, or have no other in-sync replica"
    }
    return regions.merging(partitions) { region, _ in region }
  }

  var rolloutRisk: String? { placement.isComplete && !placement.hasPartitionAtRisk ? nil : PartitionFacts.risk }

  // MARK: Recovering and leaving

  var keepsEntries: Bool { hasStores }

  func expectForcedQuorum(_ isExpected: Bool) {
    eventLoop.execute { [member] in
      _ = member.withComponent(PlacementComponent.self) { placement, _ in placement.expectForcedQuorum(isExpected) }
    }
  }

  var handover: HandoverProgress? {
    guard configuration.hasData else { return nil }
    let rest = placement.handover(of: member.read { $0.myself }, hasVote: false)
    let leftBehind: Logger.Metadata = [
      "partitions": "\(rest.partitions)", "onlyCopies": "\(rest.onlyCopies)",
      "entries": "\(configuration.isOnDisk ? "stay on its disk" : "end with its process")",
    ]
    return HandoverProgress(isPending: rest.isPending, leftBehind: rest.leavesSomethingBehind ? leftBehind : [:])
  }

  /// Refuses new calls, and waits for the outcomes of calls under way.
  func leave(_ phase: LeavePhase, within limit: Duration) async {
    guard phase == .finishWrites else { return }
    let quiet = placements.close()
    // A process that is not a member cannot finish its calls.
    guard member.read({ $0.phase == .admitted && !$0.isFetchingMembers }) else { return }
    await member.runtime.clock.limit(to: limit) { for await _ in quiet {} }
  }

  func stop() { placements.finish() }
}
