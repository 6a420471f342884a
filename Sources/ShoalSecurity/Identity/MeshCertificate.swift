import ShoalCore

/// A CA's signed statement that a public key belongs to a name and a role in one cluster, for a limited time.
public struct MeshCertificate: Sendable, Hashable {
  /// What the holder of a certificate may do.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Role: String, Sendable, Hashable, CaseIterable {
    /// May join the cluster under the certificate's name, or connect as a client.
    case member
    /// May connect as a `MeshClient`. Cannot join, vote, evict, ban or change keys.
    case client
  }

  /// The name of the member or client. Bans refer to it.
  public let name: String
  /// What the holder may do.
  public let role: Role
  /// The cluster in which the certificate is valid.
  public let clusterID: String
  /// The second in which the certificate was issued, and its last second, since 1970.
  package let validity: ClosedRange<UInt64>
  let holder: [UInt8]
  let authority: UInt32
  var signature: [UInt8]

  /// Times in certificates are below this number of seconds since 1970, which is after the year 3000.
  static let timeLimit: UInt64 = 1 << 35
  private static let format: UInt8 = 1

  /// The second from which renewal is due: the start of the last fifth of the validity period.
  package var renewalTime: UInt64 { validity.upperBound - UInt64(validity.count / 5) }

  /// The `id` of the CA that has signed the certificate.
  public var authorityID: String { ClusterKey.ID(raw: authority).description }

  /// The certificate as text, which is public. Append it to the file that has its secret key.
  public var text: String {
    var bytes = subject
    writeTerms(to: &bytes)
    return "# \(role) \(name) of cluster \(clusterID), valid until \(UTCTime.text(validity.upperBound)), "
      + "signed by CA \(authorityID)\n" + KeyTextEncoding.certificate.line(bytes + signature)
  }

  /// The bytes that the CA signs.
  var signedBytes: [UInt8] {
    var bytes = subject
    writeTerms(to: &bytes)
    return bytes
  }

  private var subject: [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeString(clusterID)
    writeName(to: &bytes)
    return bytes
  }

  func writeName(to bytes: inout [UInt8]) {
    bytes.write(UInt8(role == .member ? 1 : 2))
    bytes.writeString(name)
  }

  func writeTerms(to bytes: inout [UInt8]) {
    bytes.write(Self.format)
    bytes.write(authority)
    bytes.writeVarint(validity.lowerBound)
    bytes.writeVarint(validity.upperBound)
    bytes += holder
  }
}

extension MeshCertificate {
  /// Reads a certificate from its `text`. Of several certificates, the last one counts.
  ///
  /// - Throws: `KeyError` when the text has no certificate, or a damaged one. The signature is not checked.
  public init(text: String) throws(KeyError) {
    let bytes = try KeyTextEncoding.certificate.last(in: text)
    var reader = ByteReader(bytes.rawSpan)
    do throws(WireError) {
      let clusterID = try reader.readString(limit: RecordLimits.nameBytes)
      try self.init(namedIn: &reader, clusterID: clusterID)
    } catch { throw .damaged }
    guard reader.isAtEnd else { throw .damaged }
  }

  /// Reads role, name, terms and signature.
  init(namedIn reader: inout ByteReader, clusterID: String) throws(WireError) {
    let (role, name) = (try reader.readUInt8(), try reader.readString(limit: RecordLimits.nameBytes))
    guard role == 1 || role == 2, !name.isEmpty else { throw .malformed }
    try self.init(termsIn: &reader, name: name, role: role == 1 ? .member : .client, clusterID: clusterID)
  }

  /// Reads terms and signature. A member's record holds no more, since the other values are known.
  init(termsIn reader: inout ByteReader, name: String, role: Role, clusterID: String) throws(WireError) {
    let (authority, validity) = try Self.readTerms(&reader)
    let holder = try reader.readBytes(SigningKey.publicBytes)
    self.init(
      name: name, role: role, clusterID: clusterID, validity: validity, holder: holder, authority: authority,
      signature: try reader.readBytes(SigningKey.signatureBytes))
  }

  /// Reads the terms up to the holder's key.
  static func readTerms(_ reader: inout ByteReader) throws(WireError) -> (
    authority: UInt32, validity: ClosedRange<UInt64>
  ) {
    guard try reader.readUInt8() == format else { throw .malformed }
    let (authority, first, last) = (try reader.readUInt32(), try reader.readVarint(), try reader.readVarint())
    guard first <= last, last < timeLimit else { throw .malformed }
    return (authority, first...last)
  }
}

/// Writes times for people, without a calendar library.
package enum UTCTime {
  /// Returns a number of seconds since 1970 in the form `2026-01-31T09:30:00Z`.
  package static func text(_ time: UInt64) -> String {
    let seconds = Int(min(time, MeshCertificate.timeLimit))
    var (year, month, day) = (1970, 0, seconds / 86_400)
    var lengths: [Int] {
      let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
      return [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    }
    while day >= lengths.reduce(0, +) { (day, year) = (day - lengths.reduce(0, +), year + 1) }
    while day >= lengths[month] { (day, month) = (day - lengths[month], month + 1) }
    func two(_ number: Int) -> String { (number < 10 ? "0" : "") + String(number) }
    return "\(year)-\(two(month + 1))-\(two(day + 1))T"
      + "\(two(seconds / 3_600 % 24)):\(two(seconds / 60 % 60)):\(two(seconds % 60))Z"
  }
}
