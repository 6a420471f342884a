/// The times in which members had failing disks or failed checks, or were rejected, as one member has seen them.
///
/// They are kept apart from the other observations, so that a check that flaps cannot push an outage out of the record.
struct FindingLog {
  /// Capacity for findings that are over. When it is full, the oldest is dropped.
  private static let limit = 200
  /// Maximum number of members whose impairments are followed at once. Further ones are not recorded.
  private static let memberLimit = 100
  /// Rejections of one member are one finding while at most this many seconds lie between them.
  private static let rejectionGap = 30.0
  private static let kinds: [(impairment: Impairments, kind: MemberObservation.Kind)] = [
    (.disk, .diskFailed), (.service, .checkFailed), (.starting, .starting),
  ]

  private var ended: [MemberObservation] = []
  private var ongoing: [NodeID: [MemberObservation]] = [:]

  /// Begins and ends the findings about a member whose record or status has changed.
  ///
  /// - Parameter isOwn: whether it is the observer. Only that member records its wait for the first check.
  mutating func note(_ member: Member, isOwn: Bool, at now: Double) {
    var present = member.status.isLiving ? member.impairments : []
    if !isOwn { present.remove(.starting) }
    guard !present.isEmpty || !ongoing.isEmpty else { return }
    let former = ongoing.removeValue(forKey: member.id) ?? []
    var lasting: [MemberObservation] = []
    for (impairment, kind) in Self.kinds {
      let known = former.first { $0.kind == kind }
      if present.contains(impairment) {
        lasting.append(known ?? Self.finding(kind, about: member.name, at: now))
      } else if let known {
        let isAfterProbation = impairment == .disk && member.status.isLiving
        add(known.ended(at: isAfterProbation ? now - Double(OwnCondition.diskProbation) / 1e9 : now))
      }
    }
    if !lasting.isEmpty, isOwn || ongoing.count < Self.memberLimit { ongoing[member.id] = lasting }
  }

  /// Records that packets from a member's address were rejected.
  mutating func noteRejection(of name: String, differing: String, at now: Double) {
    let place = ended.lastIndex { $0.name == name && $0.differs == differing && now < $0.lastTime + Self.rejectionGap }
    if let place {
      ended[place] = ended[place].lasting(until: now)
    } else {
      var finding = Self.finding(.rejected, about: name, at: now)
      finding.differs = differing
      add(finding)
    }
  }

  /// All findings. Those that go on last until now.
  ///
  /// - Parameter repair: the observer and the time, if its disk works again but still counts as impaired.
  func all(at now: Double, repair: (id: NodeID, time: Double)?) -> [MemberObservation] {
    let lasting = ongoing.sorted { $0.key < $1.key }.flatMap { id, findings in
      findings.map { finding in
        guard let repair, repair.id == id, finding.kind == .diskFailed else { return finding.lasting(until: now) }
        return finding.ended(at: repair.time)
      }
    }
    return ended + lasting
  }

  private static func finding(_ kind: MemberObservation.Kind, about name: String, at time: Double) -> MemberObservation
  {
    var finding = MemberObservation(kind, at: time)
    finding.name = name
    return finding
  }

  private mutating func add(_ finding: MemberObservation) {
    if ended.count == Self.limit { ended.removeFirst() }
    ended.append(finding)
  }
}

extension MemberObservation {
  fileprivate func ended(at end: Double) -> MemberObservation {
    var finding = lasting(until: max(time, end))
    finding.endedAfter = finding.seconds
    return finding
  }
}
