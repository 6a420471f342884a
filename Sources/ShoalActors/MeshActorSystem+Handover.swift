import Shoal
import Synchronization

/// Keeps the new owner of a key from starting its actor while a former instance still runs calls.
///
/// ```
/// new owner ── key ──▶ former owner
///           ◀── whether the actor runs calls, whether the whole partition is done, earlier owners ──
/// ```
/// The new owner asks before it starts the actor. While the answer is "busy", calls fail as `unavailable`, and their
/// callers repeat them. A former owner that is done with a partition is not asked about it again.
extension MeshActorSystem {
  private struct Answer: Codable {
    struct Earlier: Codable {
      let id: NodeID
      /// Milliseconds since the member lost the partition.
      let age: UInt32
    }

    var isBusy = false
    var isDone = true
    var earlier: [Earlier] = []
  }

  /// The name of the requests to former owners.
  private static let handoverName = "shoal.actors handover"
  /// Time to wait for the answer of a former owner. The next call asks again.
  private static let askTime = Duration.seconds(2)
  /// Time that the calls at a former owner get if it cannot be asked, because it is stopping or runs no actors.
  private static let blindTime = Duration.milliseconds(100)

  /// Records who has lost partitions, and stops the actors whose keys have moved away.
  func followMap(of mesh: Mesh) {
    formerOwners.follow(mesh) { map, number in
      running.stopAll(isLeaving ? .leaving : .moved, under: number) {
        map.partitions[map.partition(of: $0.key)].owner != id
      }
    }
  }

  /// Returns when an actor may start here.
  ///
  /// - Parameter limit: how long after the key's move a former owner that does not leave is waited for.
  /// - Throws: an error that makes callers repeat their calls, while a former instance may run calls.
  func waitForHandover(of identity: ActorIdentity, limit: Duration) async throws(ActorCallError) {
    guard let mesh else { return }
    followMap(of: mesh)
    if running.stopped(identity).contains(where: \.isHandingOver) { throw .handingOver(identity, at: id) }
    let partition = mesh.placement.partition(of: identity.key)
    var asked: Set<NodeID> = [id]
    func mustAsk(_ owner: FormerPartitionOwners.Owner) -> Bool {
      guard let member = mesh.member(owner.id), member.status.isLiving else { return false }
      return (clock.now - owner.since < limit || member.flags.contains(.leaving)) && asked.insert(owner.id).inserted
    }
    while case let owners = formerOwners.pending(partition).filter(mustAsk), !owners.isEmpty {
      let obstacle = await withTaskGroup(of: ActorCallError?.self) { group in
        for owner in owners { group.addTask { await self.ask(owner, about: identity, in: partition, of: mesh) } }
        defer { group.cancelAll() }
        return await group.first { $0 != nil } ?? nil
      }
      if let obstacle { throw obstacle }
    }
    guard owns(identity.key) else { throw .moved(identity) }
    if let outage = outage.withLock({ $0 }) { throw ActorCallError(.unavailable, outage.message) }
  }

  /// Asks a former owner about an actor. Returns the reason why the actor cannot start yet; nil when it can.
  private func ask(
    _ owner: FormerPartitionOwners.Owner, about identity: ActorIdentity, in partition: Int, of mesh: Mesh
  ) async -> ActorCallError? {
    var options = SendOptions()
    options.name = Self.handoverName
    var answer = Answer()
    do throws(MessageError) {
      let question = Array(identity.description.utf8)
      let bytes = try await mesh.request(question, to: owner.id, timeout: Self.askTime, options: options)
      answer = (try? JSONMessageSerializer().decode(Answer.self, from: bytes)) ?? answer
    } catch {
      guard [.noHandler, .leaving].contains(error.code) else {
        return ActorCallError(.unavailable, "the former owner of \(identity) does not answer: \(error.message)")
      }
      try? await clock.sleep(until: owner.since + Self.blindTime)
    }
    formerOwners.add(answer.earlier.map { .init(id: $0.id, since: clock.now - .milliseconds($0.age)) }, of: partition)
    if answer.isDone { formerOwners.noteDone(owner, with: partition) }
    return answer.isBusy ? .handingOver(identity, at: owner.id) : nil
  }

  /// Answers the new owners of this member's former keys.
  func answerHandovers(in mesh: Mesh) {
    mesh.handlers.onRequestUntilStopped(named: Self.handoverName) { [self] message in
      guard let identity = ActorIdentity(String(decoding: message.bytes, as: UTF8.self)) else { return [] }
      return (try? JSONMessageSerializer().encode(answer(about: identity, in: mesh))) ?? []
    }
  }

  private func answer(about identity: ActorIdentity, in mesh: Mesh) -> Answer {
    // This member has not learned of the move yet, and still takes calls.
    guard !owns(identity.key) else { return Answer(isBusy: true, isDone: false) }
    followMap(of: mesh)
    let (placement, now) = (mesh.placement, clock.now)
    let partition = placement.partition(of: identity.key)
    let isBusy = running.stopped(identity).contains(where: \.isHandingOver)
    return Answer(
      isBusy: isBusy,
      isDone: !isBusy
        && !running.allStopped.contains { placement.partition(of: $0.identity.key) == partition && $0.isHandingOver },
      earlier: formerOwners.pending(partition).map {
        .init(id: $0.id, age: UInt32(clamping: Int((now - $0.since) / .milliseconds(1))))
      })
  }
}

extension ActorCallError {
  static func moved(_ identity: ActorIdentity) -> ActorCallError {
    ActorCallError(.unavailable, "\(identity) has moved to another member")
  }

  fileprivate static func handingOver(_ identity: ActorIdentity, at member: NodeID) -> ActorCallError {
    var error = ActorCallError(
      .unavailable, "\(identity) starts again when its former instance has finished the calls that it runs")
    error.formerOwner = member
    return error
  }
}
