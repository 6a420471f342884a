public import CoreMetrics
public import Logging
public import ShoalCore
public import ShoalSecurity
public import Tracing

/// The settings of one member of a mesh.
public struct MeshConfiguration: Sendable {
  /// The member's name: unique in the cluster, and the same after a restart. 1 to 64 bytes of UTF-8 without control
  /// characters.
  public var name: String
  /// The name of the cluster, 1 to 64 bytes. Clusters with different names never mix, even with the same key. Default
  /// `shoal`.
  public var clusterID: String
  /// The secret key that all members share. Required unless `insecure` is set.
  public var key: ClusterKey?
  /// Additional keys to accept during a key rotation; at most 3. Default none.
  public var acceptedKeys: [ClusterKey] = []
  /// Stores the keys for the next start, `key` first, when they change while this member runs; see
  /// `Mesh.installKey(_:)`. The function may block on disk I/O. This member acknowledges the new keys only after the
  /// function has returned, and logs any error that it throws. Default nil: the change is lost when the process ends.
  public var persistKeys: (@Sendable ([ClusterKey]) throws -> Void)?
  /// Runs without a secret key. Packets are then encrypted with a publicly known key, which gives no protection.
  /// Default false.
  public var insecure: Bool = false
  /// This member's own certificate, and the CAs that it trusts. Identities make `Mesh.ban(_:)` possible. Default nil:
  /// every process with the cluster key is trusted.
  public var identity: IdentityConfiguration?
  /// `HOST:PORT` to listen on, for both UDP and TCP. Default `0.0.0.0:7946`. Port 0 picks a free port. The host
  /// may be the name of a network interface, as in `eth0:7946`, which stands for its address at the start.
  public var bind: String
  /// The network that carries datagrams and streams. Default `.sockets`: UDP and TCP. `.tcp` needs no UDP. These two
  /// work together; any other transport must be the same on all members.
  public var transport: any Transport = .sockets
  /// `HOST:PORT` at which other members reach this one. Default: the bound address. If that is unspecified, it is the
  /// address that the admitting member sees, and it follows changes of the machine's address. Port 0 stands for the
  /// bound port.
  public var advertise: String?
  /// `HOST:PORT` of seed nodes: the members to join through. Names are resolved at every attempt. If the list is empty,
  /// and there are no `seedProviders`, this member founds the cluster. A seed without a port has port 7946.
  ///
  /// A seed can also be a source of addresses, which is read at every attempt. `file:PATH` has one address per line,
  /// `exec:COMMAND` prints them, and `srv:NAME` is a DNS service record. `multicast:GROUP:PORT` asks this machine's
  /// networks. `http://…` is a page with lines, a JSON list, or services of Consul. With
  /// `consul:http://HOST:PORT/SERVICE`, this member also registers itself in Consul. Sources only add addresses to try;
  /// they cannot remove a member.
  ///
  /// Seeds may list each other: when two of them have met, one founds the cluster. For a seed that stays alone, see
  /// `membership.foundsAloneAfter`.
  public var seeds: [String]
  /// Your own sources of seeds, which are asked beside `seeds`, and in which this member announces itself. Default none.
  public var seedProviders: [any SeedProvider] = []
  /// HTTP headers for all `http://`, `https://` and `consul:` seeds, such as `X-Consul-Token`. Default none.
  public var seedHeaders: [String: String] = [:]
  /// How long the command of an `exec:` seed may take, 1 s to 10 min. Default 5 s.
  public var seedCommandTimeout: Duration = .seconds(5)
  /// The member's role. An observer never coordinates, votes or keeps data. `coordination.role` declares servers and
  /// workers. Default `member`.
  public var role = MemberRole.member
  /// Key-value labels of this member that all members see; at most 512 bytes in total. With an
  /// `identity`, the limit is 350 bytes, and each tag counts 4 bytes more.
  public var tags: [String: String] = [:]
  /// Opaque bytes of this member, for data that is too large for tags. Every other member fetches them. At most 65,536
  /// bytes. Default none.
  public var metadata: [UInt8] = []
  /// A file for the state that leader election must keep across restarts: epochs, votes, voters and past coordinators.
  /// Only this member may use it. It is created when it does not exist, but its folder must exist. Default nil: nothing
  /// is kept.
  public var stateFile: String?
  /// A folder for all files of this member, which the start creates. Setting it sets `stateFile` to `FOLDER/state`.
  /// For entries of stores, add `SQLiteStorage(dataDirectory:)`. Default nil.
  public var dataDirectory: String? {
    didSet { stateFile = dataDirectory.map { $0.isEmpty ? "" : $0 + "/state" } ?? stateFile }
  }
  /// Checks whether the service that embeds this member is healthy. Default nil: the service counts as healthy.
  public var healthCheck: HealthCheck?
  /// The share of healthy members below which pools, `pick` and `availableMembers` use impaired members too, 0 to 1. It counts
  /// among the members with the wanted tags. Raise it if a few healthy members could not carry all calls. Default 0:
  /// impaired members get calls only when none is healthy.
  public var panicThreshold: Double = 0
  /// How long a `MemberPool` with too few available members keeps those that have died or left, 0 to 24 h. It bridges a
  /// restart of the agents beside services that go on running. The time does not run while the view is doubtful, and ends
  /// with `membership.tombstoneLifetime`. Default 5 min.
  public var poolHoldTime: Duration = .seconds(300)
  var poolRule: PoolRule { PoolRule(panicThreshold: panicThreshold, holdTime: poolHoldTime) }
  /// The application's own state machines, which this member runs on its event loop beside the membership protocol.
  /// One of them may be an `Election`, which then elects the coordinator. Default none.
  public var components: [any Component] = []
  /// Failure detection: when members are probed, and how long silence is tolerated.
  public var detection: FailureDetectionConfiguration {
    get { settings.detection }
    set { settings.detection = newValue }
  }
  /// How often and how widely members gossip updates about each other.
  public var gossip: GossipConfiguration {
    get { settings.gossip }
    set { settings.gossip = newValue }
  }
  /// How members join, and how long departed members are remembered.
  public var membership: MembershipConfiguration {
    get { settings.membership }
    set { settings.membership = newValue }
  }
  /// Limits and timings of messages.
  public var messaging: MessagingConfiguration {
    get { settings.messaging }
    set { settings.messaging = newValue }
  }
  /// Leader election: how the coordinator is chosen, and whether it needs a quorum.
  public var coordination: CoordinationConfiguration {
    get { settings.coordination }
    set { settings.coordination = newValue }
  }
  /// Timings and limits of the protocol, and its feature switches.
  package var settings: ShoalCore.CoreConfiguration
  /// Handlers for messages from other processes. Default: none, so requests are refused.
  public var handlers = MessageHandlers()
  /// Compresses messages and entries above 1 KiB on their way to processes that have this setting, too. Default nil:
  /// nothing is compressed. See `.zlib` in the product `ShoalCompression`.
  public var compression: MessageCompression?
  /// The tracer for spans around messages. Default nil: the tracer of the process, if there is one.
  public var tracer: (any Tracer)?
  /// The backend for this member's metrics. Default nil: the backend that was set with `MetricsSystem.bootstrap`.
  public var metrics: (any MetricsFactory)?
  /// The logger. By default its label is `shoal`.
  public var logger: Logger = Logger(label: "shoal")

