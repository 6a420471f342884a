/// The requests of operators to this member that concern coordination, and their progress.
struct PendingOperatorRequests {
  /// Until when this draining member may stay coordinator while fencing tokens that it has issued are still in use; nil
  /// when it may not.
  var drainDue: Instant?
  /// The highest epoch that this member had followed when it abdicated.
  var abdicatedAfter: UInt64 = 0
  /// Until when this member tries to begin a new epoch as coordinator, because an operator has asked for an election;
  /// nil otherwise.
  var forcedUntil: Instant?
  /// When this member last agreed to begin a new epoch because an operator had asked for an election.
  var lastForcedAt: Instant?
  /// The election that an operator has started at this member; nil when there is none.
  var election: ElectionRequest?
  /// The version of this state. It rises with every request of an operator that can change the coordinator, and when
  /// such a request ends.
  var version: UInt64 = 0

  /// A request to elect a coordinator. It is repeated until a coordinator has an epoch above `epoch`, or until its time
  /// is over.
  struct ElectionRequest {
    let epoch: UInt64
    let until: Instant
    var againAt: Instant
  }

  /// The time in which a requested election must succeed. After it, all members involved give up.
  static let forceTime = Nanoseconds.seconds(5)
  /// The shortest time between two elections that a member accepts on request. Further requests are ignored, so that
  /// the epoch does not rise again and again.
  static let forceInterval = Nanoseconds.seconds(1)
  /// The time after which a request for an election is repeated.
  static let electionInterval = Nanoseconds.milliseconds(250)
}
