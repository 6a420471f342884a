import ShoalCore
import Synchronization

/// The members that do not answer this one at the moment. This member suspects them, whether or not it has told others,
/// or they are silent on a connection on which it waits for them. Written on the event loop, read by any task.
final class UnresponsiveMembers: Sendable {
  private struct State {
    var suspects: Set<NodeID> = []
    var silent: Set<NodeID> = []
  }

  private let state = Mutex(State())
  private let changes = Atomic<UInt64>(0)

  /// Grows after each change.
  var revision: UInt64 { changes.load(ordering: .acquiring) }

  func isResponsive(_ id: NodeID) -> Bool {
    state.withLock { !$0.suspects.contains(id) && !$0.silent.contains(id) }
  }

  /// Marks the members of a list that do not answer. Costs nothing while all members answer.
  func judge(_ members: [Member]) -> [Member] {
    let unresponsive = state.withLock { $0.suspects.union($0.silent) }
    guard !unresponsive.isEmpty else { return members }
    return members.map { unresponsive.contains($0.id) ? $0.with(isResponsive: false) : $0 }
  }

  /// Records all members that this one suspects. Returns the members whose responsiveness has changed by that, sorted
  /// by NodeID.
  func noteSuspects(_ suspects: [NodeID]) -> [NodeID] {
    state.withLock { state in
      let before = state.suspects
      state.suspects = Set(suspects)
      if state.suspects != before { changes.add(1, ordering: .releasing) }
      return before.symmetricDifference(state.suspects).subtracting(state.silent).sorted()
    }
  }

  /// Records whether a member is silent on its connection. Returns whether the member's responsiveness has changed by
  /// that.
  func noteSilence(of id: NodeID, _ isSilent: Bool) -> Bool {
    state.withLock { state in
      let isUpdate = isSilent ? state.silent.insert(id).inserted : state.silent.remove(id) != nil
      if isUpdate { changes.add(1, ordering: .releasing) }
      return isUpdate && !state.suspects.contains(id)
    }
  }
}
