import NIOCore
import ShoalCore
import ShoalSecurity

/// The interface between connections and their driver. Confined to the event loop.
protocol StreamOwner: AnyObject, Sendable {
  var eventLoop: any EventLoop { get }
  var transport: TransportCounters { get set }
  /// Nil when this process does not compress messages.
  var compressor: FrameCompressor? { get }
  /// Whether a benchmark or test has paused this member.
  var isStandingStill: Bool { get }

  /// Takes over a peer's keys, which were changed later than the current ones.
  func adopt(_ later: Keyring)

  func streamArrived(_ id: StreamID, from endpoint: Endpoint?)
  func streamConnected(_ id: StreamID)
  func streamOpened(_ connection: StreamConnection, peer: NodeID)
  func streamReceived(_ id: StreamID, frame: RawSpan)
  /// Called when a connection has passed on all frames of the data that it has just read.
  func streamsRead()
  /// Called when a connection accepts more data again, or no more for now.
  func streamWritable(_ id: StreamID, _ isWritable: Bool)
  func streamEnded(_ id: StreamID, failure: StreamFailure)
  /// Called when a connection has finished closing.
  func streamGone(_ connection: StreamConnection)
}

extension StreamOwner {
  func streamWritten(byteCount: Int) {
    transport.streamWrites += 1
    transport.streamBytesWritten += UInt64(byteCount)
  }

  func handshakeFailed() { transport.handshakesFailed += 1 }

  func handshakeTimedOut() { transport.handshakesTimedOut += 1 }
}
