/// A member that may coordinate, as a policy sees it: only values that never change while the process lives.
public struct CoordinatorCandidate: Sendable {
  private let record: MemberRecord

  package init(_ record: MemberRecord) { self.record = record }

  /// The identity of the process.
  public var id: NodeID { record.id }
  /// The seniority of the member. Members with a lower value have been in the cluster for longer.
  public var seniority: UInt64 { record.seniority }
  /// The name of the member.
  public var name: String { record.name }

  /// Whether a member may coordinate at all. Observers never do, nor members that are excluded, drained, or have
  /// abdicated.
  package static func isEligible(_ record: MemberRecord) -> Bool {
    record.role == .member && record.flags.isDisjoint(with: .excluding)
  }
}
