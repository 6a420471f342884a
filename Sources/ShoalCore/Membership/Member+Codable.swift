// The JSON form of members, NodeIDs and endpoints, for the control API, the command line and applications.

extension NodeID: Codable {
  /// Decodes a NodeID from 32 hexadecimal digits.
  public init(from decoder: any Decoder) throws { self = try decoder.text(Self.init) }
  /// Encodes a NodeID as 32 lower-case hexadecimal digits.
  public func encode(to encoder: any Encoder) throws { try encoder.write(description) }
}

extension Endpoint: Codable {
  /// Decodes an address such as `10.0.0.5:7946` or `[fe80::1]:7946`.
  public init(from decoder: any Decoder) throws { self = try decoder.text { Endpoint($0) } }
  public func encode(to encoder: any Encoder) throws { try encoder.write(description) }
}

extension Decoder {
  fileprivate func text<Value>(_ parse: (String) -> Value?) throws -> Value {
    let container = try singleValueContainer()
    let text = try container.decode(String.self)
    guard let value = parse(text) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "\"\(text)\" is no \(Value.self)")
    }
    return value
  }
}

extension Encoder {
  fileprivate func write(_ text: String) throws {
    var container = singleValueContainer()
    try container.encode(text)
  }
}

extension Member: Codable {
  private enum Key: String, CodingKey {
    case name, id, address, status, leaveReason, responsive, incarnation, seniority, role, flags, eligible, tags
    case metadataVersion, release, quorumRole, available, impairments, drained
  }

  /// Writes an object of the same form as `GET /v1/members`.
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: Key.self)
    try container.encode(name, forKey: .name)
    try container.encode(id, forKey: .id)
    try container.encode(endpoint, forKey: .address)
    try container.encode(status.name, forKey: .status)
    try container.encodeIfPresent(leaveReason?.name, forKey: .leaveReason)
    try container.encode(isResponsive, forKey: .responsive)
    try container.encode(incarnation, forKey: .incarnation)
    try container.encode(seniority, forKey: .seniority)
    try container.encode("\(role)", forKey: .role)
    try container.encode(flags.names, forKey: .flags)
    try container.encode(isEligible, forKey: .eligible)
    try container.encode(tags, forKey: .tags)
    try container.encode(metadataVersion, forKey: .metadataVersion)
    try container.encodeIfPresent(release, forKey: .release)
    try container.encodeIfPresent(quorumRole?.rawValue, forKey: .quorumRole)
    try container.encode(isAvailable, forKey: .available)
    guard !impairments.isEmpty else { return }
    try container.encode(impairments.names, forKey: .impairments)
    try container.encode(isDrained, forKey: .drained)
  }

  /// Reads the JSON that `encode(to:)` writes. Names that only later releases know are replaced: an unknown flag is
  /// left out, an unknown reason for leaving becomes `left`, an unknown status `alive`, and an unknown role `observer`.
  public init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: Key.self)
    func named<Value: CaseIterable>(_ key: Key, _ name: (Value) -> String, else unknown: Value) throws -> Value {
      let text = try container.decode(String.self, forKey: key)
      return Value.allCases.first { name($0) == text } ?? unknown
    }
    let status = try named(.status, \.name, else: MemberStatus.alive)
    let reason = try container.decodeIfPresent(String.self, forKey: .leaveReason)
    let metadataVersion = try container.decode(UInt64.self, forKey: .metadataVersion)
    var record = MemberRecord(
      id: try container.decode(NodeID.self, forKey: .id),
      incarnation: try container.decode(UInt64.self, forKey: .incarnation),
      seniority: try container.decode(UInt64.self, forKey: .seniority),
      role: try named(.role, { "\($0)" }, else: .observer),
      versions: .current, salt: 0, endpoint: try container.decode(Endpoint.self, forKey: .address),
      name: RecordLimits.cut(try container.decode(String.self, forKey: .name)),
      tags: RecordLimits.cut(try container.decode([String: String].self, forKey: .tags)), supersedes: nil,
      flags: MemberFlags(names: try container.decode([String].self, forKey: .flags)),
      metadata: metadataVersion == 0 ? nil : MetadataStamp(version: metadataVersion, of: []),
      release: try container.decodeIfPresent(String.self, forKey: .release))
    if let role = try container.decodeIfPresent(String.self, forKey: .quorumRole).flatMap(QuorumRole.init) {
      record = record.with(profile: ElectionProfile(role: role))
    }
    if let names = try container.decodeIfPresent([String].self, forKey: .impairments) {
      var condition = MemberCondition()
      condition.impairments = Impairments(names: names)
      condition.standsAside =
        try record.flags.contains(.draining) && container.decodeIfPresent(Bool.self, forKey: .drained) != true
      record = record.with(condition: condition)
    }
    self.init(
      record, status: status,
      leaveReason: status == .left ? LeaveReason.allCases.first { $0.name == reason } ?? .left : nil)
    isResponsive = try container.decodeIfPresent(Bool.self, forKey: .responsive) ?? true
  }
}
