/// The part of a member's record that tells its health. Members without a health check or an impairment have none.
///
/// | bytes | field |
/// |---|---|
/// | 1 | `Impairments` |
/// | 1 | flags: 1 has a health check · 2 that check is for another process · 4 stands aside · 8 blank vote |
///
/// Bytes behind these are fields of later versions and are skipped.
package struct MemberCondition: Equatable, Sendable {
  package var impairments: Impairments = []
  package var hasCheck = false
  /// Whether the checked service runs beside the member, as beside an agent, and so does not serve the member's data.
  package var checksOtherProcess = false
  /// Whether the member has set its flag `draining` because of an impairment. Otherwise an operator has set it.
  var standsAside = false
  /// Whether the member is a voter that has lost its state file, and no coordinator has accepted its vote since.
  package var hasBlankVote = false

  package init() {}

  var bytes: [UInt8] {
    [
      impairments.rawValue,
      (hasCheck ? 1 : 0) | (checksOtherProcess ? 2 : 0) | (standsAside ? 4 : 0) | (hasBlankVote ? 8 : 0),
    ]
  }

  init(from reader: inout ByteReader) throws(WireError) {
    impairments = Impairments(rawValue: try reader.readUInt8())
    let flags = try reader.readUInt8()
    (hasCheck, checksOtherProcess, standsAside) = (flags & 1 != 0, flags & 2 != 0, flags & 4 != 0)
    hasBlankVote = flags & 8 != 0
  }
}

extension MemberRecord {
  /// Whether an operator has drained the member. Releases before 0.6 do not tell why they drain, so that counts too.
  package var isDrained: Bool { flags.contains(.draining) && !condition.standsAside }
}

extension Impairments {
  /// Returns the impairments that most members have, and at least two. Their cause is probably a shared dependency.
  /// `service` and `starting` count together, and only among the members that have a health check.
  package static func shared(by records: some Sequence<MemberRecord>) -> Impairments {
    let causes: [Impairments] = [[.service, .starting], .disk, .packetLoss, .tcp]
    var (counts, all, checked, unexplained) = (causes.map { _ in 0 }, 0, 0, 0)
    for record in records {
      let (condition, isEarlier) = (record.condition, record.predatesRoles)
      all += 1
      // Earlier releases tell neither whether they have a check, nor why they drain.
      if condition.hasCheck || isEarlier { checked += 1 }
      if isEarlier, record.isDrained { unexplained += 1 }
      for place in causes.indices where !condition.impairments.isDisjoint(with: causes[place]) { counts[place] += 1 }
    }
    let shared = zip(causes, counts).filter { cause, count in
      count > 0 && 2 * (count + unexplained) > max(2, ofMachine.contains(cause) ? all : checked)
    }
    return Impairments(shared.map(\.0))
  }
}
