/// Assigns keys to partitions. Programs in other languages can compute the same result.
public enum KeyHash {
  /// Returns the partition of a key: 64-bit FNV-1a over its UTF-8 bytes, mixed by SplitMix64's finalizer, modulo the
  /// number of partitions.
  ///
  /// - Parameter count: how many partitions there are, at least 1.
  public static func partition(of key: String, count: Int) -> Int { Int(hash(of: key) % UInt64(max(1, count))) }

  /// The 64-bit hash of a key. The key's partition is the remainder after division by the number of partitions.
  package static func hash(of key: String) -> UInt64 { hash(of: key.utf8) }

  static func hash(of key: some Sequence<UInt8>) -> UInt64 {
    var hash: UInt64 = 0xCBF2_9CE4_8422_2325
    for byte in key { hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
    hash = (hash ^ (hash >> 30)) &* 0xBF58_476D_1CE4_E5B9
    hash = (hash ^ (hash >> 27)) &* 0x94D0_49BB_1331_11EB
    return hash ^ (hash >> 31)
  }
}
