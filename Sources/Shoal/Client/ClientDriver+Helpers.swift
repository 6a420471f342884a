package import ShoalCore
import ShoalStore

/// A client asks its home first, the member that tells it about the others. While home does not answer, it asks another
/// member.
extension ClientDriver: HelpedProcess {
  var clientSettings: ClientConfiguration { configuration.client }
  var otherMembers: [Member] { members }
  var stopReason: String { "this client is closed" }

  func helper(besides unable: Set<NodeID> = [], preferring preferred: NodeID? = nil, needsPlacement: Bool = false)
    throws(MessageError) -> Member?
  {
    let (home, chosen, members, isStopped) = read { engine in
      (
        engine.home.flatMap { engine.member($0) }, preferred.flatMap { engine.member($0) }, engine.members,
        engine.phase == .stopped
      )
    }
    guard !isStopped else { throw .stopped }
    guard let home else { return nil }
    func canHelp(_ member: Member) -> Bool {
      guard member.helpsClients, !unable.contains(member.id), !(needsPlacement && member.lacksPlacement) else {
        return false
      }
      return member.isAvailable && !failedCalls.isAvoided(member.id)
    }
    if let chosen, canHelp(chosen) { return chosen }
    if canHelp(home) { return home }
    // If its home cannot help, the client always asks the same other member, and so needs few connections.
    var others = try MeshClient.helpers(among: members, besides: unable)
    if needsPlacement, !others.allSatisfy(\.lacksPlacement) { others.removeAll(where: \.lacksPlacement) }
    let serving = publisher.pools.rule.serving(others)
    return failedCalls.pick(.hash("\(nodeID)"), from: serving, with: failedCalls.dice(by: gate)) ?? others.first
  }
}

extension MeshClient {
  /// Returns the members that can make calls for clients, for example to stores.
  ///
  /// - Parameter unable: members that cannot do what is asked. Default none.
  /// - Throws: `MessageError` with code `.noHandler` when there are members, but none of them does.
  package static func helpers(
    among members: [Member], besides unable: Set<NodeID> = []
  ) throws(MessageError) -> [Member] {
    let helpers = members.filter { $0.helpsClients && !unable.contains($0.id) }
    guard !helpers.isEmpty || members.isEmpty else {
      throw MessageError(
        .noHandler, "all members run a release before 0.3, which cannot serve stores to clients; upgrade them")
    }
    return helpers
  }
}

extension Member {
  /// Whether the member makes calls for clients. Members of releases before 0.3 do not.
  fileprivate var helpsClients: Bool { release != nil }
}
