/// The reason for which this member declares another one dead.
///
/// | cause | evidence | a verdict of failure detection | other members |
/// |---|---|---|---|
/// | `silent` | that of the suspicion | yes | are told |
/// | `unwitnessed` | that of the probes, and `.alone` | yes | do not believe it |
/// | `regionLost` | that of the cut, and `.regionLost` | yes | are not told, and decide for themselves |
/// | `addressTaken` | `.refused`, as for a process that has exited | no | are told |
/// | `foreign` | `.direct` | no | are told |
/// | `leftBehind` | `.alone` | no | do not believe it |
///
/// No cause proves that the process has stopped: a firewall can imitate them all.
enum DeathCause {
  /// The member has stayed silent to the end of its suspicion, or has refused connections while a witness got no answer.
  case silent
  /// The member does not answer, and neither does any other that could confirm this.
  case unwitnessed
  /// No member of its region has answered for `crossRegionTimeout`.
  case regionLost
  /// A newcomer has answered at the member's address.
  case addressTaken
  /// The member's record names another cluster.
  case foreign
  /// This worker follows its seeds into another cluster.
  case leftBehind

  fileprivate var row: (paths: Evidence.Paths, isVerdict: Bool, source: UpdateSource) {
    switch self {
    case .silent: ([], true, .here)
    case .unwitnessed: (.alone, true, .here)
    case .regionLost: (.regionLost, true, .regionLost)
    case .addressTaken: ([.direct, .refused], false, .here)
    case .foreign: (.direct, false, .here)
    case .leftBehind: (.alone, false, .here)
    }
  }
}

extension FailureDetector {
  /// Declares a living member dead. All deaths that begin at this member pass here.
  ///
  /// - Parameter known: the evidence, if it is not that of a suspicion.
  mutating func declareDead(
    _ index: SlotIndex, because cause: DeathCause, evidence known: Evidence? = nil, in context: inout EngineContext
  ) {
    let (subject, row) = (context.members.id(index), cause.row)
    let suspicion = suspicions[subject].flatMap { cause == .silent || cause == .unwitnessed ? $0 : nil }
    var evidence = known ?? suspicion?.evidence ?? Evidence(accuser: context.members.me.id, paths: [])
    evidence.paths.formUnion(row.paths)
    if row.isVerdict {
      context.counters.deathsDeclared += 1
      if !evidence.isWitnessed { doubts.noteUnwitnessedDeath(at: context.now) }
      if cause == .silent, evidence.isWitnessed, !context.isProvingLinks { damping.foundCompany() }
    }
    endProbes(of: subject, in: &context)
    suspicions[subject] = nil
    context.die(
      index, incarnation: context.members.incarnation(index), evidence: evidence, isDecidedHere: row.isVerdict,
      from: UpdateOrigin(source: row.source))
  }
}

extension Evidence {
  /// Whether a member other than the accuser got no answer either.
  var isWitnessed: Bool { !witnessList.isEmpty }
}
