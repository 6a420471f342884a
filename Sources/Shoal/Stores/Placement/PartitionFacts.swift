import ShoalCore

/// How many partitions have all, some or none of their replicas on living members.
package struct PartitionFacts: Codable, Sendable {
  package var partitions: Int
  package var copies: Int
  /// The number of replicas that each partition gets once there are enough members.
  package var wantedCopies = 1
  /// Partitions without any living replica, or with too few to know every acknowledged write.
  package var lost = 0
  /// Partitions whose calls wait for a living member that does not answer.
  package var stalled = 0
  /// Partitions with a living replica, but without all of their replicas.
  package var incomplete = 0
  /// The members that had replicas of the partitions without any living replica.
  package var formerHolders: [String] = []
  /// Those of these members that run again, but without their entries. They are not in `formerHolders`.
  package var replacedHolders: [String] = []
  /// Partitions that have restarted without some of their entries, until an operator acknowledges that.
  package var restarted = 0
  /// Number of files with entries that this member has set aside.
  package var setAsideFiles = 0
  package var hasMap = true
  /// True while the coordinator cannot put a partition map in force. Releases before 0.7 do not tell.
  package var isMapStalled: Bool?
  /// Whether a partition lacks a replica, or could lose its entries if one more member failed.
  package var isAtRisk = false
  package var usedBytes = 0
  /// The memory that entries of stores may take up on this member, in bytes; 0 when the member keeps no entries.
  package var byteLimit = 0

  /// Why no member should be restarted while `isAtRisk` holds.
  package static let risk = "some partitions are under-replicated"

  package init(partitions: Int, copies: Int) { (self.partitions, self.copies) = (partitions, copies) }
}

extension ClusterHealthInputs {
  /// Adds what the state of the partitions means for the cluster's health.
  package mutating func add(_ keys: PartitionFacts) {
    layers.findings += findings(about: keys)
    layers.praise += ", and every key has \(keys.copies) \(keys.copies == 1 ? "replica" : "replicas")"
    if keys.byteLimit > 0 { layers.storeMargin = keys.copies - 1 }
  }

  private func stalledMap(hasStores: Bool) -> ClusterHealth.Finding {
    let needed = (quorum?.missing ?? []) + (quorum?.withoutPlacement ?? [])
    let names = needed.isEmpty ? "the former voters" : Self.list(needed)
    let step = "Start \(names) with --copies and the former disks. If that is impossible, run \"shoal recover\"."
    return .init(
      level: hasStores ? .failing : .degraded,
      cause: "The coordinator cannot change the partition map, because too few voters that have it answer.",
      effect: hasStores ? "Stores are unavailable." : "Partitions get no new owners.",
      remedy: step + (needed.isEmpty ? " If all run, read the coordinator's log." : ""))
  }

  private func findings(about keys: PartitionFacts) -> [ClusterHealth.Finding] {
    typealias Finding = ClusterHealth.Finding
    let stall = keys.isMapStalled == true && hasCoordinator ? [stalledMap(hasStores: keys.byteLimit > 0)] : []
    guard keys.hasMap else {
      if !stall.isEmpty, quorum != nil { return stall }
      return [
        Finding(
          level: keys.byteLimit > 0 ? .failing : .degraded, cause: "Partitions are not assigned to members yet.",
          effect: "Stores are unavailable.",
          remedy:
            "It takes a few seconds after the start. If this persists although there is a coordinator, start each agent with --copies or --not-eligible."
        )
      ]
    }
    var findings = stall
    if keys.lost > 0 {
      let names = keys.formerHolders.isEmpty ? "the members that had them" : Self.list(keys.formerHolders)
      let step =
        keys.replacedHolders.isEmpty || !keys.formerHolders.isEmpty
        ? "Start \(names)"
        : "The store files of \(Self.list(keys.replacedHolders)) were replaced: restore the original files"
      findings.append(
        Finding(
          level: .failing, cause: "\(keys.lost) of \(keys.partitions) partitions have too few live replicas.",
          effect: "Their keys can be neither read nor written.",
          remedy: keys.byteLimit > 0 ? "\(step), or run \"shoal recover\"." : "Start \(names)."))
    }
    let awaited =
      regions.unreachableRegions.filter { !$0.isBypassed }.map { $0.theirs ?? UnreachableRegion.unnamed } + silent
    if keys.stalled > 0, keys.byteLimit > 0, !awaited.isEmpty {
      findings.append(
        Finding(
          level: .failing, cause: "\(keys.stalled) of \(keys.partitions) partitions wait for \(Self.list(awaited)).",
          effect: "Their keys are unavailable.",
          remedy: "If this persists, run \"shoal \(silent.first.map { "why \($0)" } ?? "rtt")\"."))
    }
    if keys.restarted > 0 {
      findings.append(
        Finding(
          level: .degraded,
          cause: "\(keys.restarted) of \(keys.partitions) partitions have restarted without an in-sync replica.",
          effect: "Entries may be lost. Deleted keys may be back, and actors may have lost their state.",
          remedy: "Run \"shoal recover\"."))
    }
    if keys.setAsideFiles > 0 {
      findings.append(
        Finding(
          level: .degraded, cause: "\(name) has recovery files with entries that no other member has.",
          effect: "Reads do not return these entries.", remedy: "Run \"shoal recover\"."))
    }
    if keys.copies == 1, keys.wantedCopies > 1, keys.byteLimit > 0 {
      findings.append(
        Finding(
          level: .degraded, cause: "Only one member stores entries.", effect: "No other member has a replica of them.",
          remedy: "Start another agent with --copies."))
    }
    if keys.incomplete > 0 {
      findings.append(
        Finding(
          level: .degraded, cause: "\(keys.incomplete) of \(keys.partitions) partitions are under-replicated.",
          effect: hasCoordinator && stall.isEmpty
            ? "They are being replicated, or wait 30 s for members that are down; do not stop a running member now."
            : "Replication resumes when there is a coordinator\(stall.isEmpty ? "" : " that can change the map").",
          remedy: "If their number does not fall, run \"shoal placement\"."))
    }
    let percentage = keys.byteLimit == 0 ? 0 : keys.usedBytes * 100 / keys.byteLimit
    if percentage >= 90 {
      findings.append(
        Finding(
          level: percentage >= 99 ? .failing : .degraded,
          cause: "\(percentage) % of the store memory of \(name) is in use.",
          effect: percentage >= 99 ? "New entries are refused." : "When it is full, new entries are refused.",
          remedy: "Raise --store-limit, or add an agent."))
    }
    return findings
  }
}
