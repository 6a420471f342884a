import ShoalCore

/// The latest decision about one name: a ban, or its end. A member or a CA has made it, and each has its own entry.
///
/// A member's entry is not signed, and is accepted only from members. A CA's entry is signed, so no member can undo it.
package struct BanEntry: Sendable, Hashable {
  /// Which certificates of the name are refused.
  package enum Scope: UInt8, Sendable, Comparable {
    /// The ban was lifted.
    case nothing = 0
    /// The ban was lifted for certificates that were issued at `since` or later.
    case earlierCertificates = 1
    case everything = 2

    package static func < (first: Scope, second: Scope) -> Bool { first.rawValue < second.rawValue }
  }

  package let name: String
  package let scope: Scope
  /// When the ban began, in seconds since 1970.
  package let since: UInt64
  /// The time of the decision, in milliseconds since 1970. The later decision wins.
  package let version: UInt64
  /// The CA's signature; empty for a member's entry.
  private var signature: [UInt8] = []

  package init(name: String, scope: Scope, since: UInt64, version: UInt64) {
    (self.name, self.scope, self.since, self.version) = (name, scope, since, version)
  }

  package var isSigned: Bool { !signature.isEmpty }

  package func refuses(_ certificate: MeshCertificate) -> Bool {
    guard name.utf8.elementsEqual(certificate.name.utf8) else { return false }
    return scope == .everything || scope == .earlierCertificates && certificate.validity.lowerBound < since
  }

  /// Whether this decision replaces another one about the same name. Of two simultaneous decisions, the stricter wins.
  func replaces(_ other: BanEntry) -> Bool { (version, scope, since) > (other.version, other.scope, other.since) }

  // MARK: Signatures of a CA

  package func signed(by authority: MeshAuthority, clusterID: String) -> BanEntry {
    var entry = self
    entry.signature = authority.key.sign(signedBytes(clusterID), as: .ban)
    return entry
  }

  package func isSigned(byOneOf authorities: [MeshAuthority.PublicKey], clusterID: String) -> Bool {
    authorities.contains { SigningKey.verify(signature, of: signedBytes(clusterID), as: .ban, by: $0.bytes) }
  }

  private func signedBytes(_ clusterID: String) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeString(clusterID)
    BanEntry(name: name, scope: scope, since: since, version: version).write(to: &bytes)
    return bytes
  }

  // MARK: Encoding

  func write(to bytes: inout [UInt8]) {
    bytes.writeString(name)
    bytes.write(scope.rawValue)
    bytes.writeVarint(since)
    bytes.writeVarint(version)
    bytes.write(UInt8(signature.count))
    bytes += signature
  }

  init(from reader: inout ByteReader) throws(WireError) {
    name = try reader.readString(limit: RecordLimits.nameBytes)
    guard let scope = Scope(rawValue: try reader.readUInt8()) else { throw .malformed }
    (self.scope, since, version) = (scope, try reader.readVarint(), try reader.readVarint())
    let length = Int(try reader.readUInt8())
    guard length == 0 || length == SigningKey.signatureBytes, since < MeshCertificate.timeLimit,
      version < TrustPolicy.versionLimit
    else { throw .malformed }
    signature = try reader.readBytes(length)
  }

  /// A signed entry as the content of a file.
  package var text: String {
    var bytes: [UInt8] = []
    write(to: &bytes)
    // The comment comes last, so that the text also works without its line breaks, as `curl -d` sends it.
    return KeyTextEncoding.ban.line(bytes)
      + "# \(scope == .everything ? "Bans" : "Lifts the ban of") \(name). Apply it with: shoal ban --signed FILE\n"
  }

  /// Reads a signed entry from its `text`. Checks no signature.
  package init(text: String) throws(KeyError) {
    let all = try KeyTextEncoding.ban.all(in: text)
    guard all.count == 1 else { throw KeyError(message: "it holds \(all.count) signed bans; apply them one at a time") }
    let bytes = all[0]
    var reader = ByteReader(bytes.rawSpan)
    guard let entry = try? BanEntry(from: &reader), entry.isSigned, reader.isAtEnd else { throw .damaged }
    self = entry
  }
}
