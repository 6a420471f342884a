/// Bytes that are cut off or damaged, or that encode another type.
struct MalformedBytes: Error, CustomStringConvertible {
  var description = "the data is truncated or corrupt"
}

extension [UInt8] {
  /// Appends a number as LEB128, in 1 to 10 bytes.
  mutating func append(number: some BinaryInteger) {
    var rest = UInt64(number)
    while rest >= 0x80 {
      append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    append(UInt8(rest))
  }

  /// Appends a number as 8 bytes, lowest first.
  mutating func append(word: UInt64) { for place in 0..<8 { append(UInt8(truncatingIfNeeded: word >> (8 * place))) } }

  mutating func append(words: [UInt64]) {
    append(number: words.count)
    for word in words { append(word: word) }
  }

  mutating func append(block: [UInt8]) {
    append(number: block.count)
    self += block
  }
}

/// Reads what the `append` methods of a byte array have written.
struct Reader {
  private(set) var rest: ArraySlice<UInt8>

  init(_ bytes: [UInt8]) { rest = bytes[...] }

  mutating func byte() throws -> UInt8 {
    guard let byte = rest.popFirst() else { throw MalformedBytes() }
    return byte
  }

  mutating func number() throws -> UInt64 {
    var number: UInt64 = 0
    for shift in stride(from: 0, to: 64, by: 7) {
      let byte = try byte()
      number |= UInt64(byte & 0x7F) << shift
      if byte < 0x80 { return number }
    }
    throw MalformedBytes()
  }

  /// Reads the number of items that follow. Each item takes at least one byte.
  mutating func count() throws -> Int {
    let count = try number()
    guard count <= rest.count else { throw MalformedBytes() }
    return Int(count)
  }

  mutating func word() throws -> UInt64 { try (0..<8).reduce(0) { try $0 | UInt64(byte()) << (8 * $1) } }

  mutating func words() throws -> [UInt64] { try (0..<count()).map { _ in try word() } }

  mutating func block() throws -> [UInt8] {
    let count = try count()
    defer { rest = rest.dropFirst(count) }
    return Array(rest.prefix(count))
  }
}

/// Hashes that are equal in all processes and releases. They are not cryptographic.
enum Hash {
  /// One step of SplitMix64.
  static func mix(_ number: UInt64) -> UInt64 {
    var hash = number &+ 0x9E37_79B9_7F4A_7C15
    hash = (hash ^ (hash >> 30)) &* 0xBF58_476D_1CE4_E5B9
    hash = (hash ^ (hash >> 27)) &* 0x94D0_49BB_1331_11EB
    return hash ^ (hash >> 31)
  }

  static func of(_ numbers: some Sequence<some UnsignedInteger>) -> UInt64 {
    numbers.reduce(0) { mix($0 ^ UInt64($1)) }
  }
}
