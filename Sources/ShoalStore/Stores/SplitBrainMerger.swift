import ShoalCore

/// Merges the changes of both sides after a split. This is only necessary without a quorum, when both sides may change
/// entries.
///
/// ```
/// former owner ── compare (lineage) ─▶ owner       asks for the last version that both sides have
///              ◀─ last version in common ──
///              ── merge ─▶                         sends each entry that has changed since then
/// ```
struct SplitBrainMerger {
  private static let callsAtOnce = 256

  /// Changes to merge, the oldest first. Changes of one partition are merged one after the other.
  private var divergences: [Divergence] = []
  private var callsUnderWay = 0
  private var report = SplitBrainMergeReport()

  /// A step in merging this member's changes after a split, for the stores to carry out.
  enum Step {
    case call(StoreOperation, key: EntryKey, partition: Int)
    /// Lets the owner change this member's copy of a partition again, after the copy was kept unchanged for the merge.
    case release(partition: Int)
  }

  mutating func append(_ divergence: Divergence) { divergences.append(divergence) }

  /// Until when this member keeps its copy of a partition unchanged; nil when none of its changes are left to merge.
  func end(of partition: Int) -> Duration? { divergences.filter { $0.partition == partition }.map(\.end).max() }

  /// The next steps in merging this member's changes after a split.
  mutating func nextSteps(at now: Duration) -> [Step] {
    var steps: [Step] = []
    var (place, seen) = (0, Set<Int>())
    while place < divergences.count, callsUnderWay < Self.callsAtOnce {
      let number = divergences[place].partition
      guard seen.insert(number).inserted else {
        place += 1
        continue
      }
      // After `end`, the owner may overwrite this member's copy. The owner may need this copy to be complete before it
      // can accept any changes.
      if end(of: number).map({ now >= $0 }) ?? true { steps.append(.release(partition: number)) }
      if let common = divergences[place].common {
        while callsUnderWay < Self.callsAtOnce, let (key, entry) = divergences[place].next() {
          callsUnderWay += 1
          steps.append(.call(.merge(entry.leaving(at: now), after: common), key: key, partition: number))
        }
        if divergences[place].underWay == 0 {
          divergences.remove(at: place)
          steps.append(.release(partition: number))
          continue
        }
      } else if !divergences[place].isAsked {
        divergences[place].noteQuestion(isAsked: true)
        callsUnderWay += 1
        steps.append(.call(.compare(divergences[place].lineage), key: "", partition: number))
      }
      place += 1
    }
    return steps
  }

  /// Takes the result of merging changes after a split; nil while changes are left to merge, and when none were merged.
  mutating func takeReport() -> SplitBrainMergeReport? {
    guard divergences.isEmpty, report.entries > 0 else { return nil }
    defer { report = SplitBrainMergeReport() }
    return report
  }

  mutating func ended(_ call: OutgoingStoreCall, _ outcome: StoreOutcome, at now: Duration) {
    callsUnderWay -= 1
    guard let place = divergences.firstIndex(where: { $0.partition == call.partition }) else { return }
    switch (call.operation, outcome) {
    case (.compare, .done(let common)): divergences[place].begin(after: common, at: now)
    case (.compare, _): divergences[place].noteQuestion(isAsked: false)
    case (.merge(let entry, _), _):
      var again: StoredEntry?
      switch outcome {
      case .notApplied(.full): report.refused += 1
      case .notApplied(.notUnderstood): report.conflicts += 1
      case .unknown, .notApplied: again = entry.arriving(at: now)
      case .replied:
        report.entries += 1
        report.conflicts += 1
      default: report.entries += 1
      }
      divergences[place].ended(call.key, repeating: again)
    default: break
    }
  }
}
