import ShoalCore
import Synchronization

/// The members that have answered a client lately, so that it can call them for the keys that they own.
///
/// A write whose answer is lost cannot be repeated. So no call goes to an owner before a ping has shown that the client
/// reaches it: a firewall may be in the way, or the owner may have too many clients.
final class ReachableKeyOwners: Sendable {
  /// What a client does about an owner.
  enum Step {
    case call
    /// Call the home member, and ping the owner meanwhile.
    case ping
    /// Call the home member, because the last ping is recent and has no answer.
    case wait
  }

  /// How long an answer counts, and the shortest time between two pings of one member.
  static let span = Nanoseconds.seconds(5)

  private let standings = Mutex<[NodeID: (hasAnswered: Bool, until: Instant)]>([:])

  func step(for owner: NodeID, at now: Instant) -> Step {
    standings.withLock { standings in
      if let standing = standings[owner], now < standing.until { return standing.hasAnswered ? .call : .wait }
      standings = standings.filter { now < $0.value.until }
      standings[owner] = (false, now + Self.span)
      return .ping
    }
  }

  func note(_ member: NodeID, hasAnswered: Bool, at now: Instant) {
    standings.withLock { $0[member] = (hasAnswered, now + Self.span) }
  }
}

extension HelpedProcess {
  /// Returns the owner to which a call can go straight; nil when the home member must forward it. Never waits: the
  /// partition map and the owner's answer to a ping are fetched for later calls.
  func directOwner(of key: String, partition: Int?, of store: String) -> NodeID? {
    guard clientSettings.callsOwners else { return nil }
    learnPlacementSoon()
    let map = placements.map
    let number = partition ?? map.partition(of: key, inStore: store)
    guard map.partitions.indices.contains(number), let owner = map.partitions[number].owner else { return nil }
    switch directOwners.step(for: owner, at: runtime.monotonic) {
    case .call: return owner
    case .wait: return nil
    case .ping:
      runtime.detachedTask { [self] in
        let ping = MessageGate.Draft(kind: .request, peer: owner, name: Message.pingName, payload: [])
        guard (try? await gate.ask(ping, timeout: .nanoseconds(ReachableKeyOwners.span))) != nil else { return }
        directOwners.note(owner, hasAnswered: true, at: runtime.monotonic)
      }
      return nil
    }
  }
}
