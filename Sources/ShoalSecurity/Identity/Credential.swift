package import ShoalCore

/// What a process shows to prove who it is: its certificate, and its process key, signed with the certificate's key.
///
/// ```
/// CA ── signs ──▶ certificate ── signs ──▶ process key ── hash, with role and name ──▶ NodeID
/// ```
/// A process key is an X25519 key that a process draws at its start and never stores. It encrypts, and the identity's
/// key only signs. So a renewed certificate changes no encryption key, and a stolen identity decrypts no traffic. The
/// NodeID is a hash of the process key, so that no other process can prove it.
package struct Credential: Sendable, Equatable {
  package let certificate: MeshCertificate
  let processKey: [UInt8]
  private let signature: [UInt8]

  init(_ identity: MeshIdentity, processKey: [UInt8]) {
    (certificate, self.processKey) = (identity.certificate, processKey)
    signature = identity.secret.key.sign(processKey + certificate.signedBytes, as: .process)
  }

  private init(_ certificate: MeshCertificate, _ reader: inout ByteReader) throws(WireError) {
    self.certificate = certificate
    processKey = try reader.readBytes(KeyPair.keyBytes)
    signature = try reader.readBytes(SigningKey.signatureBytes)
  }

  /// Reads what `write` has written. Checks no signature.
  package init(from reader: inout ByteReader, clusterID: String) throws(WireError) {
    try self.init(try MeshCertificate(namedIn: &reader, clusterID: clusterID), &reader)
  }

  /// Reads the credential in a member's record. Checks no signature. Nil when the record has none, or when the
  /// credential does not belong to the record's NodeID and name.
  package init?(of record: MemberRecord, clusterID: String) {
    guard let bytes = record.credential else { return nil }
    var reader = ByteReader(bytes.rawSpan)
    guard
      let certificate = try? MeshCertificate(termsIn: &reader, name: record.name, role: .member, clusterID: clusterID),
      let credential = try? Credential(certificate, &reader), credential.nodeID == record.id
    else { return nil }
    self = credential
  }

  /// Whether `init(of:clusterID:)` would succeed. Every member asks this about every record, so it allocates nothing.
  static func belongs(to record: MemberRecord) -> Bool {
    record.checkCredential { name, reader throws(WireError) in
      _ = try MeshCertificate.readTerms(&reader)
      _ = try reader.readSpan(SigningKey.publicBytes + SigningKey.signatureBytes)
      let processKey = try reader.readSpan(KeyPair.keyBytes)
      _ = try reader.readSpan(SigningKey.signatureBytes)
      return nodeID(processKey: processKey, role: .member, name: name) == record.id
    }
  }

  package var nodeID: NodeID {
    let name = Array(certificate.name.utf8)
    return Self.nodeID(processKey: processKey.rawSpan, role: certificate.role, name: name.rawSpan)
  }

  /// Hashes the process key, and the role and the name as `MeshCertificate.writeName` writes them.
  private static func nodeID(processKey: RawSpan, role: MeshCertificate.Role, name: RawSpan) -> NodeID {
    let nameOffset = processKey.byteCount + 2
    // Safe: all bytes of the buffer are written before they are read, and it is used only within the closure.
    return unsafe withUnsafeTemporaryAllocation(byteCount: nameOffset + name.byteCount, alignment: 1) { input in
      unsafe processKey.withUnsafeBytes { unsafe input.copyMemory(from: $0) }
      unsafe input[nameOffset - 2] = role == .member ? 1 : 2
      unsafe input[nameOffset - 1] = UInt8(truncatingIfNeeded: name.byteCount)
      unsafe name.withUnsafeBytes {
        unsafe UnsafeMutableRawBufferPointer(rebasing: input[nameOffset...]).copyMemory(from: $0)
      }
      return unsafe Blake2b.withHash(of: UnsafeRawBufferPointer(input), personal: "shoal node id") { hash in
        NodeID(
          high: UInt64(bigEndian: unsafe hash.loadUnaligned(as: UInt64.self)) | 1,
          low: UInt64(bigEndian: unsafe hash.loadUnaligned(fromByteOffset: 8, as: UInt64.self)))
      }
    }
  }

  /// The credential as a member's record holds it: without name, role and cluster.
  package var recordField: [UInt8] {
    var bytes: [UInt8] = []
    certificate.writeTerms(to: &bytes)
    return bytes + certificate.signature + processKey + signature
  }

  package func write(to bytes: inout [UInt8]) {
    certificate.writeName(to: &bytes)
    bytes += recordField
  }

  /// Whether the certificate's holder has signed the process key.
  var isSignedByHolder: Bool {
    SigningKey.verify(signature, of: processKey + certificate.signedBytes, as: .process, by: certificate.holder)
  }
}
