/// The latest write that a replica has. Kept only while the partition's owner acknowledges writes by majority.
///
/// The next owner may be a replica that lacks such a change. Before it sends or answers anything, it therefore asks the
/// other replicas how far they go, and takes over the entries and the results of calls that it lacks. An owner answers by
/// majority only once all replicas have confirmed that they would do so. With a quorum, the `MajoritySet` in the
/// partition map tells the next owner from how many replicas it has to hear.
///
/// ```
/// caller ── call ─▶ owner ── patch ─▶ replicas        next owner ── open ─▶ replicas
///        ◀─ answer ──     ◀─ have ── most of them                ◀─ state ── all of them
///                                                                ── list ──▶ replica that goes furthest
/// ```
struct LogPosition {
  /// The replica has every change of its latest owner up to this version.
  let version: UInt64
  /// Whether the replica has no change after `version`. While the owner sends what the replica lacks, the replica has some later
  /// changes, but not all.
  var isExact = true
}
