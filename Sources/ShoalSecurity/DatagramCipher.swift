import CSodium
import ShoalCore

/// Encrypts and decrypts single datagrams with XChaCha20-Poly1305. Decrypting works in place.
///
/// The nonce is the envelope's handle ‖ salt ‖ counter. The associated data are version, channel and key id, then two
/// parts that are not sent: the hash of the cluster id, and the receiver. Nothing is allocated for a datagram.
struct DatagramCipher {
  private static let nonceOffset = 5
  private static let clusterBytes = 16
  private static let receiverOffset = nonceOffset + clusterBytes

  /// Associated data: version and channel ‖ key id ‖ cluster ‖ receiver. All but the cluster are filled in for each
  /// datagram.
  private var associated: [UInt8]

  init(clusterID: String) {
    let cluster = Blake2b.hash(Array(clusterID.utf8), personal: "shoal cluster")
    associated =
      [UInt8](repeating: 0, count: Self.nonceOffset) + cluster[..<Self.clusterBytes] + [UInt8](repeating: 0, count: 16)
  }

  /// Writes a sealed datagram to `output`, which the caller has checked to be long enough.
  ///
  /// - Returns: whether it was sealed.
  mutating func seal(
    _ plaintext: UnsafeRawBufferPointer, _ envelope: DatagramEnvelope, key: DatagramKey, receiver: NodeID,
    into output: UnsafeMutableRawBufferPointer
  ) -> Bool {
    guard let base = output.baseAddress else { return false }
    unsafe envelope.write(to: output)
    unsafe fillAssociated(from: UnsafeRawBufferPointer(output), receiver: receiver)
    let bytes = unsafe base.assumingMemoryBound(to: UInt8.self)
    let message = unsafe plaintext.baseAddress?.assumingMemoryBound(to: UInt8.self)
    let result = unsafe key.withPointer { secret in
      unsafe associated.withUnsafeBufferPointer { data in
        // Safe: the output holds header, plaintext and tag; the nonce lies inside the header just written.
        unsafe crypto_aead_xchacha20poly1305_ietf_encrypt(
          bytes + DatagramEnvelope.headerBytes, nil, message, UInt64(plaintext.count), data.baseAddress,
          UInt64(data.count), nil, bytes + Self.nonceOffset, secret)
      }
    }
    return result == 0
  }

  /// Opens a datagram that is at least as long as header and tag.
  ///
  /// - Returns: the range of the plaintext; nil when the datagram is not authentic.
  mutating func open(_ datagram: UnsafeMutableRawBufferPointer, key: DatagramKey, receiver: NodeID) -> Range<Int>? {
    guard let base = datagram.baseAddress else { return nil }
    unsafe fillAssociated(from: UnsafeRawBufferPointer(datagram), receiver: receiver)
    let bytes = unsafe base.assumingMemoryBound(to: UInt8.self)
    let sealedBytes = datagram.count - DatagramEnvelope.headerBytes
    let result = unsafe key.withPointer { secret in
      unsafe associated.withUnsafeBufferPointer { data in
        // Safe: the library can decrypt in place, and the plaintext is shorter than the ciphertext.
        unsafe crypto_aead_xchacha20poly1305_ietf_decrypt(
          bytes + DatagramEnvelope.headerBytes, nil, nil, bytes + DatagramEnvelope.headerBytes, UInt64(sealedBytes),
          data.baseAddress, UInt64(data.count), bytes + Self.nonceOffset, secret)
      }
    }
    guard result == 0 else { return nil }
    return DatagramEnvelope.headerBytes..<datagram.count - DatagramEnvelope.tagBytes
  }

  private mutating func fillAssociated(from header: UnsafeRawBufferPointer, receiver: NodeID) {
    unsafe associated.withUnsafeMutableBytes { data in
      for position in 0..<Self.nonceOffset { unsafe data[position] = unsafe header[position] }
      unsafe DatagramEnvelope.write(receiver.high, to: data, at: Self.receiverOffset, count: 8)
      unsafe DatagramEnvelope.write(receiver.low, to: data, at: Self.receiverOffset + 8, count: 8)
    }
  }
}

/// The key of one datagram: a cluster key, or the key that two members derive from it and from their shared secret.
struct DatagramKey {
  let cluster: ClusterKey
  var pair: PairwisePeerKeys.Pair?

  /// Calls `body` with the 32 bytes of the key.
  fileprivate func withPointer(_ body: (UnsafePointer<UInt8>) -> Int32) -> Int32 {
    unsafe cluster.secret.withPointer { secret in
      guard let pair else { return unsafe body(secret) }
      var key: (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)
      return unsafe withUnsafeMutablePointer(to: &key) { key in
        let bytes = unsafe UnsafeMutableRawPointer(key).assumingMemoryBound(to: UInt8.self)
        defer { unsafe sodium_memzero(bytes, SecretBytes.count) }
        // Safe: the output, the cluster key and the shared secret have 32 bytes each.
        let count = SecretBytes.count
        _ = unsafe crypto_generichash_blake2b(bytes, count, secret, UInt64(count), pair.secret.bytes, count)
        return unsafe body(bytes)
      }
    }
  }
}
