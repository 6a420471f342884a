/// The configuration as the messenger uses it: spans of time in nanoseconds, converted once.
struct MessagingSettings {
  let messageLimit: Int
  let outboxLimit: Int
  let outboxLimitInAll: Int
  let receiveLimit: Int
  let receiveLimitInAll: Int
  let assemblyLimit: Int
  let idleTimeout: Nanoseconds
  let keepAliveInterval: Nanoseconds
  let keepAliveBusyInterval: Nanoseconds
  let keepAliveTimeout: Nanoseconds
  let silenceTimeout: Nanoseconds
  let acknowledgementDelay: Nanoseconds
  /// Whether a delayed acknowledgement may be taken for silence or for a broken link.
  var acknowledgesLate: Bool { 4 * acknowledgementDelay > min(silenceTimeout, .milliseconds(500)) }
  let redialInterval: Nanoseconds
  let redialLimit: Nanoseconds
  let clientTimeout: Nanoseconds
  let offersCompression: Bool

  /// How long a member that is leaving may still answer requests: longer than a process takes to stop.
  static let farewellTime = Nanoseconds.seconds(3)
  /// A connection on which the peer was heard within this time has worked after a cut, and is kept.
  static let freshTime = Nanoseconds.seconds(1)
  /// How long a client waits for the answers of a member that its list no longer has.
  static let unlistedTime = Nanoseconds.milliseconds(500)
  /// How many received bytes are acknowledged without delay: `promptBytes`, or 1/`promptFraction` of the memory that a
  /// message lane may use, if that is less.
  static let promptFraction = 4
  static let promptBytes = 65_536
  /// Length in bytes that messages between stores, and other parts of members, may always have, whatever is configured.
  /// A store sends a value of 1 MiB in one message with other entries and the results of calls.
  private static let componentLimit = 4 << 20
  /// Size up to which one frame is filled with messages, in bytes.
  static let frameBytes = StreamLimits.frameBytes
  /// Bytes written to a connection in one go. Writing continues when the connection is reported to take more.
  static let burstBytes = 262_144
  /// Bytes that one message lane may send before it is the next lane's turn. At least one chunk fits.
  static let quantum = 2 * ChunkLimits.largestCost

  init(_ configuration: MessagingConfiguration) {
    messageLimit = configuration.messageLimit
    outboxLimit = configuration.outboxLimit
    outboxLimitInAll = configuration.outboxLimitInAll
    receiveLimit = configuration.receiveLimit
    receiveLimitInAll = configuration.receiveLimitInAll
    assemblyLimit = configuration.assemblyLimit
    idleTimeout = Nanoseconds(configuration.idleTimeout)
    keepAliveInterval = Nanoseconds(configuration.keepAliveInterval)
    keepAliveBusyInterval = Nanoseconds(configuration.keepAliveBusyInterval)
    keepAliveTimeout = Nanoseconds(configuration.keepAliveTimeout)
    silenceTimeout = Nanoseconds(configuration.silenceTimeout)
    acknowledgementDelay = Nanoseconds(configuration.acknowledgementDelay)
    redialInterval = Nanoseconds(configuration.redialInterval)
    redialLimit = Nanoseconds(configuration.redialLimit)
    clientTimeout = Nanoseconds(configuration.clientTimeout)
    offersCompression = configuration.offersCompression
  }

  /// Longest payload of a message of this kind, in bytes. Publications also carry an envelope, which the application
  /// does not see.
  func limit(of kind: MessageKind) -> Int { Self.limit(of: kind, messageLimit: messageLimit) }

  static func limit(of kind: MessageKind, messageLimit: Int) -> Int {
    switch kind {
    case .publication, .order, .latest: messageLimit + PublicationEnvelope.limit
    case .component: max(messageLimit, Self.componentLimit)
    case .send, .request, .reply, .failure, .cancellation, .spreadReport, .seriesQuery, .seriesStart: messageLimit
    }
  }

  /// Memory for the received messages of one message lane on one connection, in bytes. The more connections there are,
  /// the less each gets.
  func share(connections: Int) -> Int {
    max(
      ChunkLimits.largestCost, min(receiveLimit, receiveLimitInAll / (MessageLane.allCases.count * max(1, connections)))
    )
  }
}
