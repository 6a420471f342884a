/// Another region whose members do not answer this member's region.
package struct UnreachableRegion: Sendable, Hashable, CustomStringConvertible {
  /// The name of this member's region; nil when it has no tag `region`.
  package let ours: String?
  /// The name of the silent region; nil for the members without a tag `region`.
  package let theirs: String?
  package let memberCount: Int
  /// Whether members of a third region still get answers from it. Then it is not declared dead.
  package let isBypassed: Bool

  package init(ours: String?, theirs: String?, memberCount: Int, isBypassed: Bool) {
    self.ours = ours
    self.theirs = theirs
    self.memberCount = memberCount
    self.isBypassed = isBypassed
  }

  /// What stands for the name of the region of members that have no tag `region`.
  package static let unnamed = "(no region)"

  package var description: String { "\(ours ?? Self.unnamed) cannot reach \(theirs ?? Self.unnamed)" }
}
