/// The optional fields at the end of a frame that begins or refuses an exchange.
struct FrameFields {
  private(set) var endpoint: Endpoint?
  private(set) var cluster: ClusterUID?
  /// Whether there is a field for the cluster's UID, even an empty one.
  private(set) var namesCluster = false
  /// The name of an election strategy; empty for the built-in rule.
  private(set) var election: String?
  private(set) var voters: VoterSet?
  /// The `MemberRecord.origin` of the member that has a joiner's name.
  private(set) var holderOrigin: UInt64?
  private(set) var hasFeed = false
  private(set) var joinsOnly = false
  private(set) var voterNames: [String] = []

  /// Reads all remaining fields of a frame, and skips those of other kinds.
  init(from frame: ByteReader) throws(WireError) {
    var reader = frame
    while let field = try reader.nextField() {
      var content = ByteReader(field.bytes)
      switch field.tag {
      case FieldTag.endpoint: endpoint = try Endpoint(from: &content)
      case FieldTag.election: election = try content.readString(limit: RecordLimits.nameBytes)
      case FieldTag.voters: voters = try VoterSet(from: &content)
      case FieldTag.holder: holderOrigin = try content.readUInt64()
      case FieldTag.feed: hasFeed = true
      case FieldTag.joinsOnly: joinsOnly = true
      case FieldTag.voterName where voterNames.count < VoterSet.sizeLimit:
        voterNames.append(try content.readString(limit: RecordLimits.nameBytes))
      case FieldTag.cluster:
        namesCluster = true
        if !content.isAtEnd { cluster = ClusterUID(try content.readUInt64()) }
      default: break
      }
    }
  }
}

extension [UInt8] {
  mutating func writeField(_ cluster: ClusterUID?) {
    writeField(FieldTag.cluster) { if let cluster { $0.write(cluster.raw) } }
  }
  mutating func writeField(_ endpoint: Endpoint) { writeField(FieldTag.endpoint) { endpoint.write(to: &$0) } }
  mutating func writeField(voters: VoterSet?, absent names: [String]) {
    if let voters { writeField(FieldTag.voters) { voters.write(to: &$0) } }
    for name in names { writeField(FieldTag.voterName) { $0.writeString(name) } }
  }
  mutating func writeField(joinsOnly: Bool) { if joinsOnly { writeField(FieldTag.joinsOnly) { _ in } } }
}
