/// What a member says of itself: its address, name, tags and so on, in the bytes that the member has written.
///
/// The body is kept and passed on unchanged. So fields of later versions survive members that do not know them, and two
/// records are equal if their bytes are equal.
///
/// | bytes | field |
/// |---|---|
/// | varint | seniority |
/// | 1 | role |
/// | 1 + 1 | lowest and highest wire version spoken |
/// | 8 | salt of its datagrams |
/// | 1 + 4 or 16 + 2 | endpoint: family (4 or 6), address, port |
/// | varint + n | name, UTF-8 |
/// | rest | fields |
///
/// Fields: 1 a tag (name, value) · 2 supersedes (NodeID) · 3 metadata (`MetadataStamp`) · 4 reign (`TermClaim`) · 5
/// flags (1, `MemberFlags`) · 6 rules (8) · 7 release (text) · 8 marker (varint) · 9 no placement (empty) ·
/// 10 credential · 11 election (text) · 12 cluster (8) · 13 no streams (empty) · 14 partitions (`PartitionMapSummary`) ·
/// 15 origin (8) · 16 profile (`ElectionProfile`) · 17 policy (text) · 18 placement (8) · 19 condition
/// (`MemberCondition`). A malformed field 1 or 2 makes the record malformed. Other fields that cannot be read count as absent.
///
/// A `MemberRecord` is only a reference to these bytes, because every member table has a record of every member. Its values
/// are decoded when they are read.
package struct MemberRecord: Equatable, Sendable {
  /// The encoded record: NodeID (16 bytes), incarnation (8 bytes), an index of the body (4 bytes) and the body. It was
  /// validated once, so that later reads cannot fail.
  private let bytes: [UInt8]

  private static let incarnationOffset = 16
  /// The index has the offset of the role, the offset of the name, and a bit for each field tag below 16 that occurs.
  private static let indexOffset = 24
  private static let bodyOffset = 28

  /// The longest accepted body, in bytes. An update must fit in a datagram. Longer bodies are malformed.
  package static let bodyLimit = 1_024

  package init(id: NodeID, incarnation: UInt64, body span: RawSpan) throws(WireError) {
    guard span.byteCount <= Self.bodyLimit else { throw .malformed }
    try Self.validate(span, of: id)
    var bytes = Self.begin(id, incarnation: incarnation, capacity: span.byteCount)
    bytes.write(span)
    self.init(bytes: bytes)
  }

  private static func begin(_ id: NodeID, incarnation: UInt64, capacity: Int) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(bodyOffset + capacity)
    bytes.write(id)
    bytes.write(incarnation)
    bytes.write(UInt32(0))
    return bytes
  }

  /// Checks the encoded body of a member's record, and throws if its content is invalid.
  private static func validate(_ body: RawSpan, of id: NodeID) throws(WireError) {
    var reader = ByteReader(body)
    _ = try reader.readVarint()
    _ = try reader.readUInt8()
    let lowest = try reader.readUInt8()
    let highest = try reader.readUInt8()
    guard lowest >= 1, lowest <= highest else { throw .malformed }
    _ = try reader.readUInt64()
    _ = try Endpoint(from: &reader)
    guard try reader.readText(limit: RecordLimits.nameBytes).byteCount > 0 else { throw .malformed }
    var tags = TagReader()
    var supersedes: NodeID?
    while let field = try reader.nextField() {
      var content = ByteReader(field.bytes)
      switch field.tag {
      case FieldTag.recordTag: try tags.read(from: &content)
      case FieldTag.recordSupersedes: supersedes = try content.readNodeID()
      // Other fields are not checked here. A later version may have changed their form, and then they count as absent.
      default: break
      }
    }
    guard supersedes != id, supersedes != .unknown else { throw .malformed }
  }

  /// Takes valid bytes, and writes their index. Most values that the engine asks for are absent, and the index tells so
  /// without a search.
  private init(bytes: consuming [UInt8]) {
    var fixed = Self.bodyOffset
    while bytes[fixed] & 0x80 != 0 { fixed += 1 }
    fixed += 1
    let name = fixed + 11 + (bytes[fixed + 11] == Endpoint.Family.v6.rawValue ? 19 : 7)
    var tags: UInt16 = 0
    Self.eachField(in: bytes.rawSpan.extracting((name + 1 + Int(bytes[name]))...)) { tag, _ throws(WireError) in
      tags |= 1 << tag
    }
    bytes[Self.indexOffset] = UInt8(fixed)
    bytes[Self.indexOffset + 1] = UInt8(name)
    bytes[Self.indexOffset + 2] = UInt8(truncatingIfNeeded: tags >> 8)
    bytes[Self.indexOffset + 3] = UInt8(truncatingIfNeeded: tags)
    self.bytes = bytes
  }

  /// Creates a record from its values, as for this member itself or for a joiner that is admitted.
  package init(
    id: NodeID, incarnation: UInt64, seniority: UInt64, role: MemberRole, versions: WireVersionRange, salt: UInt64,
    endpoint: Endpoint, name: String, tags: [String: String], supersedes: NodeID?, flags: MemberFlags = [],
    metadata: MetadataStamp? = nil, reign: TermClaim? = nil, rules: UInt64 = 0,
    release: String? = nil, marker: UInt64 = 0
  ) {
    var body = Self.begin(id, incarnation: incarnation, capacity: 32 + name.utf8.count)
    body.writeVarint(seniority)
    body.write(role.rawValue)
    body.write(versions.lowest)
    body.write(versions.highest)
    body.write(salt)
    endpoint.write(to: &body)
    body.writeString(name)
    if rules != 0 { body.writeField(FieldTag.recordRules) { $0.write(rules) } }
    if let release { body.writeField(FieldTag.recordRelease) { $0.writeString(release) } }
    // The fields that change come last, so that a `MemberRecordDelta`, the difference between two versions, is short.
    for (name, value) in tags.sorted(by: { $0.key < $1.key }) {
      body.writeField(FieldTag.recordTag) {
        $0.writeString(name)
        $0.writeString(value)
      }
    }
    if let supersedes { body.writeField(FieldTag.recordSupersedes) { $0.write(supersedes) } }
    if !flags.isEmpty { body.writeField(FieldTag.recordFlags) { $0.write(flags.rawValue) } }
    if let metadata { body.writeField(FieldTag.recordMetadata) { metadata.write(to: &$0) } }
    if let reign { body.writeField(FieldTag.recordTerm) { reign.write(to: &$0) } }
    if marker != 0 { body.writeField(FieldTag.recordMarker) { $0.writeVarint(marker) } }
    self.init(bytes: body)
  }

  /// Whether both records describe the same process with equal bodies. Their incarnations may differ.
  func hasWords(of other: MemberRecord) -> Bool { id == other.id && (bytes == other.bytes || body == other.body) }

  /// Whether both records have the same name, byte for byte.
  func hasName(of other: MemberRecord) -> Bool { bytes[nameRange] == other.bytes[other.nameRange] }

  /// Whether two processes at different addresses have started from one state file, or from copies of it.
  func isTwin(of other: MemberRecord) -> Bool { id != other.id && origin == other.origin && endpoint != other.endpoint }

  /// Whether the record's body consists of these bytes.
  func isEncoded(as span: RawSpan) -> Bool {
    guard span.byteCount == bytes.count - Self.bodyOffset else { return false }
    for position in 0..<span.byteCount {
      // Safe: the position is below the span's count, and every bit pattern is a UInt8.
      let byte = unsafe span.unsafeLoad(fromByteOffset: position, as: UInt8.self)
      if byte != bytes[Self.bodyOffset + position] { return false }
    }
    return true
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(MemberStatus.alive.rawValue)
    bytes.write(self.bytes.rawSpan.extracting(..<Self.incarnationOffset))
    bytes.writeVarint(incarnation)
    bytes.write(self.bytes.rawSpan.extracting(Self.bodyOffset...))
  }

  /// Returns this record with the field that says that its member runs without placement.
  func withoutPlacement() -> MemberRecord { with(field: FieldTag.recordNoPlacement, []) }

  /// Returns this record with the name of its member's election strategy.
  package func with(election: String) -> MemberRecord {
    var content: [UInt8] = []
    content.writeString(election)
    return with(field: FieldTag.recordElection, content)
  }

  package func with(credential: [UInt8]) -> MemberRecord { with(field: FieldTag.recordCredential, credential) }

  package func with(cluster: ClusterUID?) -> MemberRecord {
    guard let cluster, cluster != self.cluster else { return self }
    var content: [UInt8] = []
    content.write(cluster.raw)
    return with(field: FieldTag.recordCluster, content)
  }

  func withoutCluster() -> MemberRecord { with(field: FieldTag.recordCluster, nil) }

  func with(profile: ElectionProfile) -> MemberRecord { with(field: FieldTag.recordProfile, profile.bytes) }

  package func with(condition: MemberCondition) -> MemberRecord {
    with(field: FieldTag.recordCondition, condition == MemberCondition() ? nil : condition.bytes)
  }

  func with(policy: String) -> MemberRecord {
    var content: [UInt8] = []
    content.writeString(policy)
    return with(field: FieldTag.recordPolicy, content)
  }

  func with(placementSettings: UInt64) -> MemberRecord {
    var content: [UInt8] = []
    content.write(placementSettings)
    return with(field: FieldTag.recordPlacement, content)
  }

  func with(lacksStreams: Bool) -> MemberRecord { with(field: FieldTag.recordNoStreams, lacksStreams ? [] : nil) }

  package func with(partitions: PartitionMapSummary?) -> MemberRecord {
    with(field: FieldTag.recordPartitions, partitions?.bytes)
  }

  package func with(origin: UInt64) -> MemberRecord {
    var content: [UInt8] = []
    content.write(origin)
    return with(field: FieldTag.recordOrigin, content)
  }

  /// Returns this record without the fields that the cluster can do without, if it is longer than `bodyLimit`.
  package func shortened() -> MemberRecord {
    [
      FieldTag.recordPlacement, FieldTag.recordPolicy, FieldTag.recordOrigin, FieldTag.recordPartitions,
      FieldTag.recordCluster, FieldTag.recordMarker, FieldTag.recordProfile,
    ].reduce(self) { $0.body.count > Self.bodyLimit ? $0.with(field: $1, nil) : $0 }
  }

  /// Returns this record with other content in one field, or without the field if `content` is nil. The field comes
  /// last, where `with` and earlier releases keep the fields that they do not write themselves.
  private func with(field changed: UInt8, _ content: [UInt8]?) -> MemberRecord {
    var kept = Array(bytes[..<nameRange.upperBound])
    eachField { tag, field throws(WireError) in
      let bytes = try field.readSpan(field.remaining)
      if tag != changed { kept.writeField(tag) { $0.write(bytes) } }
    }
    if let content { kept.writeField(changed) { $0 += content } }
    return MemberRecord(bytes: kept)
  }

  /// Returns a newer version of this record, which the member that it describes can publish. Fields that this version
  /// does not know are kept.
  package func with(
    incarnation: UInt64? = nil, seniority: UInt64? = nil, salt: UInt64? = nil, endpoint: Endpoint? = nil,
    tags: [String: String]? = nil,
    supersedes: NodeID?? = nil, flags: MemberFlags? = nil, metadata: MetadataStamp? = nil, reign: TermClaim?? = nil,
    marker: UInt64? = nil
  ) -> MemberRecord {
    let known = MemberRecord(
      id: id, incarnation: incarnation ?? self.incarnation, seniority: seniority ?? self.seniority, role: role,
      versions: versions, salt: salt ?? self.salt, endpoint: endpoint ?? self.endpoint, name: name,
      tags: tags ?? self.tags,
      supersedes: supersedes ?? self.supersedes, flags: flags ?? self.flags, metadata: metadata ?? self.metadata,
      reign: reign ?? self.reign, rules: rules, release: release, marker: marker ?? self.marker)
    let unknown = unknownFields
    return unknown.isEmpty ? known : MemberRecord(bytes: known.bytes + unknown)
  }
}

