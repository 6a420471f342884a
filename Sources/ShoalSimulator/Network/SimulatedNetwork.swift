import ShoalCore

/// Decides for each packet whether and when it arrives, and in what state.
struct SimulatedNetwork {
  /// How long a node waits for a connection to be made and authenticated.
  static let dialDeadline = Nanoseconds.seconds(3)
  /// Time until a lost segment with data is sent again, as on Linux in one data centre.
  static let segmentRetry = Nanoseconds.milliseconds(200)
  /// Time until a lost SYN, or one with a lost answer, is sent again. It doubles with each retry (RFC 6298 §5.7).
  static let connectRetry = Nanoseconds.seconds(1)
  /// Maximum number of retries of a segment. After them, the segment arrives in any case.
  private static let segmentRetries = 8

  private var random: PRNG
  private var base: Nanoseconds
  private var jitter: Nanoseconds
  private var spike: Nanoseconds
  private(set) var conditions: NetworkConditions
  /// The effects of active faults on links.
  private var rules: [SimulatedLinkFaultRule] = []
  var bandwidth = SimulatedBandwidthLimits()
  /// For each machine: its number in a topology, and its place in the present one.
  private var sites: [(number: Int, place: Topology.Place)] = []

  init(_ conditions: NetworkConditions, seed: UInt64) {
    random = PRNG(seed: seed)
    self.conditions = conditions
    base = Nanoseconds(conditions.latency)
    jitter = Nanoseconds(conditions.jitter)
    spike = Nanoseconds(conditions.spike)
    bandwidth.commonLimit = conditions.bytesPerSecond.map { UInt64(max(1, $0)) }
  }

  mutating func change(to conditions: NetworkConditions) {
    self.conditions = conditions
    sites = sites.map { ($0.number, conditions.topology?.place(of: $0.number) ?? Topology.Place()) }
    base = Nanoseconds(conditions.latency)
    jitter = Nanoseconds(conditions.jitter)
    spike = Nanoseconds(conditions.spike)
    bandwidth.commonLimit = conditions.bytesPerSecond.map { UInt64(max(1, $0)) }
  }

  mutating func add(_ rule: SimulatedLinkFaultRule) { rules.append(rule) }
  mutating func removeRule(_ id: FaultID) { rules.removeAll { $0.id == id } }

  // MARK: Regions and zones

  /// Gives the next machine the place of the member with this number.
  mutating func addMachine(number: Int) {
    sites.append((number, conditions.topology?.place(of: number) ?? Topology.Place()))
  }

  func number(of machine: Int32) -> Int { sites[Int(machine)].number }

  /// The tags `region` and `zone` of a machine's processes.
  func tags(of machine: Int32) -> [String: String] { conditions.topology?.tags(at: sites[Int(machine)].place) ?? [:] }

  /// Whether two machines are in different zones or regions. An address without a machine, -1, is in every zone.
  func crossesZones(_ sender: Int32, _ receiver: Int32) -> Bool {
    sender >= 0 && receiver >= 0 && sites[Int(sender)].place != sites[Int(receiver)].place
  }

  /// Whether two machines are in different regions. An address without a machine, -1, is in every region.
  func crossesRegions(_ sender: Int32, _ receiver: Int32) -> Bool {
    sender >= 0 && receiver >= 0 && sites[Int(sender)].place.region != sites[Int(receiver)].place.region
  }

  private func distance(_ sender: Int32, _ receiver: Int32) -> Nanoseconds {
    guard crossesZones(sender, receiver) else { return 0 }
    let latency = conditions.topology?.latency(from: sites[Int(sender)].place, to: sites[Int(receiver)].place)
    return Nanoseconds(latency ?? .zero)
  }

  private mutating func isLost(_ sender: Int32, _ receiver: Int32) -> Bool {
    happens(conditions.lossPerMillion)
      || crossesRegions(sender, receiver) && happens(conditions.topology?.lossPerMillion ?? 0)
  }

  // MARK: Links between machines

  /// Whether an active fault lets nothing through from one machine to another now.
  func isCut(_ sender: Int32, _ receiver: Int32, at now: Instant) -> Bool {
    guard !rules.isEmpty else { return false }
    return rules.contains { $0.cuts(sender, receiver, at: now) }
  }

  /// The firewall that a request to connect meets on its way from one machine to another.
  func firewall(from sender: Int32, to receiver: Int32) -> Firewall? {
    for rule in rules where rule.covers(sender, receiver) {
      if case .firewall(let firewall) = rule.effect { return firewall }
    }
    return nil
  }

  // MARK: Datagrams

  /// What happens to one datagram on its way.
  struct Passage {
    /// The datagram's time on the way; nil when the datagram is lost.
    var trip: Nanoseconds?
    var isOverSize = false
    var isLate = false
    /// The second copy's time on the way, when the datagram arrives twice.
    var secondTrip: Nanoseconds?
    var damage: Damage?
    /// How long after the datagram's arrival an attacker replays it, and whether the copy may go to another node.
    var replay: (after: Nanoseconds, elsewhere: Bool)?
  }

  enum Damage { case corrupted, truncated }

