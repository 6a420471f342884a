/// The header of an encrypted datagram, which itself is not encrypted. The table shows the whole datagram.
///
/// | offset | bytes | field |
/// |---|---|---|
/// | 0 | 1 | version (low four bits: 1, or 2 with a key for two members) and channel (high four bits) |
/// | 1 | 4 | key id |
/// | 5 | 8 | handle: first half of the sender's NodeID |
/// | 13 | 8 | salt |
/// | 21 | 8 | counter |
/// | 29 | n | ciphertext |
/// | 29 + n | 16 | tag |
///
/// Bytes 5 to 28 are the nonce. The associated data are bytes 0 to 4, then two parts that are not sent: the hash of the
/// cluster id (16 bytes) and the receiver (16 bytes).
struct DatagramEnvelope: BitwiseCopyable {
  enum Channel: UInt8, BitwiseCopyable {
    /// A message between members. It can be opened only by the process with the NodeID that it was sealed for.
    case data = 0
    /// A request to prove that the receiver is there now. It is sealed for a NodeID whose second half is zero, because
    /// only the first half, the handle, is known.
    case challenge = 1
    /// The answer to a `challenge`, as proof that its sender is there now. It is sealed for the whole NodeID of the
    /// process that has asked.
    case echo = 2
    /// A search for members in a network, or an answer to it. Searches are sealed for the NodeID zero, because their
    /// receivers are unknown. Never sent to a member's own port.
    case search = 3
    /// The sender's credential, from which its receiver derives the key for the two of them. It is sealed with the
    /// cluster key.
    case introduction = 4
  }

  static let headerBytes = 29
  static let tagBytes = 16
  static let version: UInt8 = 1
  static let pairVersion: UInt8 = 2

  var channel: Channel
  /// Whether the datagram is sealed with a key that only its sender and its receiver have.
  var isPaired: Bool
  var key: UInt32
  var handle: UInt64
  var salt: UInt64
  var counter: UInt64

  init(channel: Channel, key: UInt32, handle: UInt64, salt: UInt64, counter: UInt64, isPaired: Bool = false) {
    self.isPaired = isPaired
    self.channel = channel
    self.key = key
    self.handle = handle
    self.salt = salt
    self.counter = counter
  }

  /// Reads a header. Nil when version or channel are unknown. The caller has checked the length.
  init?(_ bytes: UnsafeRawBufferPointer) {
    isPaired = unsafe bytes[0] & 0x0F == Self.pairVersion
    guard unsafe bytes[0] & 0x0F == Self.version || isPaired, let channel = Channel(rawValue: unsafe bytes[0] >> 4)
    else {
      return nil
    }
    self.channel = channel
    key = UInt32(truncatingIfNeeded: unsafe Self.read(bytes, at: 1, count: 4))
    handle = unsafe Self.read(bytes, at: 5, count: 8)
    salt = unsafe Self.read(bytes, at: 13, count: 8)
    counter = unsafe Self.read(bytes, at: 21, count: 8)
  }

  func write(to bytes: UnsafeMutableRawBufferPointer) {
    unsafe bytes[0] = (isPaired ? Self.pairVersion : Self.version) | channel.rawValue << 4
    unsafe Self.write(UInt64(key), to: bytes, at: 1, count: 4)
    unsafe Self.write(handle, to: bytes, at: 5, count: 8)
    unsafe Self.write(salt, to: bytes, at: 13, count: 8)
    unsafe Self.write(counter, to: bytes, at: 21, count: 8)
  }

  static func read(_ bytes: UnsafeRawBufferPointer, at offset: Int, count: Int) -> UInt64 {
    var value: UInt64 = 0
    for position in offset..<offset + count { value = value << 8 | UInt64(unsafe bytes[position]) }
    return value
  }

  static func write(_ value: UInt64, to bytes: UnsafeMutableRawBufferPointer, at offset: Int, count: Int) {
    for position in 0..<count {
      unsafe bytes[offset + position] = UInt8(truncatingIfNeeded: value >> UInt64(8 * (count - 1 - position)))
    }
  }
}
