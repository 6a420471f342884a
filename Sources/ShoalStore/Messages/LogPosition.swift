/// How far a copy goes, where the owner answers some changes when a majority of the copies has them.
///
/// The next owner may be a copy that lacks such a change. Before it sends or answers anything, it therefore asks the
/// other copies how far they go, and takes over the entries and the results of calls that it lacks. An owner answers by
/// majority only once all copies have confirmed that they would do so. With a quorum, the `MajoritySet` in the
/// partition map tells the next owner from how many replicas it has to hear.
///
/// ```
/// caller ── call ─▶ owner ── patch ─▶ copies          next owner ── open ─▶ copies
///        ◀─ answer ──     ◀─ have ── most of them                ◀─ state ── all of them
///                                                                ── list ──▶ copy that goes furthest
/// ```
struct LogPosition {
  /// The copy has every change of its latest owner up to this version.
  let version: UInt64
  /// Whether the copy has no change after `version`. While the owner sends what the copy lacks, the copy has some later
  /// changes, but not all.
  var isExact = true
}
