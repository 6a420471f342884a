/// The search for a seed that admits this process, and later for seeds that are not among the members.
struct SeedSearch {
  private(set) var addresses: [SeedAddress] = []
  /// Addresses of members that this process knew before its restart.
  private(set) var formerPeers: [Endpoint] = []
  /// Whether former peers may found the cluster among themselves, as seeds do. A quorum makes that safe.
  private var doPeersFound = false
  var balancers = LoadBalancerAddresses()
  var queue = DialQueue()
  var watch = SeedRedialTracker()
  /// Whether this process names its own guess of its address, because it was not reached at the address that a seed
  /// saw.
  var usesGuessedAddress = false
  /// DNS look-ups of seeds that are under way.
  private(set) var resolving: [(id: DNSLookupID, seed: String)] = []
  /// The distinct addresses of seeds that the present round of the search has found, without this process's own.
  private(set) var found: [Endpoint] = []
  /// The number of seeds in this round of the search that turned out to be this process itself.
  private(set) var selves = 0
  /// The number of seeds whose names did not resolve in this round of the search.
  private var unresolved = 0
  /// Whether a seed of this round has turned this process away, because of another key, another cluster id, or no
  /// common version.
  private var isTurnedAway = false
  private var wasTurnedAway = false
  /// Whether a seed of this round has completed the handshake, and has then failed to decide on the admission.
  private var hasUndecidedSeed = false
  /// The number of rounds that have begun since a running member last refused this process.
  private var roundsSinceRefusal = 0
  /// When this process began to search.
  private var begunAt: Instant?

  /// The seeds of this round that are unreachable, or not in a cluster themselves. For look-ups only, never iterated:
  /// the order of a dictionary differs from run to run.
  private var seedStates: [Endpoint: SeedState] = [:]

  private enum SeedState {
    case unreachable
    /// The seed is searching for a cluster as well. `defers`: it leaves the founding of a cluster to this process,
    /// because the process with the lowest NodeID founds it.
    case searching(defers: Bool)
  }
  /// Whether a seed in this round of the search is searching for a cluster as well.
  private var hasMet = false
  /// Whether a seed that leaves the founding of the cluster to this process has asked it for admission.
  private var wasAsked = false

  /// When the next round of the search begins; nil while a round is under way.
  private(set) var nextRound: Instant?

  /// Number of rounds of the search in which a seed did not answer in time.
  private var silentRounds: UInt64 = 0
  private var isSilentRound = false
  private let retryInterval: Nanoseconds
  private let retryLimit: Nanoseconds
  private var backoff: Nanoseconds
  private var nextResolve: UInt64 = 0

  /// How long rounds of the search stay frequent while seeds' names do not resolve. Name servers usually remember for
  /// half a minute that a name does not exist.
  private static let namePatience = Nanoseconds.seconds(60)
  /// How long a joiner waits for a connection before it dials once more. The kernel would wait for a second.
  static let redialWait = Nanoseconds.milliseconds(200)
  /// Most dials of one address that are under way at once.
  static let dialLimit = 3

  init(retryInterval: Nanoseconds, retryLimit: Nanoseconds) {
    self.retryInterval = retryInterval
    self.retryLimit = retryLimit
    backoff = retryInterval
  }

  /// Sets the seeds through which this process searches for a cluster.
  mutating func begin(through addresses: [SeedAddress], formerPeers: [Endpoint] = [], hasQuorum: Bool = false) {
    doPeersFound = hasQuorum
    (self.addresses, self.formerPeers) = (addresses, Array(formerPeers.prefix(DialQueue.batch)))
  }

  /// Adds a seed before all others, so that it is dialled first.
  mutating func prepend(_ address: SeedAddress) {
    remove(address)
    addresses.insert(address, at: 0)
  }

  mutating func remove(_ address: SeedAddress) { addresses.removeAll { $0 == address } }

  /// Whether an address is only that of a former peer, so that its failure says nothing about the seeds.
  func isFormerPeer(_ endpoint: Endpoint) -> Bool { formerPeers.contains(endpoint) && !found.contains(endpoint) }

  // MARK: Rounds of the search for seeds

  /// Plans the next round of the search, or none when `due` is nil.
  mutating func planRound(at due: Instant?) { nextRound = due }

  mutating func beginRound(now: Instant) {
    begunAt = begunAt ?? now
    roundsSinceRefusal += 1
    unresolved = 0
    (wasTurnedAway, isTurnedAway, hasUndecidedSeed) = (isTurnedAway, false, false)
    queue.removeAll()
    isSilentRound = false
    resolving.removeAll()
    found.removeAll(keepingCapacity: found.count <= DialQueue.batch)
    selves = 0
    seedStates.removeAll()
    wasAsked = false
    hasMet = false
  }

