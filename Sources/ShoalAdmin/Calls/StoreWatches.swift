#if Tools
import Shoal
import Synchronization

/// All clients that watch a store. A watch ends when it is deallocated.
package final class StoreWatches: Sendable {
  /// Maximum number of clients that watch. Further ones are refused.
  private static let limit = 16

  private struct WeakWatch: Sendable {
    weak var watch: StoreWatch?
  }

  private struct State {
    var watches: [WeakWatch] = []
    var isClosed = false
  }

  private let mesh: Mesh
  private let state = Mutex(State())

  init(_ mesh: Mesh) { self.mesh = mesh }

  /// Watches the entries of a store whose keys begin with a prefix.
  ///
  /// - Throws: `AdminFailure` when too many clients watch, or when the server is about to end; `StoreError`.
  package func open(_ name: String, under prefix: String) async throws -> StoreWatch {
    try mesh.requireJoined()
    let store = mesh.store(name)
    // Changes nothing. Throws if the cluster has no stores, or if the store's name or the prefix is invalid.
    _ = try await store.get(prefix)
    return try state.withLock { state in
      state.watches.removeAll { $0.watch?.isOver ?? true }
      guard !state.isClosed, state.watches.count < Self.limit else {
        throw AdminFailure(
          .tooMany, "\(Self.limit) clients already watch stores, or the agent is stopping; close one of them.")
      }
      let watch = StoreWatch(store, under: prefix)
      state.watches.append(WeakWatch(watch: watch))
      return watch
    }
  }

  /// Ends all watches, and accepts no new ones.
  func close() {
    let watches = state.withLock { state in
      state.isClosed = true
      return state.watches.compactMap(\.watch)
    }
    for watch in watches { watch.finish() }
  }
}
#endif
