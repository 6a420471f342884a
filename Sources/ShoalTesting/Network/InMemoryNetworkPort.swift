import NIOCore
import Shoal
import Synchronization

/// The port of one member or client in a `MemoryNetwork`. Other ports reach it through its event loop.
final class InMemoryNetworkPort: TransportPort, @unchecked Sendable {
  /// Most datagrams that are on their way to this port, or wait for its paused process. Further ones are lost.
  private static let datagramLimit = 1_024

  let address: Endpoint
  let network: MemoryNetwork
  let eventLoop: any EventLoop
  private let isListening: Bool
  private let receiver = Mutex<(any TransportReceiver)?>(nil)
  private let waitingCount = Atomic(0)

  init(at address: Endpoint, isListening: Bool, in network: MemoryNetwork, on eventLoop: any EventLoop) {
    (self.address, self.isListening, self.network, self.eventLoop) = (address, isListening, network, eventLoop)
  }

  var endpoint: Endpoint? { isListening ? address : nil }
  var listener: (any TransportReceiver)? { receiver.withLock { $0 } }

  func start(_ receiver: any TransportReceiver) { self.receiver.withLock { $0 = receiver } }

  func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool {
    guard let target = network.port(at: endpoint),
      let delay = network.packetDelay(from: address, to: endpoint, isDatagram: true),
      target.waitingCount.load(ordering: .relaxed) < Self.datagramLimit
    else { return true }
    let bytes = unsafe datagram.withUnsafeBytes { unsafe ByteBuffer(bytes: $0) }
    target.waitingCount.add(1, ordering: .relaxed)
    target.eventLoop.scheduleTask(in: delay) { [address] in
      target.waitingCount.subtract(1, ordering: .relaxed)
      target.listener?.received(bytes, from: address)
      target.listener?.readComplete()
    }
    return true
  }

  func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream {
    let stream = InMemoryConnection(at: self, to: endpoint)
    stream.dial(for: receiver, timeout: timeout)
    return stream
  }

  func close() -> EventLoopFuture<Void> {
    _ = receiver.withLock { $0.take() }
    network.remove(self)
    return eventLoop.makeSucceededVoidFuture()
  }
}
