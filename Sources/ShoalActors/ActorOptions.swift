/// Limits for the actors of one type, for `MeshActorSystem.host(_:options:_:)`.
public struct ActorOptions: Sendable, Hashable {
  /// The maximum number of waiting or running calls of one actor. Further calls fail at once, with
  /// `ActorCallError.isOverloaded`. For calls from other actors, the limit is twice this number. Default 10,000; a
  /// value below 1 counts as 1.
  ///
  /// | caller | limit |
  /// |---|---|
  /// | code outside of actors | `mailboxLimit` calls, 10,000 by default. Further calls fail at once. |
  /// | a method of an actor | Twice `mailboxLimit`, because the methods that fill a mailbox may be waiting for these calls. |
  /// | a method that has had a side effect | Twice `mailboxLimit` too. If the mailbox is full, the call waits for room until its timeout, so that the method does not fail halfway. |
  /// | the process of a worker, calling that worker | None. |
  ///
  /// Remote calls also share the member's `messaging.receiveLimitInAll` (64 MiB). Each counts with its size plus 2 KiB,
  /// but really uses several times that, because its arguments are copied and decoded.
  ///
  /// When half of that limit is in use, the member rejects calls to each actor that has 256 KiB of calls queued, so
  /// that other actors keep working. For calls from actors, this begins at three quarters. At the full limit, the
  /// member rejects all remote calls.
  public var mailboxLimit: Int
  /// The maximum number of reminders of this type that one member runs at once. Further reminders wait. Default 16; a
  /// value below 1 counts as 1.
  public var maxConcurrentReminders: Int
  /// How long a new instance of an actor waits for the running calls of the previous instance. After this time, the
  /// updates of those calls fail. While the previous instance's member leaves, the timeout of its `leave` applies
  /// instead. Default 10 s.
  public var handoverTimeout: Duration

  /// Creates options. Each parameter sets the property of its name.
  public init(mailboxLimit: Int = 10_000, maxConcurrentReminders: Int = 16, handoverTimeout: Duration = .seconds(10)) {
    self.mailboxLimit = mailboxLimit
    self.maxConcurrentReminders = maxConcurrentReminders
    self.handoverTimeout = handoverTimeout
  }
}
