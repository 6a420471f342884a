#if Tools
import ShoalCore
import ShoalSecurity

/// Encrypts and decrypts the datagrams of one process. A class, so that the steps of a measurement can share it.
final class MicroSealer {
  private var sealed: SealedDatagram
  private let now = Now(
    monotonic: Instant(nanoseconds: 1_000_000_000), wallMilliseconds: 1_700_000_000_000)

  init(_ record: MemberRecord, key: ClusterKey) {
    sealed = SealedDatagram(identity: record.id, clusterID: "bench", key: key, salt: record.salt)
  }

  /// Encrypts a datagram for `receiver` into `output`. Returns how many bytes were written.
  func seal(_ plaintext: RawSpan, for receiver: NodeID, into output: inout [UInt8]) -> Int {
    unsafe output.withUnsafeMutableBytes { unsafe sealed.seal(plaintext, for: receiver, into: $0) }
  }

  /// Decrypts a datagram in place. Returns the sender and the range of the plaintext; nil for a datagram that is
  /// invalid or has no message.
  func open(
    _ datagram: UnsafeMutableRawBufferPointer, known: (UInt64) -> DatagramSenderInfo?
  ) -> (sender: NodeID, range: Range<Int>)? {
    guard case .message(let sender, let range) = unsafe sealed.open(datagram, now: now, known: known) else {
      return nil
    }
    return (sender, range)
  }
}

/// Prepared datagrams, stored one behind the other, so that stepping through them allocates nothing.
struct PacketStore {
  /// Longest plaintext that is measured, in bytes.
  static let longestPlaintext = 1_400

  private var bytes: [UInt8] = []
  private var ends: [Int] = []
  private var buffer = [UInt8](repeating: 0, count: PacketStore.longestPlaintext + SealedDatagram.overhead)

  mutating func removeAll() {
    bytes.removeAll(keepingCapacity: true)
    ends.removeAll(keepingCapacity: true)
  }

  /// Adds a datagram behind the others.
  ///
  /// - Parameter write: fills a buffer, and returns how many bytes it has written.
  mutating func append(_ write: (inout [UInt8]) -> Int) {
    let count = write(&buffer)
    bytes += buffer[..<count]
    ends.append(bytes.count)
  }

  /// Changes one bit in the authentication tag of the last datagram, so that it counts as forged.
  mutating func damageLast() { bytes[bytes.count - 1] ^= 1 }

  mutating func withPacket<Result>(_ place: Int, _ body: (UnsafeMutableRawBufferPointer) -> Result) -> Result {
    let start = place == 0 ? 0 : ends[place - 1]
    let end = ends[place]
    return unsafe bytes.withUnsafeMutableBytes { unsafe body(UnsafeMutableRawBufferPointer(rebasing: $0[start..<end])) }
  }
}
#endif
