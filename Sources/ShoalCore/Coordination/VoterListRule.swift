/// Decides whether a member replaces its list of voters with another. Each stored list has passed this rule.
///
/// - A member never takes a list of another cluster.
/// - Once its cluster has had a coordinator, it never takes a list with fewer changes, nor a new first list.
package struct VoterListRule {
  /// The origin of a list, which tells how much it proves.
  package enum Source: CaseIterable, Sendable {
    /// The list is new: a founder has chosen it, or a candidate has it from its settings.
    case founder
    /// Some member has the list.
    case member
    /// A voter insists on the list, or a member that has seen a coordinator. That settles a race of two founders.
    case witness
    /// A majority of the voters has stored the list.
    case majority
  }

  /// The list that the member has.
  package let known: VoterSet?
  /// Whether the member knows that its cluster has had a coordinator under this quorum.
  package let knowsTerms: Bool
  package let cluster: ClusterUID?
  /// Whether the member has ever followed a coordinator. If not, it has only heard of `cluster`.
  package let hasFollowed: Bool

  package init(known: VoterSet?, knowsTerms: Bool, cluster: ClusterUID?, hasFollowed: Bool) {
    (self.known, self.knowsTerms, self.cluster, self.hasFollowed) = (known, knowsTerms, cluster, hasFollowed)
  }

  package func accepts(_ offered: VoterSet, from source: Source) -> Bool {
    guard fitsCluster(offered) else { return false }
    guard let known else { return source != .founder || !knowsTerms }
    let isUnproven = known.change == 0 && !knowsTerms
    return offered.replaces(known, isHeld: source == .majority || source == .witness && isUnproven)
  }

  /// Whether a list can be one of the member's cluster. Lists that are older than the UID may be those of any cluster.
  package func fitsCluster(_ list: VoterSet) -> Bool {
    guard let cluster else { return !list.names.isEmpty }
    return !list.names.isEmpty && list.cluster ?? cluster == cluster
      && (hasFollowed || list.change >= VoterSet.changesForUID)
  }
}
