/// Request of an operator about membership and coordination. A member carries it out, or refuses it with a reason and
/// without effect.
package enum OperatorRequest: Sendable, Hashable {
  /// Stop coordinating until `undrain`. A present coordinator continues until its last fencing token has been returned,
  /// but for `timeout` at most.
  case drain(timeout: Nanoseconds)
  case undrain
  /// Stop coordinating, and do not coordinate again until the next coordinator has stopped too.
  case abdicate
  /// Choose the coordinator anew, with a new epoch. The present coordinator may be chosen again.
  case elect
  /// Choose the coordinator anew, with an epoch above this one.
  case electAbove(UInt64)
  /// Give up the voters that are gone, if the others are no majority. For the member that should coordinate.
  case formQuorum
  /// Remove a member for good, whatever its status.
  case evict(NodeID)
}

/// Why a member refused an operator's request.
package enum OperationRefusal: Error, Sendable, Hashable {
  /// The asked node is not a member yet, or not any more.
  case notMember
  /// Coordination is off in the settings.
  case coordinationOff
  /// The asked member does not coordinate. `follows` names the coordinator that it follows, if any.
  case notCoordinating(follows: String?)
  /// The asked member sees no other member that may coordinate.
  case nobodyElseEligible
  /// The asked member sees no member that may coordinate.
  case nobodyEligible
  /// The asked member sees no majority of the quorum's voters.
  case noQuorum
  /// The asked member is cut off, or others consider it dead.
  case isolated
  case unknownMember
  /// The asked member is itself the member to evict.
  case oneself
  /// The member to evict has left already.
  case departed
}