/// The values of a record, decoded from its bytes.
extension MemberRecord {
  package var id: NodeID { NodeID(high: integer(at: 0), low: integer(at: 8)) }
  package var incarnation: UInt64 { integer(at: Self.incarnationOffset) }
  package var seniority: UInt64 {
    var value: UInt64 = 0
    for offset in (Self.bodyOffset..<fixedOffset).reversed() { value = value << 7 | UInt64(bytes[offset] & 0x7F) }
    return value
  }
  /// The member's role. An unknown role of a later version counts as `observer`.
  package var role: MemberRole { MemberRole(rawValue: bytes[fixedOffset]) ?? .observer }
  package var versions: WireVersionRange {
    WireVersionRange(lowest: bytes[fixedOffset + 1], highest: bytes[fixedOffset + 2])
  }
  package var salt: UInt64 { integer(at: fixedOffset + 3) }
  package var endpoint: Endpoint {
    let offset = endpointOffset + 1
    guard isV6 else {
      return Endpoint(v4: integer(at: offset), port: integer(at: offset + 4))
    }
    return Endpoint(v6High: integer(at: offset), low: integer(at: offset + 8), port: integer(at: offset + 16))
  }
  package var name: String { String(decoding: bytes[nameRange], as: UTF8.self) }
  /// A stable hash of the name, by which the member table finds members.
  package var nameHash: UInt64 { StableHash.hash(of: bytes.rawSpan.extracting(nameRange)) }

