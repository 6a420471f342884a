import CZlib
import ShoalCore

/// Compresses bytes, and expands them again.
///
/// | bytes | field |
/// |---|---|
/// | varint | number of bytes after expansion; never 0 |
/// | n | the bytes in zlib's format (RFC 1950) |
enum Zlib {
  /// Maximum number of bytes that zlib can make of one byte. Messages that claim a higher ratio are refused, so that a
  /// short message never takes much memory.
  private static let highestRatio: UInt64 = 1_032

  /// Returns nil when the bytes would not become fewer.
  static func compress(_ bytes: [UInt8]) -> [UInt8]? {
    var count = compressBound(uLong(bytes.count))
    // Safe: zlib writes at most `count` bytes, the capacity of the buffer, and sets `count` to what it has written.
    let compressed = unsafe [UInt8](unsafeUninitializedCapacity: Int(count)) { buffer, written in
      let status = unsafe compress2(buffer.baseAddress, &count, bytes, uLong(bytes.count), Z_BEST_SPEED)
      written = status == Z_OK ? Int(count) : 0
    }
    var length: [UInt8] = []
    length.writeVarint(UInt64(bytes.count))
    return !compressed.isEmpty && length.count + compressed.count < bytes.count ? length + compressed : nil
  }

  /// Returns nil for bytes that `compress` cannot have made, or that would become more than `limit`.
  static func expand(_ bytes: [UInt8], limit: Int) -> [UInt8]? {
    var reader = ByteReader(bytes.rawSpan)
    guard let length = try? reader.readVarint() else { return nil }
    let rest = Array(bytes.suffix(reader.remaining))
    guard length > 0, length <= limit, length <= UInt64(rest.count) * highestRatio else { return nil }
    var count = uLong(length)
    // Safe: zlib writes at most `count` bytes, the capacity of the buffer, and sets `count` to what it has written.
    let expanded = unsafe [UInt8](unsafeUninitializedCapacity: Int(count)) { buffer, written in
      let status = unsafe uncompress(buffer.baseAddress, &count, rest, uLong(rest.count))
      written = status == Z_OK ? Int(count) : 0
    }
    return expanded.count == Int(length) ? expanded : nil
  }
}
