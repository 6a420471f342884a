public import ShoalCore

/// How `Mesh.pick` chooses a member for a request.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum PickRule: Sendable {
  /// Takes the members in turn, by name.
  case roundRobin
  /// Chooses at random, by the members' tag `weight`. Weight 2 is chosen twice as often as weight 1, the default.
  case weighted
  /// Picks two members at random, and takes the member with fewer unanswered requests from this process.
  case leastLoaded
  /// Chooses as `leastLoaded` does among the nearest available members: those of this member's zone, or else of its
  /// region, or else of the region with the shortest round trip. A client counts from the member that it is connected to.
  case nearest
  /// Chooses the same member for the same string while that member is available. When members join or leave, only few
  /// strings move to another member. Callers choose differently, because each leaves itself out; they agree on
  /// `Mesh.pick(forKey:tagged:)`.
  case hash(String)
  /// Lets a function choose among the available members. They are sorted by name, and there is at least one.
  case custom(@Sendable ([Member]) -> Member?)
}