  /// Addresses of members from before a restart. They are asked for admission beside the seeds.
  package var formerPeers: [Endpoint] = []
  /// Makes the requests of sources of seeds over TLS. With nil, `https://` seeds fail.
  package var secureSender: SeedDiscoveryHTTPClient.SecureSender?
  /// A shell command that enters this member into a registry, and removes it.
  package var registerCommand: String?
  /// Tags that a file has, but that were not read from it. The member logs them when it starts.
  package var ignoredTags: [String] = []
  /// Settings that a file has, but that an empty variable has hidden. The member logs them when it starts.
  package var hiddenSettings: [String] = []
  /// The member's clock, threads, random numbers and disk.
  package var runtime: any NodeRuntime = SystemRuntime()

  /// The settings of the layers that start with the member, one value of each type.
  var layers: [any FeatureLayerSettings] = builtInLayers

  /// Whether the member keeps data of its cluster, in stores or in components.
  var holdsData: Bool { layers.contains { $0.placementSettings != nil } || !components.isEmpty }

  /// Whether the member is a declared worker without data. Its state file binds it to no name and no machine.
  package var isDisposable: Bool { coordination.role == .worker && !holdsData }

  var discovery: SeedSettings {
    SeedSettings(
      seeds: seeds, providers: seedProviders, headers: seedHeaders, formerPeers: formerPeers,
      secureSender: secureSender, registerCommand: registerCommand, commandTimeout: seedCommandTimeout)
  }

