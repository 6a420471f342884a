import ShoalCore
import ShoalStore

/// The process through which a program uses stores: a member with placement, or a `HelpedProcess`.
protocol StoreAccessProvider: AnyObject, Sendable {
  var reporter: Reporter { get }
  /// Longest message, in bytes.
  var messageLimit: Int { get }
  /// The partitions of the key space with their owners, and the calls to stores that wait for their outcomes.
  var placements: PlacementView { get }
  /// The entries that were logged as unreadable.
  var unreadableEntries: UnreadableEntries { get }
  var clusterClock: ClusterClock { get }
  /// The living members, without this process.
  var otherMembers: [Member] { get }
  /// How many partitions are listed at once.
  var listLimit: Int { get }

  /// Reads or changes an entry of a store, wherever its owner is.
  ///
  /// - Parameter partition: the partition to call; nil for the key's own.
  /// - Throws: `StoreError` when this process has no stores, or has stopped. Nothing has changed then.
  func call(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration
  ) async throws(StoreError) -> StoreOutcome

  /// Makes sure that `placements` has the partitions of the cluster, so that all entries of a store can be listed.
  func learnPartitions() async throws(StoreError)
}
