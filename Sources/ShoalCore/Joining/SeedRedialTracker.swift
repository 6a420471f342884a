/// A member's view of its seed addresses: which of them lack a member, and how soon to dial those again.
///
/// A seed node that returns without its disk knows no other address. With a quorum, members therefore dial absent seed
/// nodes faster than fresh members can hold a first election, for as long as they are absent.
struct SeedRedialTracker {
  /// How long a seed that has died or left is looked for about once a second, also without a quorum.
  static let departureTime = Nanoseconds.seconds(120)
  /// How long after its admission a member looks for clusters that were founded at the same time as its own.
  static let raceTime = Nanoseconds.seconds(10)
  /// Capacity of each table. When one is full, it is emptied.
  private static let capacity = 64

  private var hurriedUntil = Instant.zero
  /// The living members at seeds' addresses, so that a round need not search all members. For look-ups only, never
  /// iterated: the order of a dictionary differs from run to run.
  private var holders: [Endpoint: NodeID] = [:]
  /// Addresses of no member at which a process has answered nevertheless: a load balancer, or another cluster.
  private var answering: Set<Endpoint> = []
  /// The addresses whose latest answer was that they belong to another cluster, each with its UID.
  private(set) var foreign: [Endpoint: ClusterUID] = [:]
  private var dials: [StreamID: Endpoint] = [:]
  /// Members that still count as living, although another process has answered at their addresses.
  private var replaced: Set<NodeID> = []
  /// A few addresses from the latest answer of each source of seeds, and until when they are used instead of a new one.
  private var answers: [String: (endpoints: [Endpoint], until: Instant)] = [:]

  mutating func noteReplaced(_ id: NodeID) {
    if replaced.count >= Self.capacity { replaced.removeAll() }
    replaced.insert(id)
  }

  /// Notes the other cluster that an address belongs to; nil after any other answer, or none.
  mutating func note(_ cluster: ClusterUID?, at endpoint: Endpoint) {
    if cluster != nil, foreign.count >= Self.capacity { foreign.removeAll() }
    foreign[endpoint] = cluster
  }

  /// Forgets the answers of all addresses, because this member has moved to another cluster.
  mutating func forgetAnswers() { (foreign, answering) = ([:], []) }

  mutating func keep(_ endpoints: [Endpoint], of source: String, until end: Instant) {
    answers[source] = (endpoints, end)
  }

  /// The addresses that a source has listed lately; nil when it must be asked again.
  func recentAnswer(of source: String, at now: Instant) -> [Endpoint]? {
    answers[source].flatMap { now < $0.until && !isHurried(at: now) ? $0.endpoints : nil }
  }

  mutating func hurry(for span: Nanoseconds, now: Instant) { hurriedUntil = max(hurriedUntil, now + span) }

  func isHurried(at now: Instant) -> Bool { now < hurriedUntil }

  /// Whether a living member has an address. O(members), unless the same member had it before.
  mutating func isHeld(_ endpoint: Endpoint, in context: borrowing EngineContext) -> Bool {
    // A joiner without the member list probes no member, so it cannot tell which members live.
    guard !context.isDownloading else { return false }
    if let holder = holders[endpoint], let index = context.members.find(holder),
      context.members.status(index).isLiving, context.members.endpoint(index) == endpoint, !replaced.contains(holder)
    {
      return true
    }
    let holder = context.members.living.first {
      context.members.endpoint($0) == endpoint && !replaced.contains(context.members.id($0))
    }
    guard let index = holder else { return false }
    if holders.count >= Self.capacity { holders.removeAll(keepingCapacity: true) }
    holders[endpoint] = context.members.id(index)
    answering.remove(endpoint)
    foreign[endpoint] = nil
    return true
  }

  mutating func isAbsent(_ endpoint: Endpoint, in context: borrowing EngineContext) -> Bool {
    !isHeld(endpoint, in: context) && !answering.contains(endpoint)
  }

  /// Dials a seed's address, unless a living member has it.
  mutating func look(for endpoint: Endpoint, in context: inout EngineContext) {
    guard !isHeld(endpoint, in: context), context.streams.count < context.settings.streamLimit / 2 else { return }
    if dials.count >= Self.capacity { dials = dials.filter { context.streams[$0.key] != nil } }
    dials[context.dialRepair(endpoint, peer: .unknown)] = endpoint
  }

  /// Notes the end of a stream. Returns the seed's address, if the stream was a dial of a seed.
  mutating func dialEnded(_ id: StreamID, hasAnswered: Bool) -> Endpoint? {
    guard let endpoint = dials.removeValue(forKey: id) else { return nil }
    foreign[endpoint] = nil
    if answering.count >= Self.capacity { answering.removeAll() }
    if hasAnswered { answering.insert(endpoint) } else { answering.remove(endpoint) }
    return endpoint
  }

  /// Draws the shortest wait between two rounds: up to a second, or half a lease. It is longer in large clusters, so
  /// that all members together dial a seed about ten times a second.
  static func drawWait(in context: inout EngineContext) -> Nanoseconds {
    let second = Nanoseconds.seconds(1)
    let shortest = (context.hasQuorum ? min(second, context.settings.leaseTime / 2) : second) / 2
    let longest = max(2 * shortest, UInt64(max(0, context.members.livingCount - 3)) * shortest * 2 / 5)
    return shortest + context.random.jitter(longest - shortest)
  }
}