  /// Timings that fit a kind of network.
  public enum Preset: String, Sendable, Hashable, CaseIterable {
    /// For members on one machine: deaths are detected sooner, and only shorter pauses are tolerated.
    case local
    /// For members in one data centre.
    case lan
    /// For members in several data centres: slower probes, longer timeouts.
    case wan
  }

  /// Creates the settings of a member.
  ///
  /// - Parameters:
  ///   - name: the member's name, unique in the cluster and the same after a restart.
  ///   - clusterID: the name of the cluster. Members of other clusters are refused, even with the same key.
  ///   - key: the key of the cluster; nil only with `insecure`.
  ///   - bind: the address to listen on; port 0 picks one.
  ///   - seeds: `HOST:PORT` of seed nodes to join through; with an empty list, this member founds a cluster.
  ///   - preset: timings for a kind of network. Each can be changed afterwards.
  public init(
    name: String, clusterID: String = "shoal", key: ClusterKey?, bind: String = "0.0.0.0:7946", seeds: [String] = [],
    preset: Preset = .lan
  ) {
    settings =
      switch preset {
      case .local: .local
      case .lan: .lan
      case .wan: .wan
      }
    self.name = name
    self.clusterID = clusterID
    self.bind = bind
    self.key = key
    self.seeds = seeds
  }

  /// Throws an error for the first invalid setting, with its value and what to do.
  public func validate() throws(MeshError) {
    if key == nil, !insecure {
      throw MeshError(
        .noKey,
        "no key: make one with `shoal keygen` and give it to every node, or set insecure to run without one")
    }
    guard (1...64).contains(clusterID.utf8.count) else {
      throw MeshError(.invalidConfiguration, "clusterID is \"\(clusterID)\", but must be 1 to 64 bytes of UTF-8")
    }
    _ = try keyring()
    try handlers.validate()
    try validateComponents()
    try poolRule.validate()
    do { try settings.validate() } catch { throw MeshError(.invalidConfiguration, error.description) }
    guard coordination.role != .server || role == .member else {
      throw MeshError(.invalidConfiguration, "an observer cannot be a server; leave role or coordination.role unset")
    }
    for layer in layers { try layer.validate(in: self) }
    _ = try HostPort(bind, setting: "bind")
    if let advertise, try HostPort(advertise, setting: "advertise").endpoint?.isUnspecified == true {
      throw MeshError(
        .invalidConfiguration,
        "advertise \"\(advertise)\" is not the address of one machine; set an address at which other members can reach this one"
      )
    }
    _ = try discovery.addresses()
    // The member's endpoint is not known yet, so any valid one stands in for it while the other values are checked.
    let draft = LocalMemberInfo(
      id: .unknown, name: name, endpoint: Endpoint(v4: 0x7F00_0001, port: 1), salt: 0, role: role, tags: tags,
      metadata: metadata, credential: identity == nil ? nil : [])
    do { try draft.validate() } catch { throw MeshError(.invalidConfiguration, error.description) }
    if let identity { try NodeTrust.check(identity, of: .init(clusterID: clusterID, name: name), now: runtime.now) }
  }

  func keyring() throws(MeshError) -> Keyring {
    let sealing = try ClusterKey.sealing(key)
    do { return try Keyring([sealing] + acceptedKeys) } catch { throw MeshError(.invalidConfiguration, error.message) }
  }
}

extension ClusterKey {
  /// Returns the key for encryption: the given one, or the public key of clusters without a secret key.
  static func sealing(_ key: ClusterKey?) throws(MeshError) -> ClusterKey {
    if let key { return key }
    do { return try ClusterKey.insecure() } catch { throw MeshError(.noKey, error.message) }
  }
}
