import CSodium
import ShoalCore

/// The secret of an Ed25519 key pair (RFC 8032), which signs certificates, process keys and bans.
struct SigningKey: Sendable {
  static let publicBytes = 32
  static let signatureBytes = 64

  private let seed: SecretBytes
  let publicKey: [UInt8]

  /// Derives a key pair from 32 secret bytes, or draws a new pair.
  init(seed given: [UInt8]? = nil) throws(KeyError) {
    var bytes = given ?? Sodium.randomBytes(SecretBytes.count)
    defer { Sodium.wipe(&bytes) }
    guard bytes.count == SecretBytes.count else { throw .damaged }
    guard let seed = SecretBytes(copying: bytes) else { throw .noMemory }
    self.seed = seed
    publicKey = Self.expand(seed).publicKey
  }

  var secret: WipedBytes { seed.copy }

  func sign(_ message: [UInt8], as purpose: SignaturePurpose) -> [UInt8] {
    let (signed, secret) = (purpose.prefix + message, Self.expand(seed).secret)
    var signature = [UInt8](repeating: 0, count: Self.signatureBytes)
    _ = unsafe crypto_sign_ed25519_detached(&signature, nil, signed, UInt64(signed.count), secret.bytes)
    return signature
  }

  static func verify(_ signature: [UInt8], of message: [UInt8], as purpose: SignaturePurpose, by key: [UInt8]) -> Bool {
    guard Sodium.isReady, signature.count == signatureBytes, key.count == publicBytes else { return false }
    let signed = purpose.prefix + message
    return unsafe crypto_sign_ed25519_verify_detached(signature, signed, UInt64(signed.count), key) == 0
  }

  private static func expand(_ seed: SecretBytes) -> (publicKey: [UInt8], secret: WipedBytes) {
    var publicKey = [UInt8](repeating: 0, count: publicBytes)
    var secret = [UInt8](repeating: 0, count: 64)
    _ = unsafe seed.withPointer { unsafe crypto_sign_ed25519_seed_keypair(&publicKey, &secret, $0) }
    return (publicKey, WipedBytes(secret))
  }
}

/// What a signature is for. The purpose is signed too, so that no signature can serve another purpose.
enum SignaturePurpose: String {
  case certificate = "shoal certificate 1"
  case process = "shoal process 1"
  case ban = "shoal ban 1"

  fileprivate var prefix: [UInt8] { Array(rawValue.utf8) + [0] }
}
