public import ShoalCore

/// Sends messages to members. `Mesh` and `MeshClient` conform, and so can a fake in a unit test.
///
/// Each pair of processes shares one encrypted TCP connection, which is reopened when it breaks. Between two living
/// processes, messages of one sender arrive in order, and none twice. If the peer dies, leaves, restarts or declares
/// this member dead, unacknowledged messages end as `.notDelivered` or `.unknown`.
///
/// All methods go through `deliver(_:)`, so a fake needs that one function:
///
/// ```swift
/// struct FakeMesh: MessageSender {
///   func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] { Array("42".utf8) }
/// }
/// ```
public protocol MessageSender: Sendable {
  /// Encodes and decodes values. Default JSON.
  var serializer: any MessageSerializer { get }

  /// Sends one message.
  ///
  /// - Returns: the reply to a request; an empty array for other messages.
  /// - Throws: `MessageError`, whose `mayHaveArrived` tells whether sending again is safe.
  @discardableResult
  func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8]
}

/// One message before it is sent.
public struct OutgoingMessage: Sendable {
  /// The process that gets the message.
  public var receiver: NodeID
  /// The content of the message.
  public var bytes: [UInt8]
  /// How long a request waits for its reply; nil for a one-way message.
  public var timeout: Duration?
  /// How the message is sent.
  public var options: SendOptions

  /// Describes a message.
  public init(_ bytes: [UInt8], to receiver: NodeID, timeout: Duration? = nil, options: SendOptions = SendOptions()) {
    self.receiver = receiver
    self.bytes = bytes
    self.timeout = timeout
    self.options = options
  }
}

extension MessageSender {
  public var serializer: any MessageSerializer { JSONMessageSerializer() }

  // MARK: One-way messages

  /// Sends bytes to a process: a member, this member itself, or a client that has a session with it.
  ///
  /// Returns when the bytes are queued here, or, with `.acknowledged`, when the peer has acknowledged them. Messages of
  /// successive calls arrive in order, unless only one of them has the option `isBulk`. A call costs one lock. It waits
  /// only for room in the outbox, or for the acknowledgement.
  ///
  /// - Throws: `MessageError`, whose `mayHaveArrived` tells whether sending again is safe.
  public func send(
    _ bytes: [UInt8], to receiver: NodeID, options: SendOptions = SendOptions()
  ) async throws(MessageError) {
    try await deliver(OutgoingMessage(bytes, to: receiver, options: options))
  }

  /// Sends a value, encoded by `serializer`. Bytes are sent as they are.
  @_disfavoredOverload
  public func send<Value: Encodable & Sendable>(
    _ value: Value, to receiver: NodeID, options: SendOptions = SendOptions()
  ) async throws(MessageError) {
    let (bytes, options) = try payload(of: value, options: options)
    try await send(bytes, to: receiver, options: options)
  }

  // MARK: Requests and their replies

  /// Sends a request to a process, and waits for the reply.
  ///
  /// - Parameter timeout: how long to wait. The peer's handler is cancelled then, and also when the waiting task is
  ///   cancelled. Default 5 s.
  /// - Throws: `MessageError`: `.remoteFailure` with the handler's error, `.noHandler`, `.leaving`, `.timedOut`,
  ///   `.cancelled`, or the reason why the request did not arrive. `mayHaveArrived` tells whether asking again is safe.
  public func request(
    _ bytes: [UInt8], to receiver: NodeID, timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> [UInt8] {
    try await deliver(OutgoingMessage(bytes, to: receiver, timeout: timeout, options: options))
  }

  /// Sends a value as a request, and decodes the reply.
  ///
  /// - Parameter timeout: how long to wait. Default 5 s.
  /// - Throws: `MessageError`: the codes of a request in bytes, `.notEncodable`, and `.notDecodable` for a reply that
  ///   is not an `Answer`.
  @_disfavoredOverload
  public func request<Value: Encodable & Sendable, Answer: Decodable & Sendable>(
    _ value: Value, to receiver: NodeID, expecting type: Answer.Type = Answer.self, timeout: Duration = .seconds(5),
    options: SendOptions = SendOptions()
  ) async throws(MessageError) -> Answer {
    let reply = try await request(
      try encode(value), to: receiver, timeout: timeout, options: options.naming(Value.self))
    do { return try serializer.decode(type, from: reply) } catch {
      throw MessageError(
        .notDecodable, "the reply of node \(receiver) cannot be decoded as \(type): \(error)", mayHaveArrived: true)
    }
  }

  func encode(_ value: some Encodable) throws(MessageError) -> [UInt8] {
    do { return try serializer.encode(value) } catch {
      throw MessageError(.notEncodable, "a \(type(of: value)) could not be encoded: \(error)")
    }
  }
}
