import ShoalCore
import Synchronization

/// The unread events of one reader. The subscription ends when the reader releases the mailbox.
///
/// Unread events about one subject are merged. Deaths and leaves are read before other events, so that a process ends
/// before its successor joins.
final class MemberEventMailbox: Sendable {
  private enum Key: Hashable {
    case member(NodeID)
    case admitted
    case isolation
    case coordinator
    case joinFailed
    case stopped

    init?(_ event: MeshEvent) {
      switch event {
      case .snapshot: return nil
      case .admitted: self = .admitted
      case .isolated, .isolationEnded: self = .isolation
      case .coordinatorChanged: self = .coordinator
      case .joinFailed: self = .joinFailed
      case .stopped: self = .stopped
      case .joined(let member), .updated(let member), .suspected(let member), .recovered(let member), .died(let member),
        .left(let member), .reaped(let member), .metadataChanged(let member), .responsivenessChanged(let member):
        self = .member(member.id)
      }
    }
  }

  /// What has happened to a member since its last event was read.
  private struct Unread {
    /// The member's latest state, which all its events get.
    var member: Member
    var change: Change?
    var hasNewMetadata = false
    var hasNewResponsiveness = false
    var isReaped = false
    var isQueued = false
    var isQueuedAsEnd = false

    mutating func merge(_ event: MeshEvent, about latest: Member) {
      (member, isReaped) = (latest, false)
      switch event {
      case .joined: change = .joined
      case .updated: change = change ?? .updated
      case .suspected: if change != .joined { change = .suspected }
      case .recovered: if change != .joined { change = .recovered }
      case .died, .left: change = .ended
      case .metadataChanged: hasNewMetadata = true
      case .responsivenessChanged: hasNewResponsiveness = true
      case .reaped: isReaped = true
      case .snapshot, .admitted, .isolated, .isolationEnded, .coordinatorChanged, .joinFailed, .stopped: break
      }
    }

    var events: [MeshEvent] {
      let isLiving = member.status.isLiving
      return [
        change?.event(about: member), hasNewMetadata && isLiving ? .metadataChanged(member) : nil,
        hasNewResponsiveness && isLiving ? .responsivenessChanged(member) : nil, isReaped ? .reaped(member) : nil,
      ].compactMap(\.self)
    }
  }

  private enum Change {
    case joined, updated, suspected, recovered, ended

    func event(about member: Member) -> MeshEvent {
      switch self {
      case .joined: .joined(member)
      case .updated: .updated(member)
      case .suspected: .suspected(member)
      case .recovered: .recovered(member)
      case .ended: member.status == .left ? .left(member) : .died(member)
      }
    }
  }

  private struct State {
    /// Events that are read next, and no longer merged.
    var ready = Fifo<MeshEvent>()
    var ends = Fifo<NodeID>()
    var order = Fifo<Key>()
    var members: [NodeID: Unread] = [:]
    var others: [Key: MeshEvent] = [:]
    var isFinished = false
    var waiter: CheckedContinuation<MeshEvent?, Never>?

    mutating func add(_ event: MeshEvent) {
      guard let key = Key(event) else { return }
      guard case .member(let id) = key, let member = event.member else {
        if others.updateValue(event, forKey: key) == nil { order.append(key) }
        return
      }
      var unread = members[id] ?? Unread(member: member)
      unread.merge(event, about: member)
      if unread.change == .ended {
        if !exchange(&unread.isQueuedAsEnd, with: true) { ends.append(id) }
      } else if !exchange(&unread.isQueued, with: true) {
        order.append(key)
      }
      members[id] = unread
    }

    mutating func take() -> MeshEvent? {
      while ready.isEmpty {
        if let id = ends.popFirst() {
          members[id]?.isQueuedAsEnd = false
          if members[id]?.change == .ended { release(id) }
        } else if let key = order.popFirst() {
          guard case .member(let id) = key else { return others.removeValue(forKey: key) }
          members[id]?.isQueued = false
          release(id)
        } else {
          return nil
        }
      }
      return ready.popFirst()
    }

    /// Makes the events about a member ready. New metadata of a dead member is reported if the member recovers.
    private mutating func release(_ id: NodeID) {
      guard var unread = members[id] else { return }
      for event in unread.events { ready.append(event) }
      unread.hasNewMetadata = unread.hasNewMetadata && unread.member.status == .dead && !unread.isReaped
      (unread.change, unread.hasNewResponsiveness, unread.isReaped) = (nil, false, false)
      members[id] = unread.isQueued || unread.hasNewMetadata ? unread : nil
    }
  }

  private let state = Mutex(State())

  /// Adds the events of one step of the engine.
  func put(_ events: [MeshEvent]) {
    let handover = state.withLock { state -> (CheckedContinuation<MeshEvent?, Never>, MeshEvent)? in
      guard !state.isFinished else { return nil }
      for event in events { state.add(event) }
      guard let waiter = state.waiter, let event = state.take() else { return nil }
      state.waiter = nil
      return (waiter, event)
    }
    if let (waiter, event) = handover { waiter.resume(returning: event) }
  }

  /// Wakes a reader that looks the state up by itself, and passes no event on.
  func wake() { put([.isolationEnded]) }

  /// Makes a snapshot the first event, even after `finish`. Call it before the first read.
  func begin(with members: [Member]) { state.withLock { $0.ready.append(.snapshot(members)) } }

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
          if let event = state.take() { return .some(event) }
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

  /// Drops all unread events, and returns the members whose metadata they would have announced.
  func skipAll() -> Set<NodeID> {
    // The events are released outside of the lock, for which the event loop may wait.
    var skipped = state.withLock { state in
      let empty = State(isFinished: state.isFinished, waiter: state.waiter)
      return exchange(&state, with: empty)
    }
    var ids = Set(skipped.members.lazy.filter(\.value.hasNewMetadata).map(\.key))
    while let event = skipped.ready.popFirst() {
      if case .metadataChanged(let member) = event { ids.insert(member.id) }
    }
    return ids
  }

  var isFinished: Bool { state.withLock { $0.isFinished } }
}
