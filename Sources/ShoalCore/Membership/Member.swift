/// A member of the cluster, as the local member sees it. Only the member itself changes its values, except for `status`
/// and `isResponsive`.
///
/// Copies are cheap, because they share the record that the member has written about itself.
public struct Member: Sendable {
  package let record: MemberRecord
  /// The member's status, as far as the local member knows.
  public package(set) var status: MemberStatus
  /// Whether the member answers the local member. It is false as soon as the member is silent, seconds before the
  /// member can be declared dead, and true again with the next answer. Other members may still get answers. Comparisons
  /// of members ignore this value.
  public package(set) var isResponsive = true
  /// The version of the member's record. Only the member itself raises it.
  public let incarnation: UInt64
  /// Why the member left; nil unless `status` is `.left`.
  public let leaveReason: LeaveReason?
  /// The record that a reader of events has seen last, if the member has changed its address since then.
  private var formerRecord: MemberRecord?

  /// - Parameter incarnation: the version of the member's record that the status refers to; by default, that of
  ///   `record`.
  package init(
    _ record: MemberRecord, incarnation: UInt64? = nil, status: MemberStatus = .alive, leaveReason: LeaveReason? = nil
  ) {
    self.record = record
    self.incarnation = incarnation ?? record.incarnation
    self.status = status
    self.leaveReason = leaveReason
  }
}

extension Member {
  /// Creates a member, for example in a unit test.
  ///
  /// - Parameters:
  ///   - name: 1 to 64 bytes; a longer one is cut.
  ///   - tags: at most 512 bytes in all. Tags beyond that are left out.
  public init(
    name: String, id: NodeID, endpoint: Endpoint, status: MemberStatus = .alive, role: MemberRole = .member,
    tags: [String: String] = [:], flags: MemberFlags = []
  ) {
    let record = MemberRecord(
      id: id, incarnation: 1, seniority: 1, role: role, versions: .current, salt: 0, endpoint: endpoint,
      name: RecordLimits.cut(name), tags: RecordLimits.cut(tags), supersedes: nil, flags: flags)
    self.init(record, status: status, leaveReason: status == .left ? .left : nil)
  }

  package func with(isResponsive: Bool) -> Member {
    var member = self
    member.isResponsive = isResponsive
    return member
  }

  /// This member, with the address that it had before as `formerEndpoint`.
  package func moved(from before: Member) -> Member {
    var member = self
    member.formerRecord = before.record
    return member
  }

  /// Whether the member is a good choice for new work: alive, answering, not impaired, and neither draining nor leaving.
  public var isAvailable: Bool {
    status == .alive && isResponsive && flags.isDisjoint(with: [.draining, .leaving]) && impairments.isEmpty
  }

  /// What the member has found wrong with its service, disk or network. Members of releases before 0.6 tell nothing.
  public var impairments: Impairments { record.condition.impairments }
  /// Whether an operator has drained the member. A member of a release before 0.6 may also have drained itself.
  public var isDrained: Bool { record.isDrained }

  /// The identity of the process. It changes when the process restarts.
  public var id: NodeID { record.id }
  /// The name of the member: unique in a cluster, and stable over restarts. 1 to 64 bytes of UTF-8.
  public var name: String { record.name }
  /// The address at which others reach the member, over UDP and TCP.
  public var endpoint: Endpoint { record.endpoint }
  /// In the first event after the member has changed its address: the address of the previous event. Otherwise nil.
  public var formerEndpoint: Endpoint? { formerRecord?.endpoint }
  /// A number that the member got when it joined, one above the highest that was known. Members with a lower value have
  /// been in the cluster for longer. Ties are broken by `id`.
  public var seniority: UInt64 { record.seniority }
  /// The role of the member in the cluster.
  public var role: MemberRole { record.role }
  /// Whether the member has declared itself a server or a worker; nil if it has not.
  public var quorumRole: QuorumRole? { record.profile?.role }
  /// The flags of the member: what keeps it from coordinating, and whether it is leaving.
  public var flags: MemberFlags { record.flags.subtracting([.takesAES, .hasBrokenLink, .losesPackets, .hasFailedJob]) }
  /// Whether the member may coordinate: its role is `member`, and no flag excludes it.
  public var isEligible: Bool { CoordinatorCandidate.isEligible(record) }
  /// Whether the member is eligible, or only stands aside while better members are.
  package var couldCoordinate: Bool {
    role == .member && !isDrained && flags.isDisjoint(with: [.notEligible, .abdicated])
  }
  /// The tags of the member: at most 512 bytes in all, names and values together.
  public var tags: [String: String] { record.tags }
  /// The member's tag `region`; nil when it has none.
  public var region: String? { tags[MemberLocation.regionTag].flatMap { $0.isEmpty ? nil : $0 } }
  /// The member's tag `zone`; nil when it has none.
  public var zone: String? { tags[MemberLocation.zoneTag].flatMap { $0.isEmpty ? nil : $0 } }
  /// Hashes of the member's region and zone, which are cheaper to read than `region` and `zone`.
  package var location: MemberLocation { record.location }
  /// Returns whether another member is in this member's zone, in its region, or elsewhere.
  public func distance(to other: Member) -> Distance { Distance(from: location, to: other.location) }
  /// The version of the member's metadata: 0 if it never had any, then raised with each change. The metadata itself may
  /// arrive later than its version.
  public var metadataVersion: UInt64 { record.metadata?.version ?? 0 }
  /// The release of Shoal that the member runs, such as `0.3.0`; nil before 0.3.
  public var release: String? { record.release }
  /// The protocol versions that the member speaks.
  public var versions: WireVersionRange { record.versions }
  /// Whether connections to the member may be sealed by AES-256-GCM.
  package var takesAES: Bool { record.flags.contains(.takesAES) }

  /// Whether the member reaches some other member only through a helper.
  package var hasBrokenLink: Bool { record.flags.contains(.hasBrokenLink) }
  /// Whether the member has found that many of its packets get lost.
  package var losesPackets: Bool { record.flags.contains(.losesPackets) }
  /// Whether the member has found that none of its TCP connections works.
  package var lacksStreams: Bool { record.lacksStreams }
  /// Whether a job that the member runs as coordinator has thrown an error, and does not run again yet.
  package var hasFailedJob: Bool { record.flags.contains(.hasFailedJob) }
  /// What the member says about the partitions; nil unless it coordinates, or reports that the stores are lost.
  package var partitions: PartitionMapSummary? { record.partitions }
  /// Whether the member says that it runs without placement.
  package var lacksPlacement: Bool { record.lacksPlacement }
  /// Whether the member runs placement.
  package var runsPlacement: Bool { record.runsPlacement }
  /// The earlier process of the same name that this member replaces; nil if there was none.
  package var supersedes: NodeID? { record.supersedes }
  /// A random number in the member's datagrams, which makes their nonces (numbers for encryption) unique.
  package var salt: UInt64 { record.salt }
}

/// Members are equal when their statuses and incarnations are equal, and their records say the same.
extension Member: Hashable {
  public static func == (left: Member, right: Member) -> Bool {
    left.status == right.status && left.incarnation == right.incarnation && left.leaveReason == right.leaveReason
      && left.record.hasWords(of: right.record)
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(id)
    hasher.combine(incarnation)
    hasher.combine(status)
  }
}
