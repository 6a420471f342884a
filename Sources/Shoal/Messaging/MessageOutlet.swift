import ShoalCore
import Tracing

/// Sends the messages of a member or a client from any task to its event loop.
struct MessageOutlet: Sendable {
  let nodeID: NodeID
  let gate: MessageGate
  let tracing: MessageTracing
  let canSend: @Sendable (NodeID) -> Bool
  let isStopped: @Sendable () -> Bool
  /// Looks for a receiver that this client does not know yet; nil for a member, which knows all members.
  let lookUp: (@Sendable () async -> Void)?
  let failedCalls: RecentlyFailedPeers
  let receiver: MessageReceiver
  /// Nil for a client, which has no metrics.
  var meters: CallMeters?

  /// Most one-way messages are accepted at once. They then skip the asynchronous calls, which cost more than the rest.
  @inline(__always)
  func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] {
    acceptsAtOnce(message) ? [] : try await deliverWaiting(message)
  }

  private func acceptsAtOnce(_ message: OutgoingMessage) -> Bool {
    guard message.timeout == nil, message.options.completion == .accepted else { return false }
    return packs(message.bytes, to: message.receiver, options: message.options)
      || !tracing.isActive && (try? gate.submit(draft(message))) != nil
  }

  /// Accepts a small one-way message if it can join a batch.
  func packs(_ bytes: [UInt8], to receiver: NodeID, options: borrowing SendOptions) -> Bool {
    guard bytes.count <= Message.batchedLimit, options.completion == .accepted else { return false }
    return gate.pack(
      bytes, to: receiver, lane: options.lane, name: options.name ?? "",
      correlation: options.correlation ?? ReceivedMessage.currentCorrelation)
  }

  @inline(never)
  private func deliverWaiting(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] {
    var message = message
    if let lookUp, !canSend(message.receiver), !isStopped() {
      let clock = gate.runtime.clock
      let end = message.timeout.map { clock.now + $0 }
      if let timeout = message.timeout {
        _ = try? await gate.runtime.attempt(within: timeout, lookUp)
      } else {
        await lookUp()
      }
      message.timeout = end.map { max(.zero, $0 - clock.now) }
    }
    var draft: MessageGate.Draft
    do { draft = try self.draft(message) } catch {
      if message.timeout != nil, !MessageGate.Draft.isInternal(message.options.name ?? "") {
        meters?.note(.request, taking: .zero)
        meters?.note(.unavailable, of: .request)
      }
      throw error
    }
    guard let span = begin(&draft) else { return try await deliver(draft, message) }
    defer { span.end() }
    do throws(MessageError) { return try await deliver(draft, message) } catch {
      MessageTracing.fail(span, error)
      throw error
    }
  }

  @inline(__always)
  private func deliver(_ draft: MessageGate.Draft, _ message: OutgoingMessage) async throws(MessageError)
    -> [UInt8]
  {
    if let timeout = message.timeout {
      let start = MessageGate.Draft.isInternal(draft.name) ? nil : meters?.now
      defer { if let start { meters?.note(.request, since: start) } }
      do throws(MessageError) { return try await gate.ask(draft, timeout: timeout) } catch {
        if start != nil, let failure = error.meteredFailure { meters?.note(failure, of: .request) }
        failedCalls.note(error, of: draft.peer)
        throw error
      }
    }
    while true {
      do throws(MessageError) {
        if message.options.completion == .accepted {
          try gate.submit(draft)
        } else {
          try await gate.submitAwaitingReceipt(draft)
        }
        return []
      } catch {
        guard error.code == .outboxFull, message.options.whenFull == .wait else { throw error }
      }
      if draft.peer == nodeID, gate.isFull(for: draft), receiver.isHandlingOwnMessage { throw .ownQueueFull }
      await gate.waitForRoom(draft)
      if Task.isCancelled { throw .cancelledBeforeSending }
      guard canSend(draft.peer) else { throw .notMember(draft.peer) }
    }
  }

  /// Submits a message without waiting for its outcome.
  func sendOneWay(_ message: OutgoingMessage) throws(MessageError) {
    guard !packs(message.bytes, to: message.receiver, options: message.options) else { return }
    var draft = try draft(message)
    let span = begin(&draft)
    defer { span?.end() }
    do throws(MessageError) { try gate.submit(draft) } catch {
      if let span { MessageTracing.fail(span, error) }
      throw error
    }
  }

  /// Begins the tracing span of a message; nil without a tracer.
  func begin(_ draft: inout MessageGate.Draft) -> (any Span)? {
    tracing.begin(&draft, from: nodeID, by: gate)
  }

  private func draft(_ message: OutgoingMessage) throws(MessageError) -> MessageGate.Draft {
    guard gate.isSending(to: message.receiver) || canSend(message.receiver) else {
      throw isStopped() ? .stopped : .notMember(message.receiver)
    }
    let options = message.options
    let isRequest = message.timeout != nil
    return MessageGate.Draft(
      kind: isRequest ? .request : .send, peer: message.receiver, lane: options.lane,
      isPressing: !isRequest && options.completion == .acknowledged,
      correlation: options.correlation ?? ReceivedMessage.currentCorrelation,
      name: options.name ?? "",
      payload: message.bytes)
  }
}

extension MessageGate.Draft {
  /// Whether a message's name is one of Shoal's own.
  static func isInternal(_ name: String) -> Bool { name.utf8.starts(with: "shoal/".utf8) }
}

extension MessageError {
  /// The reason under which a failed request is counted; nil if its caller has cancelled it.
  fileprivate var meteredFailure: MeteredCall.Failure? {
    switch code {
    case .cancelled: nil
    case .timedOut: .timeout
    case .notMember, .refused, .outboxFull, .leaving, .notDelivered, .stopped, .unknown, .noCoordinator: .unavailable
    case .remoteFailure, .noHandler, .tooLong, .badTopic, .notEncodable, .notDecodable: .failed
    }
  }
}
