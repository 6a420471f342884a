public import NIOCore
public import ShoalCore

/// A connection between two processes. Bytes arrive in order, once, and without gaps until the stream ends.
public protocol TransportStream: AnyObject, Sendable {
  /// The address of this end; nil until the stream is connected.
  var localEndpoint: Endpoint? { get }
  /// The address of the other end; nil until the stream is connected.
  var remoteEndpoint: Endpoint? { get }
  /// Whether the stream has room for more bytes. While it is false, writes are still accepted, but wait in memory.
  var isWritable: Bool { get }
  /// Whether a proxy has accepted this dial, so that it does not show that the other machine runs. Default false.
  var isProxied: Bool { get }

  /// Adds bytes to a connected stream. They may wait for `flush()`. Does nothing after the stream has ended.
  func write(_ bytes: ByteBuffer)
  /// Sends all written bytes.
  func flush()
  /// Sends all written bytes, and then closes the stream.
  func finish()
  /// Closes the stream, or gives up the dial, at once. Written bytes may be lost.
  func close()
}

extension TransportStream {
  public var isProxied: Bool { false }
}

/// Gets the events of one stream. The stream keeps its receiver until it has called `ended(_:)`.
public protocol StreamReceiver: AnyObject, Sendable {
  /// Tells that a dial has succeeded. Accepted streams do not call it.
  func connected()
  /// Takes the next bytes.
  func received(_ bytes: ByteBuffer)
  /// Must follow each batch of bytes. The answers to them are sent only then.
  func readComplete()
  /// Tells that `isWritable` has changed.
  func writabilityChanged()
  /// The last event of every stream, also after `close()` and `finish()`, and perhaps within these calls.
  func ended(_ reason: StreamEnd)
}

/// Why a stream has ended, or a dial has failed.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum StreamEnd: Sendable, Hashable {
  /// The other machine has answered that no process listens at the address. Members treat this as proof of a crash, and
  /// declare the peer dead sooner. So report it only on such an answer.
  case refused
  /// The dial got no answer in time.
  case silent
  /// There is no route to the address.
  case unreachable
  /// This process lacks the resources for another stream.
  case overloaded
  /// One side has closed the stream.
  case closed
  /// The stream has broken.
  case reset
}
