import CSodium

/// A key pair of X25519 (RFC 7748).
package struct KeyPair {
  static let keyBytes = 32

  private let secret: WipedBytes
  let publicKey: [UInt8]

  /// Draws a fresh pair, or derives it from a given secret, for published test vectors and simulations.
  package init(secret given: [UInt8]? = nil) {
    secret = WipedBytes(given ?? Sodium.randomBytes(32))
    var output = [UInt8](repeating: 0, count: 32)
    _ = unsafe crypto_scalarmult_curve25519_base(&output, secret.bytes)
    publicKey = output
  }

  init(secret: WipedBytes, publicKey: [UInt8]) { (self.secret, self.publicKey) = (secret, publicKey) }

  /// Returns the secret that both sides share; nil when the peer's key is invalid, because it makes the secret zero.
  func shared(with peer: [UInt8]) -> [UInt8]? {
    guard peer.count == 32 else { return nil }
    var output = [UInt8](repeating: 0, count: 32)
    return unsafe crypto_scalarmult_curve25519(&output, secret.bytes, peer) == 0 ? output : nil
  }
}
