import HashTreeCollections
import Synchronization

/// Collects the writes that a merge drops because the other replica has compacted their span, also in nested CRDTs.
///
/// A compacted context no longer says which writes it had really seen. So a dropped write was either replaced there, or
/// never arrived and is lost. Both happen only to a replica that was away during the compaction.
final class DroppedWrites: Sendable {
  @TaskLocal private static var current: DroppedWrites?

  private let writes = Mutex<[String]>([])

  static var areCollected: Bool { current != nil }

  /// Runs merges, and returns a description of each write that they have dropped.
  static func collect(in merges: () -> Void) -> [String] {
    let dropped = DroppedWrites()
    $current.withValue(dropped, operation: merges)
    return dropped.writes.withLock(\.self)
  }

  static func note(_ writes: () -> [String]) {
    guard let current, case let writes = writes(), !writes.isEmpty else { return }
    current.writes.withLock { $0 += writes }
  }
}

extension DotStore {
  /// The cells that another store removes by a compaction which this store has not seen, with the sums of earlier ones.
  func cells(compactedBy other: Self) -> [(dot: Dot, cell: Cell)] {
    let known = context.joinedRuns
    let ends = other.context.joinedRuns.subtracting(known).ranges.map(\.upperBound)
    guard other.context.floor > context.floor || !ends.isEmpty else { return [] }
    return cells(
      at: cells.keys.filter { dot in
        guard other.cells[dot] == nil, other.context.contains(dot) else { return false }
        if dot.run < other.context.floor, !other.context.spared.contains(dot) { return dot.run >= context.floor }
        return (dot.isSum || !known.contains(dot)) && ends.contains { $0.writer == dot.writer && dot < $0 }
      })
  }

  /// Merges another store, and notes the writes that its compaction drops.
  mutating func merge(_ other: Self, describing describe: (Cell) -> String) {
    DroppedWrites.note { cells(compactedBy: other).map { describe($0.cell) } }
    merge(other)
  }
}
