import Logging
import NIOCore
#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif
package import ShoalCore

extension Mesh {
  /// Longest wait for a member's answer. A member that is cut off or paused does not answer.
  static let patience = Duration.seconds(2)

  /// Facts about this member that others do not see in its record, such as the start time of its process.
  package var facts: PeerFacts {
    var facts = PeerFacts(
      started: driver.publisher.startedAt, clock: driver.runtime.now.wallMilliseconds, setAsideFiles: 0,
      fingerprint: driver.read { $0.fingerprint },
      load: MemberLoad(
        cpu: driver.publisher.load.cores(of: driver.runtime), memoryBytes: driver.runtime.residentBytes,
        openCalls: driver.messages.receiver.openRequestCount))
    facts.startFailure = startFailure
    facts.check = configuration.healthCheck == nil ? nil : publisher.read { $0.check }
    facts.drain = publisher.read { $0.drain }
    for layer in layers.all { layer.report(to: &facts) }
    return facts
  }

  /// Asks a member for facts that its record does not show, such as its use of memory.
  ///
  /// - Returns: nil when the member does not answer.
  package func facts(of member: Member) async -> PeerFacts? { await ask(.facts, of: member) }

  /// Lets other members fetch the events that this one has recorded, for instance after their restart.
  package func shareHistory(_ history: @escaping @Sendable () -> [UInt8]) {
    driver.publisher.publish([]) { $0.history = history }
  }

  /// Asks a member for the events that it has recorded.
  package func history(of member: Member) async -> [UInt8]? {
    guard let question = try? JSONEncoder().encode(PeerQuestion.history) else { return nil }
    return try? await ask(Array(question), of: member.id)
  }

  /// Drains another member; see `drain(timeout:reason:persists:)`.
  package func drain(_ member: Member, timeout: Duration, reason: String? = nil, persists: Bool = false)
    async throws(MeshError)
  {
    guard !member.record.predatesRoles || reason == nil && !persists else {
      throw MeshError(
        .operationRefused, "\(member.name) runs a release before 0.6, whose drains have no reason and end at a restart")
    }
    try await operate(.drain(seconds: timeout / .seconds(1), reason: reason, persists: persists), on: member)
  }

  /// Ends the drain of another member.
  package func undrain(_ member: Member) async throws(MeshError) { try await operate(.undrain, on: member) }

  /// The latest member with this name, or with a NodeID that begins with it (eight digits at least). A living member
  /// comes first, then a dead one, then a departed one.
  package func latestMember(named name: String) -> Member? {
    func fits(_ member: Member) -> Bool {
      member.name == name || (name.utf8.count >= 8 && member.id.description.hasPrefix(name.lowercased()))
    }
    return member(named: name) ?? members.first(where: fits)
      ?? departed.filter(fits).max { first, second in
        (first.status == .dead ? 1 : 0, first.seniority) < (second.status == .dead ? 1 : 0, second.seniority)
      }
  }

  /// Removes a member that this one does not know, through members that have been in the cluster for longer. A member
  /// that joins does not learn of those that died before.
  ///
  /// - Returns: the removed member; nil when no asked member knows the name.
  package func evictElsewhere(_ name: String) async throws(MeshError) -> Member? {
    let elders = members.filter { $0.id != id }.sorted { $0.seniority < $1.seniority }
    for elder in elders.prefix(3) {
      guard let outcome: PeerOutcome = await ask(.evict(name: name), of: elder) else { continue }
      if let refusal = outcome.refusal { throw MeshError(.operationRefused, refusal) }
      if let evicted = outcome.evicted { return evicted }
    }
    return nil
  }

  func operate(_ question: PeerQuestion, on member: Member) async throws(MeshError) {
    guard let outcome: PeerOutcome = await ask(question, of: member) else {
      throw MeshError(
        .operationRefused, "\(member.name) did not respond, so the outcome is unknown; try again")
    }
    if let refusal = outcome.refusal { throw MeshError(.operationRefused, refusal) }
  }

  func ask<Answer: Decodable>(_ question: PeerQuestion, of member: Member, within limit: Duration = patience) async
    -> Answer?
  {
    guard let question = try? JSONEncoder().encode(question),
      let answer = try? await ask(Array(question), of: member.id, within: limit)
    else { return nil }
    return try? JSONDecoder().decode(Answer.self, from: Data(answer))
  }

  private func ask(_ question: [UInt8], of member: NodeID, within limit: Duration = patience) async throws(MessageError)
    -> [UInt8]
  {
    let request = MessageGate.Draft(
      kind: .request, peer: member, lane: .replies, name: Message.operatorsName, payload: question)
    return try await driver.gate.ask(request, timeout: limit)
  }

  // MARK: Answering questions of other members

  /// Returns the answer to a question that another member asks for an operator; nil when the question cannot be read,
  /// for instance because a later release sent it.
  func answer(operators question: [UInt8]) async -> [UInt8]? {
    guard let question = try? JSONDecoder().decode(PeerQuestion.self, from: Data(question)) else { return nil }
    switch question {
    case .facts: return PeerQuestion.encoded(facts)
    case .roster: return PeerQuestion.encoded(roster)
    case .restartRisk(let id):
      guard !myself.lacksPlacement, let member = member(id) else { return nil }
      return PeerQuestion.encoded(PeerOutcome(refusal: await restartRisk(of: member)))
    case .hasJob: return PeerQuestion.encoded(publisher.read { $0.jobCount > 0 })
    case .marker(let number, let origin): return PeerQuestion.encoded(sighting(ofMarker: number, from: origin))
    case .roundTrips(let groups): return PeerQuestion.encoded(await roundTrips(to: groups))
    case .identities: return PeerQuestion.encoded(await identityObstacles())
    case .observations(let seconds): return await observations(within: seconds).flatMap { PeerQuestion.encoded($0) }
    case .history: return driver.publisher.read { $0.history }?() ?? []
    case .drain(let seconds, let reason, let persists):
      return await outcome { () throws(MeshError) in
        guard (0...3_600).contains(seconds) else {
          throw MeshError(.invalidConfiguration, "the timeout of a drain is \(seconds) s, but must be 0 to 1 h")
        }
        try await drain(timeout: .seconds(seconds), reason: reason, persists: persists ?? false)
      }
    case .formQuorum: return await outcome { () throws(MeshError) in try await forceQuorum() }
    case .partitions, .writeBack:
      for layer in layers.all { if let answer = await layer.answer(question) { return answer } }
      return nil
    case .undrain: return await outcome { () throws(MeshError) in try await undrain() }
    case .evict(let name):
      guard let member = latestMember(named: name) else { return PeerQuestion.encoded(PeerOutcome()) }
      return await outcome(evicting: member) { () throws(MeshError) in try await evict(member.id) }
    }
  }

  private func outcome(
    evicting member: Member? = nil, of operation: () async throws(MeshError) -> Void
  ) async -> [UInt8]? {
    do {
      try await operation()
      return PeerQuestion.encoded(PeerOutcome(evicted: member))
    } catch { return PeerQuestion.encoded(PeerOutcome(refusal: error.message)) }
  }

}