  package var tags: [String: String] {
    var tags: [String: String] = [:]
    eachField(FieldTag.recordTag) { field throws(WireError) in
      let name = try field.readString(limit: RecordLimits.tagBytes)
      tags[name] = try field.readString(limit: RecordLimits.tagBytes)
    }
    return tags
  }

  /// The region and the zone of the member, read from its tags without an allocation.
  package var location: MemberLocation {
    var location = MemberLocation()
    eachField(FieldTag.recordTag) { field throws(WireError) in try location.read(tag: &field) }
    return location
  }

  package var supersedes: NodeID? {
    var found: NodeID?
    eachField(FieldTag.recordSupersedes) { field throws(WireError) in found = try field.readNodeID() }
    return found
  }

  /// Version, length and hash of the metadata of the member that this record describes; nil if it never had any.
  package var metadata: MetadataStamp? {
    var found: MetadataStamp?
    eachField(FieldTag.recordMetadata) { field throws(WireError) in found = try MetadataStamp(from: &field) }
    return found
  }

  package var flags: MemberFlags {
    var found: MemberFlags = []
    eachField(FieldTag.recordFlags) { field throws(WireError) in found = MemberFlags(rawValue: try field.readUInt8()) }
    return found
  }

  /// Hash of the settings by which the member that this record describes chooses a coordinator; 0 for the defaults.
  package var rules: UInt64 {
    var found: UInt64 = 0
    eachField(FieldTag.recordRules) { field throws(WireError) in found = try field.readUInt64() }
    return found
  }

