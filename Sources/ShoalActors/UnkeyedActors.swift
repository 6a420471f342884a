import Distributed
import Shoal
import Synchronization

/// The actors without a key that this process has created. They end when nothing refers to them.
final class UnkeyedActors: Sendable {
  private struct Reference {
    weak var actor: (any DistributedActor)?
    let mailbox = ActorMailbox(limit: ActorOptions().mailboxLimit)
  }

  private struct State {
    var references: [ActorIdentity: Reference] = [:]
    var lastNumber = 0
    var types: Set<String> = []
  }

  private let state = Mutex(State())

  /// Returns an identity for a new actor, and whether it is the first one of its type.
  func name(_ type: String, in process: NodeID) -> (ActorIdentity, isFirst: Bool) {
    state.withLock { state in
      state.lastNumber += 1
      return (
        ActorIdentity(type: type, key: "\(state.lastNumber)", node: process), state.types.insert(type).inserted
      )
    }
  }

  func add(_ actor: any DistributedActor, as identity: ActorIdentity) {
    guard identity.node != nil else { return }
    state.withLock { $0.references[identity] = Reference(actor: actor) }
  }

  func remove(_ identity: ActorIdentity) { state.withLock { _ = $0.references.removeValue(forKey: identity) } }

  func find(_ identity: ActorIdentity) -> (actor: any DistributedActor, mailbox: ActorMailbox)? {
    state.withLock { $0.references[identity].flatMap { reference in reference.actor.map { ($0, reference.mailbox) } } }
  }

  /// The number of actors without a key that run in this process, by type.
  var counts: [String: Int] {
    state.withLock { state in Dictionary(grouping: state.references.keys, by: \.type).mapValues(\.count) }
  }
}
