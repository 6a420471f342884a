package import ShoalCore

/// The decisions that all members of a cluster with identities share: whether identities are required, and the bans.
///
/// Two policies merge entry by entry, and the later decision wins. Members compare the digests of their policies in
/// every handshake and every datagram, so a member that missed a decision gets it from its next peer.
package struct TrustPolicy: Sendable, Equatable {
  /// The version of a setting that a process has from its configuration, before it has joined.
  package static let configured: UInt64 = 0
  /// The version of a setting with which a member has joined or founded its cluster. Higher versions are the times of
  /// operators' changes, in milliseconds since 1970.
  package static let settled: UInt64 = 1
  /// The most entries by members, and half as many by CAs, so that a policy fits in one frame. When the list is full,
  /// the oldest lifted ban is forgotten. If there is none, new bans are refused.
  package static let entryLimit = 256
  /// Versions are below this limit, which is beyond every clock.
  static let versionLimit: UInt64 = 1 << 48
  private static let format: UInt8 = 1

  package let version: UInt64
  private let wantsIdentities: Bool
  /// Sorted by name. A member's entry comes before a CA's.
  package let entries: [BanEntry]
  /// Whether processes without an identity are refused. A ban implies that, since it could be evaded otherwise.
  package let isRequired: Bool
  /// A hash of the whole policy, 16 bytes.
  package private(set) var digest: [UInt8] = []

  package init(isRequired: Bool, version: UInt64 = TrustPolicy.configured, entries: [BanEntry] = []) {
    (wantsIdentities, self.version) = (isRequired, version)
    self.entries = entries.sorted { first, second in
      first.name.utf8.elementsEqual(second.name.utf8)
        ? second.isSigned && !first.isSigned : first.name.utf8.lexicographicallyPrecedes(second.name.utf8)
    }
    self.isRequired = isRequired || entries.contains { $0.scope != .nothing }
    digest = Array(Blake2b.hash(encoded, personal: "shoal policy")[..<16])
  }

  package func entry(_ name: String, isSigned: Bool) -> BanEntry? {
    entries.first { $0.isSigned == isSigned && $0.name.utf8.elementsEqual(name.utf8) }
  }

  /// Returns the strictest entry that refuses a certificate.
  func ban(of certificate: MeshCertificate) -> BanEntry? {
    entries.lazy.filter { $0.refuses(certificate) }.max { $0.scope < $1.scope }
  }

  // MARK: Changes

  func keeping(_ isKept: (BanEntry) -> Bool) -> TrustPolicy {
    TrustPolicy(isRequired: wantsIdentities, version: version, entries: entries.filter(isKept))
  }

  package func requiring(_ isRequired: Bool, version: UInt64) -> TrustPolicy {
    TrustPolicy(isRequired: isRequired, version: version, entries: entries)
  }

  /// Returns the policy of a member that has joined or founded its cluster.
  package var asSettled: TrustPolicy { requiring(wantsIdentities, version: max(version, Self.settled)) }

  /// Adds the decisions of another policy that are later than the ones here.
  ///
  /// - Parameters:
  ///   - mayRequire: whether all members have identities. If both settings have one version, a requirement wins only
  ///     then. Otherwise one wrongly configured member could split a cluster that is moving to identities.
  ///   - isValid: decides about each new entry.
  package func merged(with other: TrustPolicy, mayRequire: Bool, isValid: (BanEntry) -> Bool) -> TrustPolicy {
    var all = entries
    for entry in other.entries {
      let place = all.firstIndex { $0.isSigned == entry.isSigned && $0.name.utf8.elementsEqual(entry.name.utf8) }
      guard place.map({ entry.replaces(all[$0]) }) ?? true, isValid(entry) else { continue }
      if let place { all[place] = entry } else { all.append(entry) }
    }
    let isTie = other.version == version && version != Self.configured && other.wantsIdentities && mayRequire
    let setting = other.version > version || isTie ? other : self
    return TrustPolicy(
      isRequired: setting.wantsIdentities, version: setting.version,
      entries: Self.cut(all.filter { !$0.isSigned }, to: Self.entryLimit)
        + Self.cut(all.filter(\.isSigned), to: Self.entryLimit / 2))
  }

  /// Keeps the oldest bans, and in the remaining room the latest lifted ones.
  private static func cut(_ entries: [BanEntry], to limit: Int) -> [BanEntry] {
    guard entries.count > limit else { return entries }
    let sorted = entries.sorted { ($0.version, $0.name) < ($1.version, $1.name) }
    return Array((sorted.filter { $0.scope != .nothing } + sorted.filter { $0.scope == .nothing }.reversed())[..<limit])
  }

  // MARK: Encoding, for other members and for the disk

  package var encoded: [UInt8] {
    var bytes = [Self.format, wantsIdentities ? 1 : 0]
    bytes.writeVarint(version)
    bytes.writeVarint(UInt64(entries.count))
    for entry in entries { entry.write(to: &bytes) }
    return bytes
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    guard try reader.readUInt8() == Self.format else { throw .malformed }
    let (setting, version, count) = (try reader.readUInt8(), try reader.readVarint(), try reader.readVarint())
    guard setting <= 1, version < Self.versionLimit, count <= Self.entryLimit * 3 / 2 else { throw .malformed }
    var entries: [BanEntry] = []
    for _ in 0..<count { entries.append(try BanEntry(from: &reader)) }
    self.init(isRequired: setting == 1, version: version, entries: entries)
  }

  /// Reads what `encoded` has written. Nil for anything else.
  package init?(encoded bytes: [UInt8]) {
    var reader = ByteReader(bytes.rawSpan)
    guard let policy = try? TrustPolicy(from: &reader) else { return nil }
    self = policy
  }
}
