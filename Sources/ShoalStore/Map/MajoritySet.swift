package import ShoalCore

/// The replicas among which the owner of a partition may acknowledge a write that some of them lack.
///
/// Every acknowledged write is on all of `members` but `lag`, and on every holder or eligible replica that is not
/// one of `members`. The owner acknowledges by majority only while its holders are exactly these members. When holders change, the set stays
/// until the owner has confirmed that all its holders have every acknowledged write.
package struct MajoritySet: Sendable, Hashable {
  package var members: [NodeID]
  /// How many of `members` may lack an acknowledged write.
  package var lag: Int

  package init(members: [NodeID], lag: Int) { (self.members, self.lag) = (members, lag) }
}

extension PlacementMap.Partition {
  /// Whether the owner may acknowledge a write that a minority of the holders lacks.
  ///
  /// - Parameter copies: `PlacementMap.copies`.
  package func allowsMajority(copies: Int) -> Bool {
    guard let majority, 2 * majority.lag < min(copies, holders.count) else { return false }
    return majority.members.count == holders.count && majority.members.allSatisfy(holders.contains)
  }

  /// Members that may have an acknowledged write which some holders lack.
  var witnesses: [NodeID] { majority.map { set in set.members + eligible.filter { !set.members.contains($0) } } ?? [] }

  /// Whether the holders and the other members for which `isHeard` is true have every acknowledged write between them.
  package func hasAllWrites(amongHoldersAnd isHeard: (NodeID) -> Bool) -> Bool {
    guard let majority, holders.allSatisfy(majority.members.contains) else { return true }
    return majority.members.count { holders.contains($0) || isHeard($0) } > majority.lag
      || eligible.contains { isHeard($0) && !majority.members.contains($0) }
  }

  /// Whether the owner acknowledges no write, since it would be on one replica alone, and not on those in `eligible`.
  ///
  /// - Parameter copies: `PlacementMap.copies`.
  package func isFrozen(copies: Int) -> Bool { holders.count == 1 && (copies > 1 || !eligible.isEmpty) }

  /// The members for which the partition waits before it can be used; nil when it can be used. Empty while a member
  /// starts it anew.
  package func awaited(isLiving: (NodeID) -> Bool) -> [NodeID]? {
    guard holders.contains(where: isLiving) else { return holders + away + eligible }
    return hasAllWrites(amongHoldersAnd: isLiving) ? nil : witnesses.filter { !isLiving($0) }
  }
}

extension PlacementMap {
  /// Whether the cluster has had a partition map, or a member has entries on its disk.
  var hasPast: Bool { version.epoch > 0 || version.revision > 0 || partitions.contains { !$0.away.isEmpty } }

  /// The state of the partitions, as the coordinator that has made this map sees it.
  func summaryFlags(_ configuration: PlacementConfiguration) -> PartitionMapSummary.Flags {
    var flags: PartitionMapSummary.Flags = configuration.hasStores ? .hasStores : []
    let wanted = configuration.hasStores ? max(copies, min(configuration.copies, 2)) : copies
    for partition in partitions {
      if partition.awaited(isLiving: partition.holders.contains)?.isEmpty == false {
        flags.insert(.unavailable)
      } else if partition.holders.count < wanted || !partition.moves.isEmpty {
        flags.insert(.incomplete)
      }
    }
    return unacknowledgedLosses.isEmpty ? flags : flags.union(.restarted)
  }

  /// Partitions that have restarted without some of their entries, until an operator acknowledges that.
  package var unacknowledgedLosses: [Int] {
    partitions.indices.filter { partitions[$0].lostAt.map { $0 >= acknowledged } ?? false }
  }
}
