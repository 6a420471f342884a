import ShoalCore

/// A certificate authority (CA): the secret key that signs the certificates of a cluster's members and clients.
///
/// Keep it offline. Members need only its `publicKey`. `description` never shows the secret.
public struct MeshAuthority: Sendable, CustomStringConvertible, CustomReflectable {
  /// The public key of a CA, with which members verify certificates.
  public struct PublicKey: Sendable, Hashable, CustomStringConvertible {
    let bytes: [UInt8]
    /// The first four bytes of the key's BLAKE2b hash. A certificate names its CA by them.
    let number: UInt32

    init(bytes: [UInt8]) {
      self.bytes = bytes
      number = Blake2b.hash(bytes, personal: "shoal ca id")[..<4].reduce(0) { $0 << 8 | UInt32($1) }
    }

    /// Reads all public keys in a text, such as several `ca.pub` files that were joined.
    ///
    /// - Throws: `KeyError` when the text has no public key of a CA, or a damaged one.
    public static func all(in text: String) throws(KeyError) -> [PublicKey] {
      let keys = try KeyTextEncoding.authority.all(in: text)
      guard keys.allSatisfy({ $0.count == SigningKey.publicBytes }) else { throw .damaged }
      return keys.map(PublicKey.init)
    }

    /// Eight hexadecimal digits that name the CA in certificates, errors and logs.
    public var id: String { ClusterKey.ID(raw: number).description }
    /// The content of the file `ca.pub`.
    public var text: String {
      "# Shoal CA \(id). Public: give it to all members.\n" + KeyTextEncoding.authority.line(bytes)
    }
    public var description: String { "CA \(id)" }
  }

  let key: SigningKey

  /// Creates a CA with a new random key.
  public static func generate() throws(KeyError) -> MeshAuthority { MeshAuthority(key: try SigningKey()) }

  private init(key: SigningKey) { self.key = key }

  /// Reads a CA from its `text`.
  ///
  /// - Throws: `KeyError`, which says what is wrong and never repeats the text.
  public init(text: String) throws(KeyError) {
    key = try SigningKey(seed: try KeyTextEncoding.authoritySecret.last(in: text))
  }

  /// The key that members need in order to trust this CA.
  public var publicKey: PublicKey { PublicKey(bytes: key.publicKey) }
  /// The content of the file `ca.key`, with the secret.
  public var text: String {
    "# Shoal CA \(publicKey.id). Secret: keep it offline.\n" + KeyTextEncoding.authoritySecret.line(key.secret.bytes)
  }
  public var description: String { "MeshAuthority(id: \(publicKey.id))" }
  public var customMirror: Mirror { Mirror(self, children: ["id": publicKey.id]) }

  /// Signs a certificate for a public key.
  ///
  /// - Parameter validity: the first and the last second of the certificate, since 1970.
  package func certify(
    _ holder: MeshIdentity.PublicKey, name: String, role: MeshCertificate.Role, clusterID: String,
    validity: ClosedRange<UInt64>
  ) throws(KeyError) -> MeshCertificate {
    try Self.require(name, as: "name")
    try Self.require(clusterID, as: "cluster")
    guard validity.upperBound < MeshCertificate.timeLimit else {
      throw KeyError(message: "the certificate would be valid beyond the year 3000; give a shorter time")
    }
    var certificate = MeshCertificate(
      name: name, role: role, clusterID: clusterID, validity: validity, holder: holder.bytes,
      authority: publicKey.number, signature: [])
    certificate.signature = key.sign(certificate.signedBytes, as: .certificate)
    return certificate
  }

  /// Throws for a name that no member or cluster can have.
  package static func require(_ name: String, as title: String) throws(KeyError) {
    guard !name.isEmpty, WireTextValidator.isValid(name, limit: RecordLimits.nameBytes) else {
      throw KeyError(
        message: "the \(title) \(name.debugDescription) must have 1 to 64 bytes, and no control characters")
    }
  }
}
