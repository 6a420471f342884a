import ShoalCore

/// A process whose requests other members carry out: a client, or a worker that uses stores.
protocol HelpedProcess: StoreAccessProvider {
  var nodeID: NodeID { get }
  var gate: MessageGate { get }
  var clientSettings: ClientConfiguration { get }
  var failedCalls: RecentlyFailedPeers { get }
  var directOwners: ReachableKeyOwners { get }
  var partitionMapAge: PartitionMapCacheAge { get }
  /// The message of the error that calls get once the process has stopped.
  var stopReason: String { get }

  /// Returns the member to ask next; nil while the process looks for one.
  ///
  /// - Parameters:
  ///   - unable: members that cannot do what is asked.
  ///   - preferred: the member to ask if possible.
  ///   - needsPlacement: whether the request concerns stores or the partition map.
  /// - Throws: `MessageError`: `.noHandler` when there are members, but none can do it, `.stopped` after the stop.
  func helper(besides unable: Set<NodeID>, preferring preferred: NodeID?, needsPlacement: Bool) throws(MessageError)
    -> Member?
}

extension HelpedProcess {
  var runtime: any NodeRuntime { reporter.runtime }
  var clock: MeshClock { runtime.clock }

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
  ///   - preferred: the member to ask first. Default: the choice of `helper`.
  func ask<Answer: Sendable>(
    _ draft: MessageGate.Draft, preferring preferred: NodeID? = nil, timeout: Duration, patience: Duration?,
    _ read: ([UInt8], Member) -> Answer?
  ) async throws(MessageError) -> Answer? {
    var attempts = RetryBackoff(timeout: timeout, clock: clock)
    var unable: Set<NodeID> = []
    let needsPlacement = [ClientRequest.store, ClientRequest.placement].contains(draft.name)
    repeat {
      guard let member = try helper(besides: unable, preferring: preferred, needsPlacement: needsPlacement) else {
        continue
      }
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
}
