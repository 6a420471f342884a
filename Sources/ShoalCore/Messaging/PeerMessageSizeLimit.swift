/// A peer's `messageLimit`, which decides whether an acknowledged message was delivered or dropped.
///
/// The peer announces its limit before its first acknowledgement record. If the connection breaks before that, the
/// peer's next hello acknowledges messages while the limit is still unknown. Their outcomes wait here.
struct PeerMessageSizeLimit {
  /// The limit in bytes; nil while it is unknown.
  private var bytes: Int?
  /// Acknowledged messages without an outcome, oldest first. The peer's first window bounds them.
  private var undecided: [Message] = []

  /// Whether outcomes wait for the limit.
  var isAwaited: Bool { !undecided.isEmpty }

  /// Reports the outcome of an acknowledged message, or keeps the message until the limit is known.
  ///
  /// The peer has dropped a message over its limit, so that message is refused. For a request or reply, the peer
  /// reports the failure itself.
  mutating func acknowledged(
    _ message: Message, by peer: NodeID, counters: inout MessagingCounters, into outbox: inout Outbox
  ) {
    let (length, limit) = (message.payload.count, bytes ?? MessagingConfiguration.lowestMessageLimit)
    let isTooLong =
      length > limit && !message.isBatch
      && length > MessagingSettings.limit(of: message.kind, messageLimit: limit)
      && [.send, .publication, .component].contains(message.kind)
    if bytes == nil, isTooLong || isAwaited { return undecided.append(message) }
    guard isTooLong else { return Messenger.finish(message, to: peer, .delivered, counters: &counters, into: &outbox) }
    counters.messagesNotDelivered += 1
    outbox.messages.append(.refused(number: message.number, cost: message.cost, to: peer, .tooLong))
  }

  /// Takes the peer's limit, and reports the outcomes that have waited for it.
  ///
  /// - Parameter announced: nil if the peer has answered without an announcement, as releases before 0.5 do.
  mutating func learn(
    _ announced: Int?, of peer: NodeID, counters: inout MessagingCounters, into outbox: inout Outbox
  ) {
    bytes = announced ?? bytes ?? Int(Int32.max)
    guard isAwaited else { return }
    for message in takeUndecided() { acknowledged(message, by: peer, counters: &counters, into: &outbox) }
  }

  /// Removes and returns the messages whose outcomes wait for the limit.
  mutating func takeUndecided() -> [Message] {
    defer { undecided = [] }
    return undecided
  }
}
