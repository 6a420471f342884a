/// Members that are more likely than others to reach a silent target. Where firewalls part tiers of workers, only the
/// servers reach all members, and random helpers would report healthy members as silent.
struct LikelyHelpers {
  /// The most members of each kind that are remembered.
  private static let limit = 8
  /// How long a helper counts as proven after it has helped.
  private static let proofTime = Nanoseconds.seconds(60)
  /// How long the list of servers is used before it is made anew.
  private static let serverListTime = Nanoseconds.seconds(5)

  /// The helpers that have lately reached a member that this one could not, the latest last.
  private var proven: [(id: NodeID, until: Instant)] = []
  private var servers: [NodeID] = []
  private var serversUntil = Instant.zero
  /// Limits the requests to servers that have not helped yet, so that a mass failure does not flood them.
  private var serverRequests = TokenBucket(perSecond: 2, burst: 8)

  mutating func noteHelp(by helper: NodeID, at now: Instant) {
    proven.removeAll { $0.id == helper || $0.until <= now }
    if proven.count >= Self.limit { proven.removeFirst() }
    proven.append((helper, now + Self.proofTime))
  }

  /// Forgets the helpers that have not answered in a failed probe. So a member that hears nothing spreads its requests.
  mutating func noteFailure(of probe: Probe) {
    for helper in probe.helpers.indices where !probe.hasNacked(helper) {
      proven.removeAll { $0.id == probe.helpers[helper] }
    }
  }

  /// Draws a helper that has helped lately, and that a probe has not asked yet.
  mutating func drawProven(for probe: Probe, in context: inout EngineContext) -> SlotIndex? {
    let now = context.now
    proven.removeAll { $0.until <= now }
    return Self.draw(among: proven.map(\.id), for: probe, in: &context)
  }

  /// Draws a server of this region that a probe has not asked yet. Nil at a server, which expects to reach all members.
  mutating func drawServer(for probe: Probe, in context: inout EngineContext) -> SlotIndex? {
    guard !Self.isServer(context.members.me) else { return nil }
    if context.now >= serversUntil { listServers(in: &context) }
    guard let server = Self.draw(among: servers, for: probe, in: &context) else { return nil }
    let id = context.members.id(server)
    return proven.contains { $0.id == id } || serverRequests.take(at: context.now) ? server : nil
  }

  /// Whether a member may coordinate by its configuration, drained or not.
  static func isServer(_ record: MemberRecord) -> Bool {
    record.role == .member && !record.flags.contains(.notEligible)
  }

  /// Takes the first servers from a random place in the member list on. O(members).
  private mutating func listServers(in context: inout EngineContext) {
    let living = context.members.living
    let start = context.random.below(living.count)
    servers.removeAll(keepingCapacity: true)
    for step in living.indices where servers.count < Self.limit {
      let index = living[(start + step) % living.count]
      if Self.isServer(context.members.record(index)), context.farRegion(of: index) == nil {
        servers.append(context.members.id(index))
      }
    }
    serversUntil = context.now + Self.serverListTime
  }

  private static func draw(among ids: [NodeID], for probe: Probe, in context: inout EngineContext) -> SlotIndex? {
    guard !ids.isEmpty else { return nil }
    let start = context.random.below(ids.count)
    for step in ids.indices {
      let id = ids[(start + step) % ids.count]
      guard id != probe.target, !probe.helpers.contains(id), !probe.excluded.contains(id) else { continue }
      if let index = context.members.find(id), context.members.status(index) == .alive { return index }
    }
    return nil
  }
}
