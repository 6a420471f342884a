import Distributed
import Shoal
import Synchronization

/// Counts the calls that one actor has waiting or running, and lets them begin one after the other.
final class ActorMailbox: Sendable {
  /// Bytes of calls from other processes that each actor may hold while its member is short of memory for calls.
  private static let share = 256 << 10

  private let limit: Int
  private let state = Mutex<(count: Int, cost: Int)>((0, 0))
  private let turns = AsyncMutex()

  init(limit: Int) { self.limit = max(1, limit) }

  /// Takes a call, unless the mailbox is full. A call that was taken must be removed.
  ///
  /// Calls that actors make get twice the room, because the methods that fill a mailbox may wait for them.
  ///
  /// - Parameter load: the share of the member's memory for calls that is in use.
  func add(_ call: IncomingActorCall, load: Double) -> Bool {
    let isNested = call.chain != nil
    return state.withLock { state in
      guard state.count / (isNested ? 2 : 1) < limit else { return false }
      if call.cost > 0 {
        guard load < 1, load < (isNested ? 0.75 : 0.5) || state.cost < Self.share else { return false }
      }
      state = (state.count + 1, state.cost + call.cost)
      return true
    }
  }

  func remove(_ call: IncomingActorCall) { state.withLock { $0 = ($0.count - 1, $0.cost - call.cost) } }

  /// Waits until the actor is free to begin a call. Returns false when the caller has given up meanwhile.
  ///
  /// A call cannot be taken back from the queue of a Swift actor, so calls wait here while the actor computes.
  func waitForTurn(of actor: some DistributedActor, _ context: ActorCallContext) async -> Bool {
    guard state.withLock({ $0.count > 1 }) else { return context.begin() }
    await turns.begin()
    defer { turns.end() }
    guard !context.isAbandoned else { return false }
    return await actor.whenLocal { _ in context.begin() } ?? false
  }
}

/// A call for an actor of this process.
struct IncomingActorCall: Sendable {
  let identity: ActorIdentity
  /// The `ActorCallContext.chain` of the method that has made this call; nil when no actor has made it.
  var chain: MapNumber?
  /// The memory that a call from another process takes up, in bytes; 0 for a call from this process.
  var cost = 0
  /// The time at which the caller gives up; nil when it waits without a limit.
  var deadline: MeshClock.Instant?
}
