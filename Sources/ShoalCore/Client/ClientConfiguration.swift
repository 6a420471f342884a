/// Settings of a client: how often it looks for members of the cluster, and how long it waits for them.
public struct ClientConfiguration: Sendable, Hashable {
  /// How often the client asks a member whether the list of members has changed. Default 1 s, 50 ms to 10 min. While
  /// the list is unchanged, each poll costs two messages of a few bytes.
  public var refreshInterval: Duration = .seconds(1)
  /// How long a member may take to let the client in, or to list the members. Then the client asks another member.
  /// Default 5 s, 100 ms to 10 min.
  public var answerTimeout: Duration = .seconds(5)
  /// First wait before the client looks for a member again, when none has let it in. The wait doubles each time, up to
  /// `retryLimit`; random jitter shortens it by up to half. Default 250 ms, 1 ms to 1 min.
  public var retryInterval: Duration = .milliseconds(250)
  /// Longest wait before the client looks for a member again. Default 5 s, not below `retryInterval`, at most 10 min.
  public var retryLimit: Duration = .seconds(5)
  /// Whether calls to stores go straight to the owners of their keys, which saves a hop. Default false: the client's
  /// home member forwards them.
  ///
  /// The client then takes a place in `messaging.clientLimit` at each owner that it calls. Calls go through the home
  /// member while an owner cannot be reached.
  public var callsOwners: Bool = false

  /// Makes the default settings.
  public init() {}

  package func validate() throws(ConfigurationError) {
    try ConfigurationError.require(
      refreshInterval >= .milliseconds(50) && refreshInterval <= .seconds(600), "client.refreshInterval",
      refreshInterval, "50 ms to 10 min")
    try ConfigurationError.require(
      answerTimeout >= .milliseconds(100) && answerTimeout <= .seconds(600), "client.answerTimeout", answerTimeout,
      "100 ms to 10 min")
    try ConfigurationError.require(
      retryInterval >= .milliseconds(1) && retryInterval <= .seconds(60), "client.retryInterval", retryInterval,
      "1 ms to 1 min")
    try ConfigurationError.require(
      retryLimit >= retryInterval && retryLimit <= .seconds(600), "client.retryLimit", retryLimit,
      "not below retryInterval (\(retryInterval)) and at most 10 min")
  }
}
