import NIOCore
import ShoalCore
import ShoalSecurity

/// Receiving and sending datagrams.
extension EngineDriver {
  func datagramReceived(_ buffer: ByteBuffer, from source: SocketAddress) {
    guard !isClosed else { return }
    let now = SystemClock.now()
    renewSaltIfNeeded(now)
    var reply: [UInt8] = []
    let unknownKeys = sealed.counters.rejectedUnknownKey
    // Decryption works in place, but on a copy. The channel shares the buffer, so writing to it would copy its whole
    // capacity.
    unsafe withUnsafeTemporaryAllocation(byteCount: buffer.readableBytes, alignment: 1) { bytes in
      unsafe buffer.withUnsafeReadableBytes { unsafe bytes.copyMemory(from: $0) }
      switch unsafe sealed.open(bytes, now: now, known: { engine.peer(handle: $0) }) {
      case .message(let sender, let range):
        let plaintext = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: bytes[range]))
        change { $0.engine.receive(plaintext, from: sender, now: now, into: &outbox) }
      case .answered: reply = sealed.reply
      case .proved, .rejected: break
      }
    }
    if sealed.counters.rejectedUnknownKey != unknownKeys { unknownKeyReceived(from: source, at: now.monotonic) }
    guard !reply.isEmpty, let sender, let endpoint = Endpoint(source), endpoint.canBeMembers else { return }
    unsafe reply.withUnsafeBytes { unsafe send($0, to: endpoint, by: sender) }
  }

  func sendDatagrams() {
    guard !outbox.transmits.isEmpty, let sender else { return }
    // A method of the outbox would copy all of it for each datagram.
    let bytes = outbox.bytes
    for transmit in outbox.transmits where !faults.blocks(transmit.endpoint) {
      let plaintext = bytes.rawSpan.extracting(transmit.range)
      observer?.sends(datagram: plaintext)
      let size = plaintext.byteCount + SealedDatagram.overhead
      unsafe withUnsafeTemporaryAllocation(byteCount: size, alignment: 1) { sealedBytes in
        let count = unsafe sealed.seal(plaintext, for: transmit.receiver, into: sealedBytes)
        unsafe send(UnsafeRawBufferPointer(rebasing: sealedBytes[..<count]), to: transmit.endpoint, by: sender)
      }
    }
  }

  /// The socket for datagrams. It is nil while the socket is being reopened; nothing is sent then, as if the packets
  /// were lost.
  private var sender: DatagramSender? { datagramSender.flatMap { $0.isOpen ? $0 : nil } }

  private func send(_ bytes: UnsafeRawBufferPointer, to endpoint: Endpoint, by sender: DatagramSender) {
    if let code = unsafe configuration.systemFaults?.failure(of: .send) ?? sender.send(bytes, to: endpoint) {
      transport.datagramSendsFailed += 1
      complain(code, sendingTo: endpoint)
      return
    }
    transport.datagramsWritten += 1
    transport.datagramBytesWritten += UInt64(bytes.count)
  }
}