  /// Decides at random what happens to a datagram on its way. `bytes` is its length after encryption.
  mutating func passage(from sender: Int32, to receiver: Int32, bytes: Int) -> Passage {
    var passage = Passage()
    passage.trip = isLost(sender, receiver) ? nil : trip(from: sender, to: receiver)
    if passage.trip != nil, happens(conditions.duplicatePerMillion), !isLost(sender, receiver) {
      passage.secondTrip = trip(from: sender, to: receiver)
    }
    for index in rules.indices where rules[index].covers(sender, receiver) {
      apply(index, from: sender, to: receiver, bytes: bytes, to: &passage)
    }
    return passage
  }

  private mutating func apply(
    _ index: Int, from sender: Int32, to receiver: Int32, bytes: Int, to passage: inout Passage
  ) {
    switch rules[index].effect {
    case .loss(let chance): if happens(chance) { passage.trip = nil }
    case .bursts: if isInBurst(index, way: SimulatedLinkFaultRule.way(sender, receiver)) { passage.trip = nil }
    case .duplicates(let chance): if happens(chance) { passage.secondTrip = trip(from: sender, to: receiver) }
    case .late(let chance, let span, let isDrawn):
      guard happens(chance), let trip = passage.trip else { return }
      passage.trip = trip + (isDrawn ? random.jitter(span + 1) : span)
      passage.isLate = true
    case .corruption(let chance): if happens(chance) { passage.damage = .corrupted }
    case .truncation(let chance): if happens(chance) { passage.damage = .truncated }
    case .sizeLimit(let limit): if bytes > limit { (passage.trip, passage.isOverSize) = (nil, true) }
    case .replay(let chance, let within, let elsewhere):
      if happens(chance) { passage.replay = (random.jitter(within + 1), elsewhere) }
    case .cut, .split, .flap, .refuseStreams, .resetStreams, .halfOpenStreams, .stallStreams, .firewall: break
    }
  }

  /// Whether a packet is lost in a burst, by Gilbert's model: with each packet, a good link may turn bad and a bad one
  /// good, and a bad link loses the packet.
  private mutating func isInBurst(_ index: Int, way: Int) -> Bool {
    guard case .bursts(let toBad, let toGood) = rules[index].effect else { return false }
    let wasBad = rules[index].isBad[way]
    if happens(wasBad ? toGood : toBad) { rules[index].isBad[way] = !wasBad }
    return rules[index].isBad[way]
  }

  private mutating func trip(from sender: Int32, to receiver: Int32) -> Nanoseconds {
    localTrip() + distance(sender, receiver) + (happens(conditions.spikesPerMillion) ? spike : 0)
  }

  // MARK: Streams

  /// Returns a random time that a segment of a stream takes, its retries included.
  mutating func segmentTrip(from sender: Int32, to receiver: Int32) -> Nanoseconds {
    var total = plainTrip(from: sender, to: receiver)
    for _ in 0..<Self.segmentRetries {
      guard isSegmentLost(from: sender, to: receiver) else { break }
      total += Self.segmentRetry
    }
    return total
  }

  /// Returns a random time for a segment that is not lost.
  mutating func plainTrip(from sender: Int32, to receiver: Int32) -> Nanoseconds {
    var total = trip(from: sender, to: receiver)
    for index in rules.indices where rules[index].covers(sender, receiver) {
      guard case .late(let chance, let span, isDrawn: false) = rules[index].effect, happens(chance) else { continue }
      total += span
    }
    return total
  }

  /// Returns a random time for a trip within a zone, as for a look-up.
  mutating func localTrip() -> Nanoseconds { base + random.jitter(jitter + 1) }

  /// Decides at random whether one segment is lost.
  mutating func isSegmentLost(from sender: Int32, to receiver: Int32) -> Bool {
    var isLost = isLost(sender, receiver)
    for index in rules.indices where rules[index].covers(sender, receiver) {
      switch rules[index].effect {
      case .loss(let chance), .corruption(let chance), .truncation(let chance): if happens(chance) { isLost = true }
      case .bursts: if isInBurst(index, way: SimulatedLinkFaultRule.way(sender, receiver)) { isLost = true }
      case .duplicates, .late, .sizeLimit, .replay, .cut, .split, .flap, .refuseStreams, .resetStreams,
        .halfOpenStreams, .stallStreams, .firewall:
        break
      }
    }
    return isLost
  }

  /// The effect of active faults on a connection between two machines; nil for none.
  func streamTrouble(from sender: Int32, to receiver: Int32) -> StreamFault? {
    guard !rules.isEmpty else { return nil }
    for rule in rules where rule.covers(sender, receiver) {
      switch rule.effect {
      case .refuseStreams: return .refused
      case .resetStreams: return .reset
      case .halfOpenStreams: return .halfOpen
      case .stallStreams: return .stalled
      case .loss, .bursts, .duplicates, .late, .corruption, .truncation, .sizeLimit, .replay, .cut, .split, .flap,
        .firewall:
        break
      }
    }
    return nil
  }

  enum StreamFault { case refused, reset, halfOpen, stalled }

  // MARK: Random choices

  /// Picks a random machine, for a replay to another node.
  mutating func anyMachine(of count: Int) -> Int32 { Int32(random.below(count)) }

  /// Picks a random position in a datagram, for damage.
  mutating func anyPosition(in count: Int) -> Int { random.below(count) }

  private mutating func happens(_ perMillion: Int) -> Bool {
    perMillion > 0 && random.below(1_000_000) < perMillion
  }
}
