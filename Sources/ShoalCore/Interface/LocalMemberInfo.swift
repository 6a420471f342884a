/// The data with which a process starts, and from which its member record is made.
package struct LocalMemberInfo: Sendable {
  package var id: NodeID
  package var name: String
  /// The advertised address, at which other members reach this process. It may differ from the address on which the
  /// process listens.
  package var endpoint: Endpoint
  /// Whether `endpoint` is a guess, which the admitting member replaces by the address that it sees. Default false.
  package var followsSeenAddress: Bool
  package var salt: UInt64
  package var role: MemberRole
  package var tags: [String: String]
  /// Application data that this member publishes and that is too large for tags; at most `MetadataLimits.bytes`.
  /// Default none.
  package var metadata: [UInt8]
  package var versions: WireVersionRange
  /// Whether connections to this process may be sealed with AES-256-GCM. Default false.
  package var takesAES: Bool
  /// Whether to tell other members that this one runs without placement. Default false.
  package var lacksPlacement: Bool
  /// Whether this member runs without placement, and its files show that it has never had a partition map.
  package var neverHadMap = false
  /// See `MemberRecord.placementSettings`. Default nil.
  package var placementSettings: UInt64?
  /// The member's certificate and the signed key of its process, as its record holds them. Default nil: no identity.
  package var credential: [UInt8]?
  /// Whether the process has data of its cluster, such as entries of stores, so that it must stay with that cluster.
  package var holdsData = true
  /// The member's health at its start.
  package var condition = MemberCondition()
  /// Whether the member starts drained, because an operator's drain lasts through restarts.
  package var isDrained = false

  package init(
    id: NodeID, name: String, endpoint: Endpoint, followsSeenAddress: Bool = false, salt: UInt64,
    role: MemberRole = .member,
    tags: [String: String] = [:], metadata: [UInt8] = [], versions: WireVersionRange = .current,
    takesAES: Bool = false, lacksPlacement: Bool = false, credential: [UInt8]? = nil
  ) {
    self.id = id
    self.name = name
    self.endpoint = endpoint
    self.followsSeenAddress = followsSeenAddress
    self.salt = salt
    self.role = role
    self.tags = tags
    self.metadata = metadata
    self.versions = versions
    self.takesAES = takesAES
    self.lacksPlacement = lacksPlacement
    self.credential = credential
  }

  /// Throws when the name, tags, metadata or endpoint are not valid for a member.
  package func validate() throws(ConfigurationError) {
    try ConfigurationError.require(
      (1...RecordLimits.nameBytes).contains(name.utf8.count), "name",
      "\"\(name)\" (\(name.utf8.count) bytes)",
      "1 to \(RecordLimits.nameBytes) bytes of UTF-8")
    try ConfigurationError.require(
      WireTextValidator.isValid(name), "name", name.debugDescription,
      "without control characters")
    try RecordLimits.validate(tags, hasIdentity: credential != nil)
    try MetadataLimits.validate(metadata)
    try ConfigurationError.require(
      endpoint.canBeMembers, "advertise", endpoint,
      "an address and port that others can reach: none that is unspecified, link-local, multicast or broadcast")
  }
}
