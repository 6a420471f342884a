import NIOCore
package import ShoalCore

/// When and how a marker reached one member, or why that is not known.
package struct TracedMember: Codable, Sendable, Hashable {
  /// The reasons for which a member has no time.
  package enum Gap: String, Codable, Sendable {
    /// The member answers, but the marker has not reached it.
    case notReached
    case noAnswer
    /// The member has left gracefully before it answered.
    case left
    /// The member runs a release before 0.4, which does not record markers. Only agents before 0.7 report this.
    case olderRelease
  }

  package var id: NodeID
  package var name: String
  /// Time from the marker's publication to its arrival, in seconds.
  package var seconds: Double?
  /// The largest error of `seconds`: half the round trip of the question.
  package var uncertainty: Double?
  /// The name of the member that passed the marker on.
  package var from: String?
  /// How the marker came: tree, gossip, piggyback or anti-entropy.
  package var way: String?
  package var gap: Gap?
}

/// A member's answer to the question when a marker reached it. All values are nil while the marker has not arrived.
struct MarkerSighting: Codable {
  /// Nanoseconds from the arrival to this answer, by the member's monotonic clock.
  var age: UInt64?
  var teller: NodeID?
  var way: String?
}

/// Traces gossip in a running cluster. No two clocks are compared: each member says how long ago the marker arrived,
/// and the asker takes that from the middle of the question's round trip.
extension Mesh {
  /// Number of members that are asked at once. More questions would delay each other, and widen the uncertainty.
  private static let traceWidth = 16
  /// Wait before each round of questions, so that the questions do not slow the marker down. No result depends on
  /// it: members that lack the marker are asked again.
  private static let tracePause = Duration.milliseconds(250)
  /// How long a round of questions may go on after the timeout. Members that it has not asked by then have no answer.
  package static let traceGrace = Duration.seconds(10)

  /// Spreads a marker, and asks members when it arrived and from which member.
  ///
  /// - Parameters:
  ///   - sample: the largest number of members to ask. In a larger cluster, they are chosen at random.
  ///   - timeout: how long members that lack the marker are asked again.
  /// - Throws: `MeshError` with code `.operationRefused` while this member cannot spread updates.
  package func trace(sample: Int, timeout: Duration) async throws(MeshError) -> [TracedMember] {
    var generator = driver.runtime.generator
    let asked = members.filter { $0.id != id }.shuffled(using: &generator).prefix(sample)
    let (marker, published) = try await spreadMarker()
    var traced = asked.map { TracedMember(id: $0.id, name: $0.name, gap: .noAnswer) }
    let end = clock.now + timeout
    var open = Array(traced.indices)
    repeat {
      guard (try? await clock.sleep(for: Self.tracePause)) != nil else { break }
      await withTaskGroup(of: (Int, TracedMember?).self) { group in
        for (turn, place) in open.enumerated() where clock.now < end + Self.traceGrace {
          if turn >= Self.traceWidth, case (let done, let answer?)? = await group.next() { traced[done] = answer }
          group.addTask { (place, await self.ask(asked[place], forMarker: marker, publishedAt: published)) }
        }
        for await case (let done, let answer?) in group { traced[done] = answer }
      }
      open.removeAll { traced[$0].gap == nil }
      let gone = Set(departed.filter { $0.status == .left }.map(\.id))
      for place in open where gone.contains(traced[place].id) { traced[place].gap = .left }
      open.removeAll { traced[$0].gap == .left }
    } while !open.isEmpty && clock.now < end
    return Self.inCausalOrder(traced)
  }

  private func spreadMarker() async throws(MeshError) -> (number: UInt64, published: Instant) {
    let spread = try? await driver.eventLoop.submit { [driver] in
      var spread: (UInt64, Instant)?
      driver.step { node, now, outbox in
        spread = node.engine.spreadMarker(now: now, into: &outbox).map { ($0, now.monotonic) }
      }
      return spread
    }.get()
    guard let spread else {
      throw MeshError(
        .operationRefused,
        "\(myself.name) is isolated or leaving, and cannot gossip a test update; trace from another member")
    }
    return spread
  }

  /// Asks twice, since the first question may have to open a connection, and takes the quicker answer. Returns nil
  /// when the member does not answer.
  private func ask(_ member: Member, forMarker marker: UInt64, publishedAt published: Instant) async -> TracedMember? {
    var best: TracedMember?
    for _ in 0..<2 {
      let sent = driver.runtime.monotonic
      guard let sighting: MarkerSighting = await ask(.marker(marker, origin: id), of: member) else { return best }
      let halfTrip = driver.runtime.monotonic.since(sent) / 2
      guard let age = sighting.age else { return TracedMember(id: member.id, name: member.name, gap: .notReached) }
      let (answered, uncertainty) = (sent.since(published) + halfTrip, Double(halfTrip) / 1e9)
      guard uncertainty < best?.uncertainty ?? .infinity else { break }
      best = TracedMember(
        id: member.id, name: member.name, seconds: Double(answered - min(age, answered)) / 1e9,
        uncertainty: uncertainty,
        from: sighting.teller.flatMap { self.member($0)?.name }, way: sighting.way)
    }
    return best
  }

  /// Sorts members by the arrival of the marker. Where the uncertainty of a time puts a member before its teller, the
  /// member gets the teller's time.
  private static func inCausalOrder(_ traced: [TracedMember]) -> [TracedMember] {
    let byName = Dictionary(traced.map { ($0.name, $0) }) { first, _ in first }
    return traced.map { member in
      var member = member
      let tellers = sequence(first: member) { $0.from.flatMap { byName[$0] } }.prefix(traced.count)
      if member.seconds != nil { member.seconds = tellers.compactMap(\.seconds).max() }
      return member
    }.sorted { ($0.seconds ?? .infinity, $0.name) < ($1.seconds ?? .infinity, $1.name) }
  }

  /// This member's answer to the question when a marker reached it.
  func sighting(ofMarker marker: UInt64, from origin: NodeID) -> MarkerSighting {
    guard let arrival = driver.read({ $0.arrival(ofMarker: marker, from: origin) }) else { return MarkerSighting() }
    let way =
      switch arrival.source {
      case .tree, .handover, .here, .admission, .feed: "tree"
      case .gossip: "gossip"
      case .piggyback: "piggyback"
      case .repair, .page, .regionLost: "anti-entropy"
      }
    return MarkerSighting(
      age: driver.runtime.monotonic.since(arrival.time), teller: arrival.teller == .unknown ? nil : arrival.teller,
      way: way)
  }
}
