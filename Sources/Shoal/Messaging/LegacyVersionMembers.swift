import ShoalCore
import Synchronization

/// Living members that run Shoal 0.1. They find the handler of a message by the full name of its type, with the module:
/// `Shop.Quote`.
final class LegacyVersionMembers: Sendable {
  /// The largest number of members that are remembered as running Shoal 0.1. Beyond it, all are forgotten; the next
  /// datagram of such a member adds it again.
  private static let limit = 1_000

  private let members = Mutex<Set<NodeID>>([])
  private let isEmpty = Atomic<Bool>(true)

  func insert(_ member: NodeID) {
    members.withLock { members in
      if members.count == Self.limit { members.removeAll() }
      members.insert(member)
    }
    isEmpty.store(false, ordering: .relaxed)
  }

  /// Returns the name by which the receiver finds the handler of a message. For a member with Shoal 0.1, that is the
  /// full name of the type.
  func name(_ name: String, at receiver: NodeID) -> String {
    guard !isEmpty.load(ordering: .relaxed), members.withLock({ $0.contains(receiver) }) else { return name }
    return MessageTypeName.full(of: name) ?? name
  }
}
