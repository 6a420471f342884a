package import ShoalCore

/// A problem with placement or stores that the application should know about.
package enum PlacementFailure: Sendable, Hashable {
  /// A member has said that it cannot copy a partition.
  case failed(PartitionMoveID)
  /// Entries that this member had kept on disk are damaged.
  case damagedRecords
  /// This member's store file has lost its latest writes.
  case incompleteDisk
  /// This member has a partition map on disk, but its store file is new.
  case emptyDisk
  /// This member has dropped entries from its disk that were probably never acknowledged.
  case rolledBack
  /// A member has neither copied a partition in time nor reported progress.
  case silent(PartitionMoveID)
  /// This member's disk has older entries than another member's disk. This member takes over the later ones.
  case olderDisk(than: NodeID)
  /// This member had entries that may have been acknowledged, and that the owner of their partition does not have.
  case setAside(partition: Int, entries: Int)
  /// Partitions restart without some of their entries, or with none.
  case lostEntries(partitions: [Int])
  /// The coordinator waits for absent voters, since voters that have lost their disks may have had a later map.
  case awaitsVoters
  /// Most calls to this member's entries concern this key.
  case hotKey(String)
  /// The cluster has `count` partitions and keeps them, although this member is configured for another number.
  case otherPartitions(count: Int)
  /// The cluster keeps other homes of stores than this member is configured for.
  case otherHomes
  /// Another member could not read a message from this member.
  case unread(by: NodeID)
  /// The coordinator has not sent a partition map in time.
  case noMap(coordinator: NodeID)
}
