/// The secret key of one member or client, with its certificate.
///
/// `MeshAuthority.issue` creates both. To keep the secret on its machine, generate a `SecretKey` there, and let the CA
/// certify its public key. `description` never shows the secret.
public struct MeshIdentity: Sendable, CustomStringConvertible, CustomReflectable {
  /// The secret half of an identity.
  public struct SecretKey: Sendable, CustomStringConvertible, CustomReflectable {
    let key: SigningKey

    /// Creates a new random key.
    public static func generate() throws(KeyError) -> SecretKey { SecretKey(key: try SigningKey()) }

    private init(key: SigningKey) { self.key = key }

    /// Reads a key from its `text`, or from the text of an identity.
    ///
    /// - Throws: `KeyError`, which says what is wrong and never repeats the text.
    public init(text: String) throws(KeyError) { key = try SigningKey(seed: try KeyTextEncoding.secret.last(in: text)) }

    /// The key that a CA certifies.
    public var publicKey: PublicKey { PublicKey(bytes: key.publicKey) }
    /// The secret as text. Store it where only its member can read it.
    public var text: String { "# Secret: keep it on one machine.\n" + KeyTextEncoding.secret.line(key.secret.bytes) }
    public var description: String { "MeshIdentity.SecretKey" }
    public var customMirror: Mirror { Mirror(self, children: []) }
  }

  /// The public half of an identity.
  public struct PublicKey: Sendable, Hashable {
    let bytes: [UInt8]

    init(bytes: [UInt8]) { self.bytes = bytes }

    /// Reads a key from its `text`.
    ///
    /// - Throws: `KeyError` when the text has no public key, or a damaged one.
    public init(text: String) throws(KeyError) {
      bytes = try KeyTextEncoding.publicKey.last(in: text)
      guard bytes.count == SigningKey.publicBytes else { throw .damaged }
    }

    /// The key as one line of text.
    public var text: String { KeyTextEncoding.publicKey.line(bytes) }
  }

  /// The name, role and validity that a CA has signed.
  public let certificate: MeshCertificate
  let secret: SecretKey

  /// Joins a secret key and its certificate.
  ///
  /// - Throws: `KeyError` when the certificate was issued for another key.
  public init(_ secret: SecretKey, certificate: MeshCertificate) throws(KeyError) {
    guard certificate.holder == secret.key.publicKey else {
      throw KeyError(message: "the certificate of \(certificate.name) was issued for another secret key")
    }
    (self.secret, self.certificate) = (secret, certificate)
  }

  /// Reads an identity from its `text`, as `shoal ca issue` writes it.
  ///
  /// - Throws: `KeyError`, which says what is wrong and never repeats the text.
  public init(text: String) throws(KeyError) {
    try self.init(try SecretKey(text: text), certificate: try MeshCertificate(text: text))
  }

  /// The content of an identity file, with the secret.
  public var text: String { secret.text + certificate.text }
  public var description: String { "MeshIdentity(name: \(certificate.name))" }
  public var customMirror: Mirror { Mirror(self, children: ["name": certificate.name]) }
}
