/// Settings for messages between processes, and limits for their memory.
public struct MessagingConfiguration: Sendable, Hashable {
  /// Longest message, in bytes. Default 16 MiB, 1 KiB to 256 MiB. The sender refuses a longer message. A receiver
  /// with a lower limit than its sender refuses the message too, and logs that.
  public var messageLimit = 16 << 20
  /// Lowest value of `messageLimit`, in bytes.
  static let lowestMessageLimit = 1_024
  /// Highest value of `messageLimit`, in bytes. A peer that announces a longer message is disconnected.
  static let highestMessageLimit = 256 << 20
  /// Bytes that may wait for one peer until it acknowledges them. Default 8 MiB, 64 KiB to 1 GiB. Beyond it, senders
  /// wait or fail, as they choose. A message longer than this is accepted only while no other message waits. Stores
  /// and components take no room from the application, so both together can queue twice this size.
  public var outboxLimit = 8 << 20
  /// Bytes that may wait for all peers together until they are acknowledged. Default 64 MiB, not below `outboxLimit`.
  public var outboxLimitInAll = 64 << 20
  /// Received bytes that the application has not taken yet, for each peer and lane. A lane is a flow with an order of
  /// its own, such as messages or bulk data. Default 1 MiB, 64 KiB to 256 MiB. Beyond it, the peer stops sending in
  /// that lane. Incomplete messages do not count.
  public var receiveLimit = 1 << 20
  /// Bytes from all peers together that have arrived and that the application has not taken yet. Each connection gets
  /// an equal share. Requests that are being answered have a separate budget of this size, in which each also counts
  /// 2 KiB for its task. Default 64 MiB, not below `receiveLimit`.
  public var receiveLimitInAll = 64 << 20
  /// Memory for all incomplete messages together, in bytes. Default 64 MiB, at least twice `messageLimit`. When less
  /// than `messageLimit` of it is free, only one message at a time is received to its end.
  public var assemblyLimit = 64 << 20
  /// Number of members to which a member sends one publication itself. In larger clusters, these members relay it.
  /// Default 32, 2 to 256.
  public var broadcastFanOut = 32
  /// How long a member that relays a publication may be silent before the members that it serves get the publication in
  /// another way. Default 2 s, 100 ms to 1 min.
  public var relayPatience: Duration = .seconds(2)
  /// Memory for publications that wait for earlier ones, in bytes. Default 16 MiB, 64 KiB to 1 GiB. Beyond it, the
  /// missing earlier ones are given up and reported as missed.
  public var reorderLimit = 16 << 20
  /// Memory for totally ordered publications that some members do not have yet, in bytes. A coordinator has a second
  /// budget of this size for publications that wait for their place in the order. Default 16 MiB, 64 KiB to 1 GiB.
  /// Beyond it, no publication gets a place, and publishers wait.
  public var orderLimit = 16 << 20
  /// Memory for values in topics of order `.latest`, in bytes. The limit applies to a member's own values and,
  /// separately, to those of others. Default 16 MiB, 64 KiB to 1 GiB. Beyond it, the oldest values are forgotten, and
  /// newcomers do not get them.
  public var latestLimit = 16 << 20
  /// Time after which an idle connection, which carries no messages, is closed. Default 1 min, 1 s to 1 day.
  public var idleTimeout: Duration = .seconds(60)
  /// How long a peer may be silent before it is pinged. Default 15 s, 100 ms to 1 h.
  public var keepAliveInterval: Duration = .seconds(15)
  /// How long a peer may be silent before it is pinged, while messages wait for its acknowledgement. Default 2 s, 100
  /// ms to 1 h.
  public var keepAliveBusyInterval: Duration = .seconds(2)
  /// How long a peer may take to answer a ping. After that time, the connection counts as broken, and the peer is
  /// dialled again. Default 5 s, 100 ms to 10 min.
  public var keepAliveTimeout: Duration = .seconds(5)
  /// How long a member may be silent, while something waits for it, before it counts as not responsive. Default 500 ms,
  /// 10 ms to 1 min. A lower value reports a stalled member sooner, and more often a member that is only busy.
  public var silenceTimeout: Duration = .milliseconds(500)
  /// How long an acknowledgement may wait to travel with others or with a message. Default 20 ms, 0 to 1 s.
  public var acknowledgementDelay: Duration = .milliseconds(20)
  /// First wait before a peer is dialled again. The wait doubles each time, up to `redialLimit`; random jitter shortens
  /// it by up to half. Default 50 ms, 1 ms to 1 min.
  public var redialInterval: Duration = .milliseconds(50)
  /// Longest wait before a peer is dialled again. Default 5 s, not below `redialInterval`, at most 10 min.
  public var redialLimit: Duration = .seconds(5)
  /// Limit for the number of clients (processes that are not members) that have a session at this member at a time.
  /// Default 256, 0 to 16,384. Further clients are refused, with the reason.
  public var clientLimit = 256
  /// How long a session between a client and a member outlives its connection. Then waiting messages end as
  /// `notDelivered` or `unknown`. Default 10 s, 100 ms to 1 h.
  public var clientTimeout: Duration = .seconds(10)
  /// Whether a publication that a subscriber cannot decode is a gap, so that `onGap` or `onOrderBroken` runs. Default
  /// true. Set it to false for topics with values of several types. Such publications are then only logged and counted.
  public var reportsUndecodableAsGap: Bool = true
  /// Whether the transport can expand compressed frames. Each connection then tells its peer so.
  package var offersCompression = false

  /// Makes the default settings.
  public init() {}

  package func validate() throws(ConfigurationError) {
    var configuration = CoreConfiguration()
    configuration.messaging = self
    try configuration.validate()
  }
}
