public import ShoalCore

/// How one message is sent.
public struct SendOptions: Sendable, Hashable {
  /// What `send` waits for.
  public enum Completion: Sendable, Hashable {
    /// The message is queued here. It is sent, and sent again if necessary, while both processes live. The default.
    case accepted
    /// The peer has acknowledged the message.
    case acknowledged
  }

  /// What `send` does when the outbox is full, for the peer or in total.
  public enum WhenFull: Sendable, Hashable {
    /// Waits until the outbox has room.
    case wait
    /// Throws `.outboxFull`.
    case fail
  }

  /// What `send` waits for. Default `accepted`.
  public var completion = Completion.accepted
  /// What happens when the outbox is full. Default `wait`; requests and `sendOneWay` always fail.
  public var whenFull = WhenFull.wait
  /// Lets a publication or broadcast wait for room as long as `send` does: until the task is cancelled. Its timeout
  /// then begins when there is room. Default false: the timeout covers that wait too.
  public var waitsWithoutLimit: Bool = false
  /// Sends the message in a separate flow, so that a large message does not delay others. Order is not kept between the
  /// two flows. Default false.
  public var isBulk = false
  /// Links messages that have one cause. Default: the correlation of the message that the current task handles, or else
  /// a new one.
  public var correlation: CorrelationID?
  /// The name under which the message is sent, by which the receiver finds its handler. At most 255 bytes. Default:
  /// none for bytes, and the name of the type for a value; see `NamedMessage`.
  public var name: String?
  /// Whether the observers of the sending member get a broadcast or publication too.
  package var isEchoed = false

  /// Creates the default options.
  public init() {}

  /// Returns these options. If they have no name, they get the name of the type.
  func naming(_ type: any Any.Type) -> SendOptions {
    var options = self
    options.name = name ?? MessageTypeName.of(type)
    return options
  }

  /// Options with which `send` waits until the peer has acknowledged the message.
  public static var acknowledged: SendOptions {
    var options = SendOptions()
    options.completion = .acknowledged
    return options
  }

  /// Options for large messages, which travel in a separate flow and do not delay others.
  public static var bulk: SendOptions {
    var options = SendOptions()
    options.isBulk = true
    return options
  }

  var lane: MessageLane { isBulk ? .bulk : .messages }
}
