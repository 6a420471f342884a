/// The values that are kept only for an accused, dead or left member.
struct FailedMemberDetails {
  /// The incarnation (version of the member's record) that the status refers to. It is higher than that of the known
  /// record if an accusation has arrived before the newer record.
  var incarnation: UInt64
  var evidence: Evidence?
  var leaveReason: LeaveReason?
  /// When the latest suspicion of the member began here, in wall clock milliseconds; 0 if there was none.
  var suspectedAt: UInt64 = 0
  /// Whether the local member itself declared this member dead.
  var decidedHere = false
  /// When the member was declared dead or left; without meaning while it is only accused.
  var buriedAt: Instant = .zero
}
