import ShoalCore
import Synchronization

/// The unread events of one reader. The subscription ends when the reader releases the mailbox.
final class Mailbox: Sendable {
  private enum Key: Hashable {
    case snapshot
    case member(NodeID)
    case metadata(NodeID)
    case responsiveness(NodeID)
    case admitted
    case isolation
    case coordinator
    case joinFailed
    case stopped
  }

  private struct State {
    var order = Fifo<Key>()
    var latest: [Key: MeshEvent] = [:]
    var isFinished = false
    var waiter: CheckedContinuation<MeshEvent?, Never>?
  }

  private let state = Mutex(State())

  func put(_ event: MeshEvent) {
    let waiter = state.withLock { state -> CheckedContinuation<MeshEvent?, Never>? in
      guard !state.isFinished else { return nil }
      if let waiter = state.waiter {
        state.waiter = nil
        return waiter
      }
      let key = Self.key(of: event)
      if let pending = state.latest[key] {
        state.latest[key] = Self.merge(pending, event)
      } else {
        state.latest[key] = event
        state.order.append(key)
      }
      return nil
    }
    waiter?.resume(returning: event)
  }

  /// Replaces the members in the unread snapshot, even after `finish`.
  func fillSnapshot(_ members: [Member]) { state.withLock { $0.latest[.snapshot] = .snapshot(members) } }

  /// Accepts no more events. Waiting events can still be read, and then the sequence ends.
  func finish() {
    let waiter = state.withLock { state -> CheckedContinuation<MeshEvent?, Never>? in
      state.isFinished = true
      defer { state.waiter = nil }
      return state.waiter
    }
    waiter?.resume(returning: nil)
  }

  func next() async -> MeshEvent? {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let ready = state.withLock { state -> MeshEvent?? in
          if let event = Self.take(&state) { return .some(event) }
          if state.isFinished || Task.isCancelled || state.waiter != nil { return .some(nil) }
          state.waiter = continuation
          return nil
        }
        if let ready { continuation.resume(returning: ready) }
      }
    } onCancel: {
      finish()
    }
  }

  var isFinished: Bool { state.withLock { $0.isFinished } }

  private static func take(_ state: inout State) -> MeshEvent? {
    guard let key = state.order.popFirst() else { return nil }
    return state.latest.removeValue(forKey: key)
  }

  /// Merges an event into an unread one about the same subject. An unread `joined` stays `joined` with the latest
  /// state, while the member lives.
  private static func merge(_ pending: MeshEvent, _ newer: MeshEvent) -> MeshEvent {
    if case .joined = pending, let member = newer.member, member.status.isLiving { return .joined(member) }
    return newer
  }

  private static func key(of event: MeshEvent) -> Key {
    switch event {
    case .snapshot: .snapshot
    case .admitted: .admitted
    case .metadataChanged(let member): .metadata(member.id)
    case .responsivenessChanged(let member): .responsiveness(member.id)
    case .isolated, .isolationEnded: .isolation
    case .coordinatorChanged: .coordinator
    case .joinFailed: .joinFailed
    case .stopped: .stopped
    case .joined(let member), .updated(let member), .suspected(let member), .recovered(let member), .died(let member),
      .left(let member), .reaped(let member):
      .member(member.id)
    }
  }
}
