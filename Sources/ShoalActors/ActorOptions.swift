/// Limits for the actors of one type, for `MeshActorSystem.host(_:options:_:)`.
public struct ActorOptions: Sendable, Hashable {
  /// Most calls that one actor has waiting or running. Further calls fail at once, with `ActorCallError.isOverloaded`.
  /// Calls that other actors make may take twice this number. Default 10,000; a value below 1 counts as 1.
  public var mailboxLimit: Int
  /// Most reminders of this type that one member runs at once. Further reminders wait. Default 16; a value below 1
  /// counts as 1.
  public var maxConcurrentReminders: Int
  /// Longest time for which a new instance of an actor waits for the running calls of the former one. Their updates fail
  /// after it. While the former instance's member leaves, the timeout of its `leave` holds instead. Default 10 s.
  public var handoverTimeout: Duration

  /// Creates options. Each parameter sets the property of its name.
  public init(mailboxLimit: Int = 10_000, maxConcurrentReminders: Int = 16, handoverTimeout: Duration = .seconds(10)) {
    self.mailboxLimit = mailboxLimit
    self.maxConcurrentReminders = maxConcurrentReminders
    self.handoverTimeout = handoverTimeout
  }
}
