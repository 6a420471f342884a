package import ShoalCore

/// What a member that leaves or drains has not handed over to other members yet.
package struct PendingPartitionHandover: Sendable, Hashable {
  /// Number of partitions for which the partition map still counts on the member.
  package let partitions: Int
  /// Number of those of which no other member has a complete copy.
  package let onlyCopies: Int
  /// Whether the member still has a vote that another member can take.
  package let hasVote: Bool
  /// Whether any member stays that can take partitions.
  private let hasTakers: Bool
  /// Whether there can be a coordinator, which moves partitions and votes.
  private let mayCoordinate: Bool

  /// Whether waiting longer helps.
  package var isPending: Bool { mayCoordinate && (hasVote || hasTakers && partitions > 0) }

  /// Whether the members that stay would miss something if the member stopped now.
  package var leavesSomethingBehind: Bool { isPending || hasTakers && onlyCopies > 0 }

  /// - Parameters:
  ///   - map: nil when partitions hold no data.
  ///   - living: all living members.
  package init(of member: Member, in map: PlacementMap?, among living: [Member], seats: SeatHolders?, hasVote: Bool) {
    let id = member.id
    let takers = living.filter { $0.id != id && $0.placementWeight > 0 }.map(\.id)
    let needed = (map?.partitions ?? []).filter { partition in
      // The only member that stays has everything. The map keeps a second holder, so that it acknowledges nothing alone.
      if member.flags.contains(.leaving), takers == [partition.owner], partition.majority == nil { return false }
      return (partition.holders.isEmpty ? partition.away : partition.holders).contains(id)
        || partition.eligible.contains(id) || partition.majority?.members.contains(id) == true
    }
    (partitions, onlyCopies, self.hasVote) = (needed.count, needed.count { $0.holders == [id] }, hasVote)
    let isReserve = seats?.isShared == true && map?.copies == 2 && map?.reserve(among: living)?.id == id
    hasTakers = !takers.isEmpty && map?.copies ?? 0 > 0 && !isReserve
    mayCoordinate = living.canElect(with: seats)
  }
}