  var profile: ElectionProfile? {
    var found: ElectionProfile?
    eachField(FieldTag.recordProfile) { field throws(WireError) in found = try ElectionProfile(from: &field) }
    return found
  }

  package var condition: MemberCondition {
    var found = MemberCondition()
    eachField(FieldTag.recordCondition) { field throws(WireError) in found = try MemberCondition(from: &field) }
    return found
  }

  /// The name of the member's coordinator policy; nil if its record does not tell.
  var policy: String? {
    var found: String?
    eachField(FieldTag.recordPolicy) { field throws(WireError) in
      found = try field.readString(limit: Self.bodyLimit)
    }
    return found
  }

  /// The length of the record as an update with its field, in bytes; up to eight bytes too many.
  var updateBytes: Int { bytes.count }

  /// The UID of the member's cluster; nil if the member has not published one.
  package var cluster: ClusterUID? {
    var found: ClusterUID?
    eachField(FieldTag.recordCluster) { field throws(WireError) in found = ClusterUID(try field.readUInt64()) }
    return found
  }

  /// Whether the member says that no TCP connection between it and others works.
  package var lacksStreams: Bool {
    var found = false
    eachField(FieldTag.recordNoStreams) { _ throws(WireError) in found = true }
    return found
  }

  var partitions: PartitionMapSummary? {
    var found: PartitionMapSummary?
    eachField(FieldTag.recordPartitions) { field throws(WireError) in found = try PartitionMapSummary(from: &field) }
    return found
  }

  /// Half of the NodeID of the first process that has used the member's state file. If two running processes have the
  /// same origin, one has a copy of the other's file.
  var origin: UInt64 {
    var found = id.low
    eachField(FieldTag.recordOrigin) { field throws(WireError) in found = try field.readUInt64() }
    return found
  }

  /// The release of Shoal that the member runs, such as `0.3.0`; nil for releases before 0.3.
  package var release: String? {
    var found: String?
    eachField(FieldTag.recordRelease) { field throws(WireError) in found = try field.readString(limit: 32) }
    return found
  }

  /// The claim of the member that this record describes to be the coordinator; nil while it does not coordinate.
  package var reign: TermClaim? {
    var found: TermClaim?
    eachField(FieldTag.recordTerm) { field throws(WireError) in found = try TermClaim(from: &field) }
    return found
  }

