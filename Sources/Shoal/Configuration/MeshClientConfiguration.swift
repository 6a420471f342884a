public import Logging
public import ShoalCore
public import Tracing

/// The settings of a client. The seed nodes and the key are parameters of `MeshClient.connect`.
public struct MeshClientConfiguration: Sendable {
  /// The name of the cluster, 1 to 64 bytes. Default `shoal`.
  public var clusterID = "shoal"
  /// Runs without a secret key, to connect to a cluster that has none. Default false.
  public var insecure = false
  /// This client's own certificate, and the CAs that it trusts. A cluster that requires identities needs it. Default nil.
  public var identity: IdentityConfiguration?
  /// Your own sources of seeds, which are asked beside the seeds of `MeshClient.connect`. Default none.
  public var seedProviders: [any SeedProvider] = []
  /// HTTP headers for all `http://` and `consul:` seeds, such as `X-Consul-Token`. Default none.
  public var seedHeaders: [String: String] = [:]
  /// How long the command of an `exec:` seed may take, 1 s to 10 min. Default 5 s.
  public var seedCommandTimeout: Duration = .seconds(5)
  /// Handlers for messages from members. Default: none, so requests are refused.
  public var handlers = MessageHandlers()
  /// The share of healthy members below which impaired ones get calls too; see `MeshConfiguration.panicThreshold`.
  public var panicThreshold: Double = 0
  /// How long a pool with too few available members keeps those that have gone; see `MeshConfiguration.poolHoldTime`.
  public var poolHoldTime: Duration = .seconds(300)
  var poolRule: PoolRule { PoolRule(panicThreshold: panicThreshold, holdTime: poolHoldTime) }
  /// Timings with which the client searches for a member that accepts it, and asks that member for the list of all
  /// members.
  public var client = ClientConfiguration()
  /// Limits and timings of messages.
  public var messaging = MessagingConfiguration()
  /// Compresses messages and entries above 1 KiB on their way to and from members that have this setting, too. Default
  /// nil: nothing is compressed. See `.zlib` in the product `ShoalCompression`.
  public var compression: MessageCompression?
  /// The tracer for spans around messages. Default nil: the tracer of the process, if there is one.
  public var tracer: (any Tracer)?
  /// The logger. By default its label is `shoal`.
  public var logger = Logger(label: "shoal")
  /// The network that carries the client's streams. Default `.sockets`, which also reaches members that use `.tcp`.
  public var transport: any Transport = .sockets
  /// The client's clock, threads and random numbers.
  package var runtime: any NodeRuntime = SystemRuntime()

  /// Configures a client of the cluster with this id.
  public init(clusterID: String = "shoal") { self.clusterID = clusterID }

  func discovery(seeds: [String] = []) -> SeedSettings {
    SeedSettings(seeds: seeds, providers: seedProviders, headers: seedHeaders, commandTimeout: seedCommandTimeout)
  }

  /// Throws an error for the first invalid setting, with its value and what to do.
  public func validate() throws(MeshError) {
    guard (1...64).contains(clusterID.utf8.count) else {
      throw MeshError(.invalidConfiguration, "clusterID is \"\(clusterID)\", but must be 1 to 64 bytes of UTF-8")
    }
    try handlers.validate()
    try poolRule.validate()
    do {
      try client.validate()
      try messaging.validate()
    } catch { throw MeshError(.invalidConfiguration, "\(error)") }
  }
}
