import CSodium

/// 32 secret bytes in memory that is locked against swapping, guarded on both sides, and zeroed when freed.
///
/// The bytes never change after creation, so threads can share them.
@safe final class SecretBytes: @unchecked Sendable {
  static let count = 32

  private let storage: UnsafeMutableRawPointer

  /// Copies 32 secret bytes to locked memory. Nil when the system grants none, or when there are not 32 bytes.
  init?(copying bytes: [UInt8]) {
    guard Sodium.isReady, bytes.count == Self.count, let storage = unsafe sodium_malloc(Self.count) else { return nil }
    unsafe self.storage = storage
    unsafe bytes.withUnsafeBytes { buffer in
      if let base = buffer.baseAddress { unsafe storage.copyMemory(from: base, byteCount: Self.count) }
    }
    unsafe sodium_mprotect_readonly(storage)
  }

  deinit { unsafe sodium_free(storage) }

  /// A copy of the secret, for short use.
  var copy: WipedBytes {
    unsafe withPointer { unsafe WipedBytes(Array(UnsafeBufferPointer(start: $0, count: Self.count))) }
  }

  /// Calls `body` with a pointer to the secret, for one call of libsodium. The pointer must not be used afterwards.
  func withPointer<Result>(_ body: (UnsafePointer<UInt8>) -> Result) -> Result {
    unsafe body(UnsafePointer(storage.assumingMemoryBound(to: UInt8.self)))
  }
}
