package import ShoalCore

/// Checks that all nodes know the same record, such as address and tags, for one incarnation of a member.
package struct RecordChecker {
  private struct Version: Hashable {
    let id: NodeID
    let incarnation: UInt64
  }

  // The record that was first seen for each incarnation of a member. Never iterated, since the order of dictionaries
  // differs between runs.
  private var versions: [Version: Member] = [:]

  package init() {}

  /// Checks what an event says of a member against the member itself and against earlier events. `ownerIncarnation` is
  /// the highest incarnation that the member itself has reached; nil for a process that never existed.
  package mutating func check(_ event: EngineEvent, ownerIncarnation: UInt64?) -> InvariantViolation? {
    guard let member = event.member else { return nil }
    guard let ownerIncarnation, member.seniority > 0 else {
      return InvariantViolation(
        invariant: .onlyAdmitted, sentence: "it holds \(member.name) (\(member.id.short)), which never was admitted")
    }
    guard member.incarnation <= ownerIncarnation else {
      return InvariantViolation(
        invariant: .onlyTheOwnerRaises,
        sentence: "it holds incarnation \(member.incarnation), but the owner is at \(ownerIncarnation)")
    }
    switch event {
    case .joined, .updated, .metadataChanged, .recovered: return checkRecord(member)
    // These events carry no reliable record: a member may be suspected at an incarnation whose record has not arrived
    // yet.
    case .suspected, .died, .left, .reaped, .admitted, .isolated, .isolationEnded, .joinFailed, .coordinatorChanged,
      .stopped:
      return nil
    }
  }

  private mutating func checkRecord(_ member: Member) -> InvariantViolation? {
    var member = member
    // Leave out the status when records are compared: some observers may suspect the member while others do not.
    member.status = .alive
    let version = Version(id: member.id, incarnation: member.incarnation)
    guard let first = versions[version] else {
      versions[version] = member
      return nil
    }
    guard first == member else {
      return InvariantViolation(
        invariant: .oneRecordPerIncarnation,
        sentence: "its record at incarnation \(member.incarnation) differs from what another node was told")
    }
    return nil
  }
}