  /// Whether a round of the search for a cluster is under way.
  func isInRound(_ context: borrowing EngineContext) -> Bool {
    !resolving.isEmpty || !queue.isEmpty || context.streams.isSearching
  }

  /// Begins to look up the name of a seed.
  mutating func beginLookUp(of seed: String) -> DNSLookupID {
    nextResolve += 1
    let id = DNSLookupID(nextResolve)
    resolving.append((id, seed))
    return id
  }

  /// Ends a DNS look-up, and returns its seed. Nil when the look-up is not one of this round.
  mutating func endLookUp(_ id: DNSLookupID, isResolved: Bool) -> String? {
    guard let position = resolving.firstIndex(where: { $0.id == id }) else { return nil }
    if !isResolved { unresolved += 1 }
    return resolving.remove(at: position).seed
  }

  /// Notes an address of a seed. False when this round of the search has the address already, or has reached its limit.
  mutating func noteSeed(_ endpoint: Endpoint) -> Bool {
    guard queue.insert(endpoint) else { return false }
    found.append(endpoint)
    return true
  }

  /// Notes that a seed is this process itself. Its address, if given, no longer counts as found.
  mutating func findsItself(at endpoint: Endpoint? = nil) {
    selves += 1
    found.removeAll { $0 == endpoint }
  }

  // MARK: Asking seeds for admission

  /// Notes that a running member has refused this process.
  mutating func noteRefusal() { roundsSinceRefusal = 0 }

  /// Whether a whole round has passed in which no seed and no former peer has answered.
  var findsNoMember: Bool { roundsSinceRefusal > 1 }

  /// Whether a failure tells the operator something. Silence does not, if it would hide the refusal of another seed, or
  /// repeat itself for a long list of addresses.
  func isWorthReporting(_ cause: JoinFailure.Cause, at endpoint: Endpoint) -> Bool {
    if case .refused(let refusal) = cause, refusal.isFinal { return true }
    if case .notReached = cause, usesGuessedAddress { return false }
    guard !isFormerPeer(endpoint) else { return false }
    guard case .stream(let failure) = cause, failure.mayBeFirewall else { return true }
    return !isTurnedAway && !wasTurnedAway && !found.dropFirst(DialQueue.batch).contains(endpoint)
  }

  /// Notes that a seed belongs to another cluster. For this process, that is like a seed that is down.
  mutating func isForeign(_ endpoint: Endpoint, of cluster: ClusterUID) {
    balancers.restart(at: endpoint)
    fails(endpoint, .wrongCluster)
    watch.note(cluster, at: endpoint)
  }

  /// The seeds that refuse this process as foreign, if they are most of its seeds: their number, and the UID of one.
  var foreignMajority: (count: Int, cluster: ClusterUID)? {
    guard !watch.foreign.isEmpty else { return nil }
    let clusters = found.compactMap { watch.foreign[$0] }
    // A member asks only a random sample of a long list, in which a bare majority proves nothing.
    let needed = found.count >= DialQueue.batch * 3 / 4 ? found.count * 7 / 8 : (found.count + selves) / 2 + 1
    return clusters.count >= needed ? (clusters.count, clusters[0]) : nil
  }

  /// Notes that a connection to a seed has failed before admission.
  mutating func fails(_ endpoint: Endpoint, _ failure: StreamFailure) {
    watch.note(nil, at: endpoint)
    if failure == .unknownKey || failure == .noCommonVersion { noteRefusal() }
    if case .identity = failure { noteRefusal() }
    // A seed that has asked this process for admission in the meantime is reachable.
    if founders.contains(endpoint), seedStates[endpoint] == nil { seedStates[endpoint] = .unreachable }
    guard !isFormerPeer(endpoint) else { return }
    switch failure {
    case .timedOut: isSilentRound = true
    case .unknownKey, .wrongCluster, .noCommonVersion, .identity: isTurnedAway = true
    case .refused, .unreachable, .wrongPeer, .closedByPeer, .reset, .overloaded: break
    }
  }

  // MARK: Founding a cluster
  //
  // Seeds that start at the same time and name each other are all searching, and none can admit another. The reachable
  // seed with the lowest NodeID founds the cluster. It first waits until it has heard of all other seeds. Otherwise two
  // seeds might each believe that they have the lowest NodeID.

  /// Whether this process must found the cluster. That is so when every other seed is unreachable or has a higher
  /// NodeID, and one of them has asked this process for admission.
  func mustFound(in context: borrowing EngineContext) -> Bool {
    resolving.isEmpty && wasAsked && isNobodyAhead(among: founders) && mayFound(in: context)
      && !awaitsMoreSeeds(in: context)
  }