  /// The number of the latest marker that the member has spread to trace gossip; 0 before its first one.
  package var marker: UInt64 {
    var found: UInt64 = 0
    eachField(FieldTag.recordMarker) { field throws(WireError) in found = try field.readVarint() }
    return found
  }

  /// Whether the member says that it runs without placement.
  var lacksPlacement: Bool {
    var found = false
    eachField(FieldTag.recordNoPlacement) { _ throws(WireError) in found = true }
    return found
  }

  /// The member's settings of placement that must agree, in a form that the core only compares; nil if it tells none.
  package var placementSettings: UInt64? {
    var found: UInt64?
    eachField(FieldTag.recordPlacement) { field throws(WireError) in found = try field.readUInt64() }
    return found
  }

  /// The name of the member's election strategy; nil for the built-in rule.
  var election: String? {
    var found: String?
    eachField(FieldTag.recordElection) { field throws(WireError) in
      found = try field.readString(limit: RecordLimits.nameBytes)
    }
    return found
  }

  /// The member's certificate and the signed key of its process, not verified; nil for a member without an identity.
  package var credential: [UInt8]? {
    var found: [UInt8]?
    eachField(FieldTag.recordCredential) { field throws(WireError) in found = try field.readBytes(field.remaining) }
    return found
  }

  /// Calls `body` with the bytes of the member's name and credential, without copying them. False without a credential.
  package func checkCredential(_ body: (_ name: RawSpan, _ credential: inout ByteReader) throws(WireError) -> Bool)
    -> Bool
  {
    var isValid = false
    eachField(FieldTag.recordCredential) { field throws(WireError) in
      isValid = false
      isValid = try body(bytes.rawSpan.extracting(nameRange), &field)
    }
    return isValid
  }

  /// The encoded record without its NodeID and incarnation, as on the wire.
  package var body: ArraySlice<UInt8> { bytes[Self.bodyOffset...] }

  /// The fields of a later version that this version does not know, unchanged.
  private var unknownFields: [UInt8] {
    var fields: [UInt8] = []
    eachField { tag, content throws(WireError) in
      guard tag > FieldTag.recordMarker else { return }
      let bytes = try content.readSpan(content.remaining)
      fields.writeField(tag) { $0.write(bytes) }
    }
    return fields
  }

  // MARK: Offsets of the values in the record's bytes

  /// Where in the record's bytes the role, the versions and the salt begin. They follow the seniority, whose length
  /// varies.
  @inline(__always) private var fixedOffset: Int { Int(bytes[Self.indexOffset]) }

  private var endpointOffset: Int { fixedOffset + 11 }
  private var isV6: Bool { bytes[endpointOffset] == Endpoint.Family.v6.rawValue }

  /// Where in the record's bytes the member's name is. It has at most `RecordLimits.nameBytes` bytes, so its length
  /// takes one byte.
  @inline(__always) private var nameRange: Range<Int> {
    let offset = Int(bytes[Self.indexOffset + 1])
    return offset + 1..<offset + 1 + Int(bytes[offset])
  }

  @inline(__always) private func integer<Value: FixedWidthInteger & BitwiseCopyable>(at offset: Int) -> Value {
    // Safe: the bounds are checked, and every bit pattern is an integer.
    Value(bigEndian: unsafe bytes.rawSpan.unsafeLoadUnaligned(fromByteOffset: offset, as: Value.self))
  }

  @inline(__always) private func eachField(_ tag: UInt8, _ body: (inout ByteReader) throws(WireError) -> Void) {
    guard tag >= 16 || (integer(at: Self.indexOffset + 2) as UInt16) & 1 << tag != 0 else { return }
    eachField { found, content throws(WireError) in if found == tag { try body(&content) } }
  }

  private func eachField(_ body: (_ tag: UInt8, inout ByteReader) throws(WireError) -> Void) {
    Self.eachField(in: bytes.rawSpan.extracting(nameRange.upperBound..<bytes.count), body)
  }

  private static func eachField(in fields: RawSpan, _ body: (_ tag: UInt8, inout ByteReader) throws(WireError) -> Void)
  {
    var reader = ByteReader(fields)
    do throws(WireError) {
      while let field = try reader.nextField() {
        var content = ByteReader(field.bytes)
        do throws(WireError) { try body(field.tag, &content) } catch { continue }
      }
    } catch { assertionFailure("a record was made of bytes that were not validated: \(error)") }
  }
}
