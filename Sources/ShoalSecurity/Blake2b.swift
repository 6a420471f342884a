import CSodium

/// BLAKE2b with 32 bytes of output. Each use has its own text (`personal`, at most 16 bytes), so that equal input gives
/// another hash for each use.
package enum Blake2b {
  package static func hash(_ input: [UInt8], personal: String) -> [UInt8] {
    unsafe input.withUnsafeBytes { unsafe hash($0, personal: personal) }
  }

  static func hash(_ input: UnsafeRawBufferPointer, personal: String) -> [UInt8] {
    _ = Sodium.isReady
    var output = [UInt8](repeating: 0, count: 32)
    let salt = [UInt8](repeating: 0, count: 16)
    var name = Array(personal.utf8.prefix(16))
    name.append(contentsOf: repeatElement(0, count: 16 - name.count))
    _ = unsafe crypto_generichash_blake2b_salt_personal(
      &output, output.count, unsafe input.baseAddress?.assumingMemoryBound(to: UInt8.self), UInt64(input.count), nil, 0,
      salt, name)
    return output
  }
}