  /// Whether this process may found a cluster at all. Foreign seeds forbid that if they outnumber those that search.
  func mayFound(in context: borrowing EngineContext) -> Bool {
    !context.joinsOnly && !hasUndecidedSeed
      && foreignMajority.map { $0.count <= 1 + searchingCount(among: found + formerPeers.filter(isFormerPeer)) } ?? true
  }

  private func searchingCount(among endpoints: [Endpoint]) -> Int {
    endpoints.count { if case .searching = seedStates[$0] { true } else { false } }
  }

  /// Whether this new server has met other searching seeds, but too few to found a quorum yet.
  func awaitsMoreSeeds(in context: borrowing EngineContext) -> Bool {
    guard hasMet, context.settings.keepsClusterUID, context.cluster.uid == nil,
      duration(at: context.now) < context.settings.foundingPatience
    else { return false }
    return 2 * (searchingCount(among: found) + 1) <= found.count + 1
  }

  /// The addresses of the other processes that may found the cluster.
  private var founders: [Endpoint] { doPeersFound ? found + formerPeers : found }

  /// Whether each other seed is unreachable, or searches with a higher NodeID than this process.
  private func isNobodyAhead(among seeds: [Endpoint]) -> Bool {
    seeds.allSatisfy {
      switch seedStates[$0] {
      case .unreachable, .searching(defers: true): true
      case .searching(defers: false), nil: false
      }
    }
  }

  /// Whether this process may found a cluster alone, if it waits long enough. False if another seed should do so. Also
  /// false if a host name did not resolve or a seed turned this process away, because a person must find out why.
  var isAlone: Bool { unresolved == 0 && !isTurnedAway && !hasUndecidedSeed && isNobodyAhead(among: found) }

  /// Notes that a seed runs, although it has not decided on the admission. It may be busy, or wait for the member that
  /// has this process's name. This process founds no cluster in this round.
  mutating func noteUndecidedSeed() { hasUndecidedSeed = true }

  /// How long this process has searched.
  func duration(at now: Instant) -> Nanoseconds { begunAt.map { now.since($0) } ?? 0 }

  /// Notes that a seed is in no cluster yet, but is searching for a cluster like this process.
  mutating func isSearching(_ endpoint: Endpoint, defers: Bool) {
    guard founders.contains(endpoint) else { return }
    seedStates[endpoint] = .searching(defers: defers)
    watch.note(nil, at: endpoint)
    hasMet = true
  }

  /// Notes that a process has asked for admission, if it is a seed of the present round of the search.
  mutating func asksUs(_ endpoint: Endpoint, defers: Bool) {
    guard founders.contains(endpoint) else { return }
    isSearching(endpoint, defers: defers)
    if defers { wasAsked = true }
  }

  /// How long to wait for a seed's answer. It doubles after each round with a timeout, up to four times the usual. The
  /// silent seed may only have been too busy, and each new attempt adds to its work.
  func patience(_ usual: Nanoseconds) -> Nanoseconds { usual << min(silentRounds, 2) }

  /// Wait before the next round of the search. It doubles from round to round, and half of it is random. The wait stays
  /// short while another seed is searching as well, because one of the two is about to found the cluster. It also stays
  /// short for a while when host names do not resolve, because the names of a starting service appear late.
  mutating func nextWait(now: Instant, random: inout PRNG) -> Nanoseconds {
    let isNameAwaited = unresolved > 0 && duration(at: now) < Self.namePatience
    if hasMet || isNameAwaited { backoff = min(backoff, 4 * retryInterval) }
    if isSilentRound { silentRounds += 1 }
    let wait = backoff / 2 + random.jitter(backoff / 2 + 1)
    backoff = min(retryLimit, backoff * 2)
    return wait
  }

  /// Resets the search after admission. From then on, the search for seeds that are not among the members is less
  /// frequent.
  mutating func admitted(in context: inout EngineContext) {
    // Other processes behind a load balancer may have founded clusters at the same time.
    if !balancers.isEmpty || found.count == 1 && !watch.isHeld(found[0], in: context) {
      watch.hurry(for: SeedRedialTracker.raceTime, now: context.now)
    }
    found = Array(found.prefix(DialQueue.batch))
    backoff = retryLimit / 4 + 1
    silentRounds = 0
  }
}

extension SeedAddress: CustomStringConvertible {
  package var description: String {
    switch self {
    case .endpoint(let endpoint): endpoint.description
    case .host(let host, let port): port == 0 ? host : "\(host):\(port)"
    }
  }
}
