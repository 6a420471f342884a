package import ShoalCore

/// Receives the events of stores, and makes the decisions that only the application can make.
package protocol StoreDelegate: AnyObject, Sendable {
  /// Reports a problem that the application should know about.
  func fail(_ failure: PlacementFailure)
  /// Reports the outcome of a call to a store.
  func finished(_ call: UInt64, _ outcome: StoreOutcome)
  /// Reports the size of this member's entries in bytes.
  func noteUsage(_ bytes: Int)
  /// Asks the application to change an entry that this member owns. `PlacementComponent.updated` takes the result.
  func update(_ work: EntryUpdateBatch)
  /// Notifies the application of an entry that is due. Called again each second until the entry has changed.
  func wake(for key: EntryKey, _ entry: StoredEntry, at member: NodeID)
  /// The name of the application's update that resolves a conflict between two sides of a split; nil when the later
  /// change wins.
  func conflictRule(for key: EntryKey) -> String?
  /// Reports that this member's changes from its side of a split were merged into the owners' entries.
  func merged(_ report: SplitBrainMergeReport)
}

extension StoreDelegate {
  package func noteUsage(_ bytes: Int) {}
  package func update(_ work: EntryUpdateBatch) {}
  package func wake(for key: EntryKey, _ entry: StoredEntry, at member: NodeID) {}
  package func conflictRule(for key: EntryKey) -> String? { nil }
  package func merged(_ report: SplitBrainMergeReport) {}
}
