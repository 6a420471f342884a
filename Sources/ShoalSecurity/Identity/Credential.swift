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
  package init?(of record: Record, clusterID: String) {
    guard let bytes = record.credential else { return nil }
    var reader = ByteReader(bytes.rawSpan)
    guard
      let certificate = try? MeshCertificate(termsIn: &reader, name: record.name, role: .member, clusterID: clusterID),
      let credential = try? Credential(certificate, &reader), credential.nodeID == record.id
    else { return nil }
    self = credential
  }

  package var nodeID: NodeID {
    var bytes = processKey
    certificate.writeName(to: &bytes)
    let hash = Blake2b.hash(bytes, personal: "shoal node id")
    func number(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
    return NodeID(high: number(hash[..<8]) | 1, low: number(hash[8..<16]))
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
