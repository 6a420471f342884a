#if Tools
package import Shoal
import Synchronization

/// The entries of a store, and then their changes, for one client.
///
/// Nothing is loaded before the client asks for it, so that a slow client takes no memory. The watch ends when the
/// client has asked for nothing during eight heartbeats.
package final class StoreWatch: Sendable {
  package enum Item: Sendable {
    case change(StoreChange<[UInt8]>)
    /// Whether changes may be missing from now on, because an owner does not answer.
    case stale(Bool)
    /// A heartbeat, by which the client and the agent notice a lost connection.
    case heartbeat
  }

  private struct State {
    /// Whether the client waits in `next`.
    var isWaiting = false
    /// Whether a change was requested that the client has not taken yet.
    var isRequested = false
    /// Number of heartbeats during which the client has asked for nothing.
    var missed = 0
    var isOver = false
  }

  /// What the watch shares with its tasks.
  private final class Outlet: Sendable {
    let state = Mutex(State())
    let items: AsyncStream<Item>
    let item: AsyncStream<Item>.Continuation

    init() { (items, item) = AsyncStream.makeStream() }

    /// Sends a heartbeat to a client that waits, or counts a missed one.
    func beat() {
      let (isWaiting, missed) = state.withLock { state in
        state.missed += state.isWaiting ? 0 : 1
        return (state.isWaiting, state.missed)
      }
      if isWaiting { item.yield(.heartbeat) } else if missed >= StoreWatch.missedHeartbeats { finish() }
    }

    func finish() {
      state.withLock { $0.isOver = true }
      item.finish()
    }
  }

  /// Size of changes that wait for a client, in bytes. Beyond it, no more are loaded.
  private static let byteLimit = 4 << 20
  private static let missedHeartbeats = 8

  private let outlet = Outlet()
  private let request: AsyncStream<Void>.Continuation
  private let tasks: [Task<Void, Never>]

  package init(_ store: ByteStore, under prefix: String, heartbeat: Duration = .seconds(5)) {
    let (requests, request) = AsyncStream.makeStream(of: Void.self)
    self.request = request
    let reading = store.clock.runtime.task { [outlet] in
      let all = store.changes(under: prefix, byteLimit: Self.byteLimit) { outlet.item.yield(.stale($0)) }
      var changes = all.makeAsyncIterator()
      for await _ in requests {
        guard let change = await changes.next() else { break }
        outlet.item.yield(.change(change))
      }
      outlet.finish()
    }
    let beating = store.clock.runtime.task { [outlet] in
      while (try? await store.clock.sleep(for: heartbeat)) != nil { outlet.beat() }
    }
    tasks = [reading, beating]
  }

  deinit { for task in tasks { task.cancel() } }

  /// Whether nothing more comes, except what waits for the client already.
  package var isOver: Bool { outlet.state.withLock { $0.isOver } }

  /// The next change or heartbeat. Nil when the watch has ended: the client was too slow, or this member stops.
  package func next() async -> Item? {
    let wasRequested = outlet.state.withLock { state in
      defer { (state.isWaiting, state.isRequested, state.missed) = (true, true, 0) }
      return state.isRequested
    }
    if !wasRequested { request.yield() }
    var items = outlet.items.makeAsyncIterator()
    let item = await items.next()
    outlet.state.withLock { state in
      state.isWaiting = false
      if case .change = item { state.isRequested = false }
    }
    return item
  }

  package func finish() { outlet.finish() }
}
#endif
