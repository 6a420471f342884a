/// What a member supports, judged by its release.
extension MemberRecord {
  /// Whether the process runs a release before 0.5, which cannot be in one cluster with this one. Releases before 0.3
  /// do not name themselves.
  var isTooOld: Bool {
    guard let release else { return true }
    return release.hasPrefix("0.3.") || release.hasPrefix("0.4.")
  }

  /// Whether the member runs a release before 0.6, which learns no rules from its cluster, and knows no `Impairments`.
  package var predatesRoles: Bool { isTooOld || release?.hasPrefix("0.5.") == true }

  /// Whether the member runs a release before 0.7, which does not tell clients about evictions.
  package var predatesPools: Bool { predatesRoles || release?.hasPrefix("0.6.") == true }

  /// Whether the member can take part in a feed, and serve the member list to others' joiners.
  var takesFeeds: Bool { !lacksStreams }

  var runsPlacement: Bool { !lacksPlacement }
}
