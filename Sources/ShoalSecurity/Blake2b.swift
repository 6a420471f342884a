import CSodium

/// BLAKE2b with 32 bytes of output. Each use has its own text (`personal`, at most 16 bytes), so that equal input gives
/// another hash for each use.
package enum Blake2b {
  package static func hash(_ input: [UInt8], personal: String) -> [UInt8] {
    unsafe input.withUnsafeBytes { unsafe hash($0, personal: personal) }
  }

  static func hash(_ input: UnsafeRawBufferPointer, personal: String) -> [UInt8] {
    unsafe withHash(of: input, personal: personal) { unsafe Array($0) }
  }

  /// Calls `body` with the hash, which is wiped afterwards. Allocates nothing.
  static func withHash<Result>(
    of input: UnsafeRawBufferPointer, personal: String, _ body: (UnsafeRawBufferPointer) -> Result
  ) -> Result {
    _ = Sodium.isReady
    // Safe: the buffer holds the output, the salt and the personal text, and is used only within the closure.
    return unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 64) { buffer in
      unsafe buffer.initialize(repeating: 0)
      guard let output = buffer.baseAddress else { preconditionFailure("a buffer of 64 bytes has no address") }
      for (place, byte) in personal.utf8.prefix(16).enumerated() { unsafe buffer[48 + place] = byte }
      _ = unsafe crypto_generichash_blake2b_salt_personal(
        output, 32, unsafe input.baseAddress?.assumingMemoryBound(to: UInt8.self), UInt64(input.count), nil, 0,
        output + 32, output + 48)
      defer { unsafe sodium_memzero(output, 32) }
      return unsafe body(UnsafeRawBufferPointer(start: output, count: 32))
    }
  }
}
