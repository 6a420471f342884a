/// What makes a member a good voter. Of two members, the one with the higher `rank` is the fitter.
struct VoterFitness: OptionSet {
  let rawValue: Int

  /// The member's settings let it coordinate. A tie-breaker lacks only this, so it does not count in `rank`.
  static let eligible = VoterFitness(rawValue: 1 << 0)
  static let region = VoterFitness(rawValue: 1 << 1)
  static let rulesInForce = VoterFitness(rawValue: 1 << 2)
  static let stateFile = VoterFitness(rawValue: 1 << 3)
  static let declaredServer = VoterFitness(rawValue: 1 << 4)
  /// Without placement, a voter keeps no partition maps.
  static let placement = VoterFitness(rawValue: 1 << 5)
  static let quorumSetting = VoterFitness(rawValue: 1 << 6)

  /// What a vote must not lose when it moves, if another voter has it too.
  static let server: VoterFitness = [.eligible, .stateFile, .declaredServer, .placement]

  var rank: Int { subtracting(.eligible).rawValue }
  /// The part of `rank` that counts for more than being eligible.
  var essentialRank: Int { intersection([.placement, .quorumSetting]).rawValue }
}

extension VoterFitness {
  init(_ record: MemberRecord, in context: borrowing EngineContext) {
    let profile = record.profile
    self = []
    if profile?.isEligible ?? !record.flags.contains(.notEligible) { insert(.eligible) }
    if record.location.region != 0 { insert(.region) }
    if record.rules == context.rules.hash, !record.differsInPlacement(from: context.members.me) {
      insert(.rulesInForce)
    }
    // Earlier releases do not tell, and their servers must keep their votes during an upgrade.
    if profile?.hasStateFile ?? contains(.eligible) { insert(.stateFile) }
    if profile?.role == .server { insert(.declaredServer) }
    if !record.lacksPlacement { insert(.placement) }
    if record.mayVote(beside: context.members.me) { insert(.quorumSetting) }
  }
}

extension MemberRecord {
  /// Whether the member may be given a vote, because it has the quorum setting. If its record does not tell, it must
  /// have the settings of `server`.
  func mayVote(beside server: MemberRecord) -> Bool { role == .member && hasQuorumSetting ?? (rules == server.rules) }

  /// Whether the member's vote should move: it is drained, has announced that it leaves, or its disk or network fails.
  var isRetiring: Bool { flags.contains(.leaving) || isDrained || !condition.impairments.isDisjoint(with: .ofMachine) }
}
