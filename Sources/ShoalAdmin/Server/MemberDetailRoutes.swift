#if Tools
import Foundation
import Hummingbird
package import Shoal
import ShoalCore
import ShoalIncidents

/// Serves facts that are not in members' records, such as memory and round trips: the agent asks members for them.
struct MemberDetailRoutes: Sendable {
  /// Maximum number of members to ask for details. Voters come first.
  private static let limit = 100

  let mesh: Mesh
  let feed: EventFeed

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/details") { request, _ in
      try QueryParameters(of: request)
      try mesh.requireJoined()
      return try AdminRoutes.answer(ClusterMemberStatsReport(members: await details()))
    }
    router.get("v1/incident") { request, _ in
      let query = try QueryParameters(of: request, texts: ["since", "until"])
      let since = (try query.seconds("since", in: 1...IncidentRecord.longestSpan) ?? .seconds(3_600)) / .seconds(1)
      let until = (try query.seconds("until", in: 0...IncidentRecord.longestSpan) ?? .zero) / .seconds(1)
      guard until < since else {
        throw AdminFailure(
          .invalid, "until is \(until), but must be less than since: both count seconds back from now.")
      }
      try mesh.requireJoined()
      var record = await mesh.collectRecord(seconds: since)
      record.inherit(feed.history(after: 0).events)
      return try AdminRoutes.answer(IncidentReport(record, until: since - until))
    }
    router.get("v1/rtt") { request, _ in
      try QueryParameters(of: request)
      try mesh.requireJoined()
      return try AdminRoutes.answer(await mesh.measureRoundTrips())
    }
  }

  private func details() async -> [ClusterMemberStatsReport.Entry] {
    let voters = Set(mesh.seats.compactMap(\.name))
    let members = mesh.members.filter { voters.contains($0.name) } + mesh.members.filter { !voters.contains($0.name) }
    var owned: [NodeID: Int] = [:]
    if mesh.placement.isEnabled {
      for partition in mesh.placement.map.partitions {
        if let owner = partition.owner { owned[owner, default: 0] += 1 }
      }
    }
    return await withTaskGroup(of: ClusterMemberStatsReport.Entry?.self) { group in
      for member in members.prefix(Self.limit) {
        group.addTask { [partitions = owned[member.id]] in await entry(for: member, partitions: partitions) }
      }
      var entries: [ClusterMemberStatsReport.Entry] = []
      for await case let entry? in group { entries.append(entry) }
      return entries.sorted { $0.name < $1.name }
    }
  }

  private func entry(for member: Member, partitions: Int?) async -> ClusterMemberStatsReport.Entry? {
    let (start, clock) = (ContinuousClock.now, Date().timeIntervalSince1970 * 1_000)
    let isSelf = member.id == mesh.id
    guard let facts = isSelf ? mesh.facts : await mesh.facts(of: member) else { return nil }
    let roundTrip = (ContinuousClock.now - start) / .milliseconds(1)
    return ClusterMemberStatsReport.Entry(
      id: member.id.description, name: member.name, started: facts.started,
      // Assumes that the member read its clock in the middle of the round trip.
      clockOffset: isSelf ? 0 : (Double(facts.clock) - clock - roundTrip / 2).rounded(),
      roundTrip: isSelf ? 0 : roundTrip,
      storeBytes: facts.storeBytes, storeLimit: facts.storeLimit, partitions: partitions,
      actors: facts.actors, fingerprint: facts.fingerprint.map { Hexadecimal.digits($0) }, load: facts.load)
  }
}

/// `GET /v1/details`: facts such as the memory of each member that has answered. Members of releases before 0.3 do not
/// answer.
package struct ClusterMemberStatsReport: Codable, Sendable, Hashable {
  package struct Entry: Codable, Sendable, Hashable {
    package var id: String
    package var name: String
    /// When the process started, in milliseconds since 1970.
    package var started: UInt64
    /// The member's clock minus the reporting member's, in milliseconds. Exact to half a round trip.
    package var clockOffset: Double
    /// Round trip to the member in milliseconds, with the time that it needed for the answer.
    package var roundTrip: Double
    /// Memory of the member's entries of stores, and their limit, in bytes.
    package var storeBytes: Int?
    package var storeLimit: Int?
    /// Number of partitions that the member owns.
    package var partitions: Int?
    /// The member's distributed actors by type; nil when its program runs no actor system.
    package var actors: [ActorFacts]?
    /// A hash of the member's view: equal for members that agree. Nil for members of Shoal 0.3.
    package var fingerprint: String?
    /// Nil for members of Shoal 0.3.
    package var load: MemberLoad?
  }

  package var members: [Entry]
}
#endif
