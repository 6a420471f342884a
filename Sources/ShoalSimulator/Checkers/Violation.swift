/// A broken invariant: which one, when, at which node, and what was seen.
public struct Violation: Sendable, Hashable, CustomStringConvertible {
  /// The rule that was broken.
  public let invariant: Invariant
  /// When the rule was found broken, as virtual time since the simulated world began.
  public let time: Duration
  /// The node that saw or caused the violation.
  public let observer: String
  /// The member that the violation is about; nil when it is about the observer or the whole world.
  public let subject: String?
  /// What is wrong, as a sentence about the observer.
  public let finding: String

  public var description: String {
    let about = subject.map { " about \($0)" } ?? ""
    return "[\(invariant.rawValue) \(invariant)] \(SimulationClock.text(time)) \(observer)\(about): \(finding)"
  }
}

/// The rules that checkers verify, by number.
public enum Invariant: Int, Sendable, Hashable, CaseIterable {
  /// A member's incarnation (the version of its record) never decreases in the view of any other node that remembers
  /// it.
  case incarnationNeverDecreases = 1
  /// Only a member itself raises its incarnation.
  case onlyTheOwnerRaises = 2
  /// A dead member becomes alive only at a higher incarnation; a member that has left never does.
  case noResurrection = 3
  /// The status of a member changes only in ways that the protocol allows.
  case legalTransitions = 4
  /// All observers have the same record for one incarnation of a process.
  case oneRecordPerIncarnation = 5
  /// A running node never considers itself dead or left.
  case selfIsAlive = 6
  /// After recovery, each name has one living process: a restarted process replaces its predecessor.
  case restartReplaces = 7
  /// A node's view holds only processes that the cluster has admitted.
  case onlyAdmitted = 8
  /// The events that a node publishes are exactly the changes of its view of the members.
  case eventsAreDifferences = 9
  /// A node's memory, queues, tombstones, timers and streams stay within their bounds.
  case withinBounds = 10
  /// A node sends no more packets than its budget allows, and an unknown sender gets no more bytes than it sent.
  case withinBudget = 11
  /// Forged, replayed, foreign, truncated or corrupted packets change nothing but a counter.
  case tamperingChangesNothing = 12
  /// Equal views name the same coordinator: the policy's choice among the living members that may coordinate.
  case coordinatorFollowsFromView = 13
  /// Each new coordinator that a node follows has a higher epoch than those before. With a quorum, no two members ever
  /// have the same epoch.
  case epochsRise = 14
  /// With a quorum, no member coordinates without a majority of the voters, so there are never two coordinators.
  case minorityNeverCoordinates = 15
  /// Messages between two living processes arrive in order, each once and unchanged. Broken sessions are reported, and
  /// each sender is told the true outcome of its messages.
  case messagesArrive = 16
  /// No nonce repeats under one key.
  case noNonceRepeats = 17
  /// Two simulations with the same random seed behave identically.
  case determinism = 18
  /// Every kind of fault that a campaign planned has really happened.
  case notVacuous = 19
  /// Every living member learns that a crashed member is dead.
  case completeness = 20
  /// Healthy members are not declared dead.
  case accuracy = 21
  /// The views of all members converge once all faults have ended.
  case convergence = 22
  /// A refutation beats its suspicion: no member stays suspect after all faults have ended.
  case refutationWins = 23
  /// After all faults have ended, exactly one member coordinates, and all others follow it.
  case oneCoordinator = 24
  /// A graceful leave is never mistaken for a failure.
  case leaveIsNoFailure = 25
  /// Every join ends: the node becomes a member, or gets an error.
  case joinsEnd = 26
  /// A stopped node holds no timer, stream or connection.
  case shutdownFreesAll = 27
  /// Every member gets the latest metadata of every living member.
  case metadataArrives = 28
  /// Publications arrive in the order of their topic, each once and unchanged. Receivers are told of gaps, and
  /// publishers are told which members have their publications.
  case publicationsArrive = 29
  /// All members receive totally ordered publications in the same order. A member that may have missed some is told so.
  case totalOrder = 30
  /// Members agree on the map of partitions, whose versions rise. A new owner had a replica before, and in the end
  /// every partition has all its replicas.
  case placementHolds = 31
  /// With a quorum, each key of a store is linearizable: no acknowledged write is lost, no stale value is read, and a
  /// refused write is never seen.
  case storesAgree = 32
}
