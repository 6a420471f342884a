/// A strategy that elects the coordinator, in place of the built-in rule. `RaftElection` in `ShoalRaft` is an example.
///
/// Add it to `MeshConfiguration.components` on all members. Only the winner has to learn the result: the mesh gossips
/// its term, and members follow the highest epoch. Members whose strategies differ in `name` refuse each other. The
/// name has at most 64 bytes.
public protocol Election: Component {
  /// Returns this member's mandate while it is the winner, and nil otherwise. Called after each `finishStep`, and when
  /// the candidacy changes.
  mutating func mandate(for candidacy: Candidacy, in context: inout ComponentContext) -> Mandate?
}

extension [any Component] {
  /// The name of the first component that is an `Election`.
  package var electionName: String? { first { $0 is any Election }.map { type(of: $0).name } }
}
