/// The rules by which a cluster elects its coordinator: the settings of most candidates. A member with other settings
/// learns them from a candidate's record.
struct ElectionRules {
  let hash: UInt64
  /// A member cannot learn a custom policy, or that of an earlier release, and keeps its own then.
  let ranking: CoordinatorRanking
  /// Nil if the candidates run an earlier release, whose records do not tell.
  let hasQuorum: Bool?
  let profile: ElectionProfile?

  init(_ settings: EngineSettings) {
    (hash, ranking, profile) = (settings.coordinationRules, settings.ranking, settings.profile)
    hasQuorum = settings.quorum != .none
  }

  init(of candidate: MemberRecord, else own: CoordinatorRanking) {
    (hash, hasQuorum, profile) = (candidate.rules, candidate.hasQuorumSetting, candidate.profile)
    let name = candidate.policy ?? (hash == 0 || profile != nil ? CoordinatorPolicy.oldest.name : "")
    ranking = CoordinatorPolicy(name: name).map(CoordinatorRanking.init) ?? own
  }
}
