/// Members that are more likely than others to reach a silent target. Where firewalls part tiers of workers, only the
/// servers reach all members, and random helpers would report healthy members as silent.
struct LikelyHelpers {
  /// The most proven helpers that are remembered, and the most servers of each region.
  private static let limit = 8
  /// How long a helper counts as proven after it has helped.
  private static let proofTime = Nanoseconds.seconds(60)
  /// How long the list of servers is used before it is made anew.
  private static let serverListTime = Nanoseconds.seconds(5)

  /// The helpers that have lately reached a member that this one could not, the latest last.
  private var proven: [(id: NodeID, until: Instant)] = []
  private var servers: [(id: NodeID, region: UInt32)] = []
  private var serversUntil = Instant.zero
  /// Limits the requests to servers that have not helped yet, so that a mass failure does not flood them.
  private var serverRequests = TokenBucket(perSecond: 2, burst: 8)
  /// The members of the current draw. The array is reused, so that a draw allocates nothing.
  private var candidates: [NodeID] = []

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

  /// Draws a helper of the target's region that has helped lately, and that a probe has not asked yet.
  mutating func drawProven(for probe: Probe, in context: inout EngineContext) -> SlotIndex? {
    let now = context.now
    proven.removeAll { $0.until <= now }
    candidates.removeAll(keepingCapacity: true)
    for helper in proven where context.farRegion(of: helper.id) == probe.region { candidates.append(helper.id) }
    return draw(in: &context) { probe.mayAsk($0) }
  }

  /// Draws a server that a probe has not asked yet, near its target if there is one. For a target of this member's region,
  /// it draws no far server, which would slow down each probe.
  mutating func drawServer(for probe: Probe, in context: inout EngineContext) -> SlotIndex? {
    listServers(in: &context)
    let region = probe.region ?? context.myRegion
    let hasRegions = context.hasRegions
    chooseServers { !hasRegions || $0 == region }
    if candidates.isEmpty, probe.region != nil { chooseServers { _ in true } }
    guard let server = draw(in: &context, where: { probe.mayAsk($0) }) else { return nil }
    return takeRequest(to: server, in: context) ? server : nil
  }

  /// Draws a server of another region, if this member's region has none.
  mutating func drawFarServer(in context: inout EngineContext) -> SlotIndex? {
    listServers(in: &context)
    guard !servers.contains(where: { $0.region == context.myRegion }) else { return nil }
    chooseServers { _ in true }
    guard let server = draw(in: &context, where: { _ in true }) else { return nil }
    return takeRequest(to: server, in: context) ? server : nil
  }

  private mutating func chooseServers(inRegions isWanted: (UInt32) -> Bool) {
    candidates.removeAll(keepingCapacity: true)
    for server in servers where isWanted(server.region) { candidates.append(server.id) }
  }

  private mutating func takeRequest(to server: SlotIndex, in context: borrowing EngineContext) -> Bool {
    let id = context.members.id(server)
    return proven.contains { $0.id == id } || serverRequests.take(at: context.now)
  }

  /// Whether a member may coordinate by its configuration, drained or not.
  static func isServer(_ record: MemberRecord) -> Bool {
    record.role == .member && !record.flags.contains(.notEligible)
  }

  /// Lists the first servers of each region, from a random place in the member list on. A server lists none, because it
  /// expects to reach all members. O(members) when the list is made anew.
  private mutating func listServers(in context: inout EngineContext) {
    guard !Self.isServer(context.members.me) else { return servers.removeAll() }
    guard context.now >= serversUntil else { return }
    let living = context.members.living
    let start = context.random.below(living.count)
    servers.removeAll(keepingCapacity: true)
    for step in living.indices where servers.count < Self.limit * Self.limit {
      let record = context.members.record(living[(start + step) % living.count])
      let region = record.location.region
      if Self.isServer(record), servers.count(where: { $0.region == region }) < Self.limit {
        servers.append((record.id, region))
      }
    }
    serversUntil = context.now + Self.serverListTime
  }

  private func draw(in context: inout EngineContext, where isWanted: (NodeID) -> Bool) -> SlotIndex? {
    guard !candidates.isEmpty else { return nil }
    let start = context.random.below(candidates.count)
    for step in candidates.indices {
      let id = candidates[(start + step) % candidates.count]
      if isWanted(id), let index = context.members.find(id), context.members.status(index) == .alive { return index }
    }
    return nil
  }
}
