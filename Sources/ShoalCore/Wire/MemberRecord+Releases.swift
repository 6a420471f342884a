/// What a member supports, judged by its release.
extension MemberRecord {
  /// Whether the member runs a release before 0.4, which neither relays nor hands over its vote.
  var predatesRelays: Bool { release?.hasPrefix("0.3.") ?? true }

  /// Whether the member runs a release before 0.5, which keeps no `ClusterUID`.
  package var predatesClusterUID: Bool { predatesRelays || release?.hasPrefix("0.4.") == true }

  /// Whether the member runs a release before 0.6, which learns no rules from its cluster, and knows no `Impairments`.
  package var predatesRoles: Bool { predatesClusterUID || release?.hasPrefix("0.5.") == true }

  /// Whether the member runs a release before 0.7, which does not tell clients about evictions.
  package var predatesPools: Bool { predatesRoles || release?.hasPrefix("0.6.") == true }

  /// Whether the member runs a release before 0.5, which knows no `subscribe` frame.
  var predatesFeeds: Bool { predatesClusterUID }

  /// Whether the member can take part in a feed, and serve the member list to others' joiners.
  var takesFeeds: Bool { !predatesFeeds && !lacksStreams }

  /// Whether the member certainly runs placement. For members of releases before 0.4, this is not known.
  var runsPlacement: Bool { !lacksPlacement && !predatesRelays }
}
