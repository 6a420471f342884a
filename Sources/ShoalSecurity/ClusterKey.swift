import CSodium

/// The key that a cluster shares: 32 bytes. Every process that holds it is trusted.
///
/// The key is never printed: `description` shows only its public id.
public struct ClusterKey: Sendable, CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
  /// The public name of a key, which does not reveal the key: the first 4 bytes of its BLAKE2b hash.
  public struct ID: Hashable, Sendable, CustomStringConvertible {
    package let raw: UInt32

    /// Reads the id of a key from its eight hexadecimal digits, as `description` writes them; nil for anything else.
    public init?(_ text: String) {
      guard text.utf8.count == 8, let raw = UInt32(text, radix: 16) else { return nil }
      self.raw = raw
    }

    init(raw: UInt32) { self.raw = raw }

    public var description: String {
      let digits = String(raw, radix: 16)
      return String(repeating: "0", count: 8 - digits.utf8.count) + digits
    }
  }

  /// Names the key, in logs and in datagrams, without revealing it.
  public let id: ID
  let secret: SecretBytes

  /// Reads a key as `shoal keygen` prints it: base64 of 32 bytes; white space around it is ignored.
  ///
  /// - Throws: `KeyError`, which says what is wrong and never repeats the text.
  public init(base64 text: String) throws(KeyError) {
    var decoded = [UInt8](repeating: 0, count: 256)
    var count = 0
    let characters = text.utf8.filter { !($0 == 0x20 || (0x09...0x0D).contains($0)) }.map {
      CChar(truncatingIfNeeded: $0)
    }
    guard !characters.isEmpty else { throw KeyError(message: "the key is empty") }
    guard Sodium.isReady else { throw .noMemory }
    let result = unsafe sodium_base642bin(
      &decoded, decoded.count, characters, characters.count, nil, &count, nil,
      Int32(sodium_base64_VARIANT_ORIGINAL))
    defer { Sodium.wipe(&decoded) }
    guard result == 0 else { throw KeyError(message: "the key is not base64") }
    guard count == SecretBytes.count else {
      throw KeyError(message: "the key has \(count) bytes, but must have \(SecretBytes.count)")
    }
    var bytes = Array(decoded[..<count])
    defer { Sodium.wipe(&bytes) }
    try self.init(bytes: bytes)
  }

  package init(bytes: [UInt8]) throws(KeyError) {
    guard let secret = SecretBytes(copying: bytes) else { throw .noMemory }
    self.secret = secret
    id = Self.id(of: secret)
  }

  /// A new random key.
  public static func generate() throws(KeyError) -> ClusterKey {
    var bytes = Sodium.randomBytes(SecretBytes.count)
    defer { Sodium.wipe(&bytes) }
    return try ClusterKey(bytes: bytes)
  }

  /// A key that is public and hides nothing, for members that are configured to be insecure.
  package static func insecure() throws(KeyError) -> ClusterKey {
    try ClusterKey(
      bytes: Blake2b.hash(Array("shoal insecure: everybody has this key".utf8), personal: "shoal insecure"))
  }

  /// The key as base64 text. Store it where only the cluster's members can read it.
  public var base64: String {
    var text = [CChar](repeating: 0, count: 64)
    unsafe secret.withPointer { pointer in
      _ = unsafe sodium_bin2base64(
        &text, text.count, pointer, SecretBytes.count, Int32(sodium_base64_VARIANT_ORIGINAL))
    }
    return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  public var description: String { "ClusterKey(id: \(id))" }
  public var debugDescription: String { description }
  public var customMirror: Mirror { Mirror(self, children: ["id": id.description]) }

  private static func id(of secret: SecretBytes) -> ID {
    let hash = unsafe secret.withPointer { pointer in
      unsafe Blake2b.hash(UnsafeRawBufferPointer(start: pointer, count: SecretBytes.count), personal: "shoal key id")
    }
    return ID(raw: hash[..<4].reduce(0) { $0 << 8 | UInt32($1) })
  }
}

/// A problem with a key, described for an operator. The text never contains the key.
public struct KeyError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What is wrong with the key, and what to do.
  public let message: String
  public var description: String { message }

  package init(message: String) { self.message = message }

  static let noMemory = KeyError(message: "cannot lock memory for the key; raise the limit (ulimit -l)")
}
