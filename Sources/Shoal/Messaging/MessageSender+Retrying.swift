public import ShoalCore

/// Requests that are repeated when they fail before any handler can have run.
///
/// ```swift
/// let receipt: Receipt = try await mesh.request(order, retrying: { mesh.pick(tagged: ["role": "orders"])?.id })
/// ```
/// A request is repeated when its member has gone, is leaving, has no handler for it yet, or has too much to do. Other
/// errors end it at once, because the handler may have run. So no request is carried out twice.
extension MessageSender {
  /// Sends a request, and retries it until the timeout as long as no handler can have run.
  ///
  /// - Parameters:
  ///   - receiver: names the member to ask, before each attempt. Nil when there is none at the moment.
  ///   - timeout: how long all attempts may take together. Default 5 s.
  /// - Throws: `MessageError`: the error of the last attempt, or `.notMember` when `receiver` has named no member.
  public func request(
    _ bytes: [UInt8], retrying receiver: () async -> NodeID?, timeout: Duration = .seconds(5),
    options: SendOptions = SendOptions()
  ) async throws(MessageError) -> [UInt8] {
    try await attempt(at: receiver, timeout: timeout) { member, timeLeft throws(MessageError) in
      try await request(bytes, to: member, timeout: timeLeft, options: options)
    }
  }

  /// Sends a value as a request, and decodes the reply. Retries the request until the timeout as long as no handler can
  /// have run.
  ///
  /// - Parameters:
  ///   - receiver: names the member to ask, before each attempt. Nil when there is none at the moment.
  ///   - timeout: how long all attempts may take together. Default 5 s.
  /// - Throws: `MessageError`: the codes of a request in bytes, `.notEncodable`, and `.notDecodable` for a reply that
  ///   is not an `Answer`.
  @_disfavoredOverload
  public func request<Value: Encodable & Sendable, Answer: Decodable & Sendable>(
    _ value: Value, retrying receiver: () async -> NodeID?, expecting type: Answer.Type = Answer.self,
    timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> Answer {
    try await attempt(at: receiver, timeout: timeout) { member, timeLeft throws(MessageError) in
      try await request(value, to: member, expecting: type, timeout: timeLeft, options: options)
    }
  }

  private func attempt<Answer>(
    at receiver: () async -> NodeID?, timeout: Duration,
    _ body: (NodeID, _ timeLeft: Duration) async throws(MessageError) -> Answer
  ) async throws(MessageError) -> Answer {
    var attempts = RetryBackoff(
      timeout: timeout, clock: (self as? any ClockedSender)?.clock ?? SystemRuntime().clock)
    var last = MessageError(.notMember, "no member was available for the request within \(timeout)")
    repeat {
      guard let member = await receiver() else { continue }
      do throws(MessageError) { return try await body(member, attempts.timeLeft) } catch {
        guard error.mayPass else { throw error }
        last = error
      }
    } while await attempts.next()
    throw Task.isCancelled ? .cancelledBeforeSending : last
  }
}

/// A sender with a clock of its own: a member or a client.
package protocol ClockedSender: MessageSender {
  var clock: MeshClock { get }
}

extension MessageError {
  /// Whether the message has certainly not arrived, and another attempt may succeed within moments.
  var mayPass: Bool {
    switch code {
    case .notMember, .refused, .outboxFull, .leaving, .notDelivered, .noHandler: !mayHaveArrived
    case .tooLong, .stopped, .unknown, .timedOut, .cancelled, .remoteFailure, .badTopic, .noCoordinator, .notEncodable,
      .notDecodable:
      false
    }
  }
}
