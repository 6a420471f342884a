package import ShoalCore

/// Requests that members carry out for a client. The client asks its home first, the member that tells it about the
/// others. While home does not answer, it asks another member.
extension ClientDriver {
  /// Asks members until one has answered, or the timeout is over.
  ///
  /// - Parameters:
  ///   - patience: how long one member may take. Then another member is asked. Nil for a request that must not be
  ///     carried out twice: it is repeated only while it has certainly not arrived.
  ///   - read: reads an answer. Returns nil when the member cannot do what was asked, but another one may.
  /// - Returns: what `read` has returned; nil when no member could do it in time.
  /// - Throws: `MessageError`: `.noHandler` when all members are of releases that do not know such requests,
  ///   `.stopped`, `.tooLong`, and the errors after which a request may have been carried out.
  func ask<Answer: Sendable>(
    _ name: String, _ payload: [UInt8], timeout: Duration, patience: Duration?, _ read: ([UInt8], Member) -> Answer?
  ) async throws(MessageError) -> Answer? {
    let draft = MessageGate.Draft(kind: .request, peer: .unknown, name: name, payload: payload)
    return try await ask(draft, timeout: timeout, patience: patience, read)
  }

  /// Asks members as `ask(_:_:timeout:patience:_:)` does.
  ///
  /// - Parameters:
  ///   - draft: the request. Its receiver does not matter.
  ///   - preferred: the member to ask first. Default: the client's home, which tells it about the other members.
  func ask<Answer: Sendable>(
    _ draft: MessageGate.Draft, preferring preferred: NodeID? = nil, timeout: Duration, patience: Duration?,
    _ read: ([UInt8], Member) -> Answer?
  ) async throws(MessageError) -> Answer? {
    var attempts = RetryBackoff(timeout: timeout, clock: clock)
    var unable: Set<NodeID> = []
    repeat {
      guard let member = try helper(besides: unable, preferring: preferred) else { continue }
      var request = draft
      request.peer = member.id
      do throws(MessageError) {
        let answer = try await gate.ask(request, timeout: min(attempts.timeLeft, patience ?? timeout))
        if let answer = read(answer, member) { return answer }
      } catch {
        failedCalls.note(error, of: member.id)
        if error.code == .noHandler { unable.insert(member.id) }
        let isLost = error.code == .timedOut || error.code == .unknown
        guard isLost ? patience != nil : error.mayPass else { throw error }
      }
    } while await attempts.next()
    return nil
  }

  /// Returns the member that the client asks next; nil while the client looks for a member that accepts it.
  ///
  /// - Parameters:
  ///   - unable: members that cannot do what is asked. Default none.
  ///   - preferred: the member to ask if possible. Default: the client's home, which tells it about the other members.
  /// - Throws: `MessageError`: `.noHandler` when there are members, but none can do it, `.stopped` after `close()`.
  func helper(besides unable: Set<NodeID> = [], preferring preferred: NodeID? = nil) throws(MessageError) -> Member? {
    let (home, chosen, members, isStopped) = read { engine in
      (
        engine.home.flatMap { engine.member($0) }, preferred.flatMap { engine.member($0) }, engine.members,
        engine.phase == .stopped
      )
    }
    guard !isStopped else { throw .stopped }
    guard let home else { return nil }
    func canHelp(_ member: Member) -> Bool {
      member.helpsClients && member.isAvailable && !unable.contains(member.id) && !failedCalls.isAvoided(member.id)
    }
    if let chosen, canHelp(chosen) { return chosen }
    if canHelp(home) { return home }
    // If its home cannot help, the client always asks the same other member, and so needs few connections.
    let others = try MeshClient.helpers(among: members, besides: unable)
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
