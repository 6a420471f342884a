import Hummingbird
import NIOCore
package import Shoal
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

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/stores/:store/changes") { request, context in
      let prefix = try QueryParameters(of: request, texts: ["under"]).text("under") ?? ""
      let watch = try await self.open(try AdminRoutes.text("store", in: context), under: prefix)
      return Response(
        status: .ok, headers: EventFeed.streaming,
        body: ResponseBody { writer in
          // When the client closes its connection, the watch ends, so that another client can watch.
          try await request.body.consumeWithInboundCloseHandler { _ in
            while let item = await watch.next() { try await writer.write(try Self.text(of: item)) }
            try await writer.finish(nil)
          } onInboundClosed: {
            watch.finish()
          }
        })
    }
  }

  /// Watches the entries of a store whose keys begin with a prefix.
  ///
  /// - Throws: `AdminFailure` when too many clients watch, or when the server is about to end; `StoreError`.
  package func open(_ name: String, under prefix: String) async throws -> StoreWatch {
    try AdminRoutes.requireJoined(mesh)
    let store = mesh.store(name)
    // Changes nothing. Throws if the cluster has no stores, or if the store's name or the prefix is invalid.
    _ = try await store.get(prefix)
    return try state.withLock { state in
      state.watches.removeAll { $0.watch?.isOver ?? true }
      guard !state.isClosed, state.watches.count < Self.limit else {
        throw AdminFailure(
          .tooManyRequests, "\(Self.limit) watch stores already, or the agent is about to stop; end one of them.")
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

  private static func text(of item: StoreWatch.Item) throws -> ByteBuffer {
    let report: ChangeReport
    switch item {
    case .change(let change): report = ChangeReport(change)
    case .stale(let isStale): report = ChangeReport(isStale: isStale)
    case .heartbeat: return ByteBuffer(string: ":\n\n")
    }
    return ByteBuffer(string: "data: \(String(decoding: try ReportCoding.encode(report), as: UTF8.self))\n\n")
  }
}

/// The entries of a store, and then their changes, for one client.
///
/// Nothing is loaded before the client asks for it, so that a slow client takes no memory. The watch ends when the
/// client has taken nothing while eight heartbeats were sent.
package final class StoreWatch: Sendable {
  package enum Item: Sendable {
    case change(StoreChange<[UInt8]>)
    /// Whether changes may be missing from now on, because an owner does not answer.
    case stale(Bool)
    /// A sign of life, by which the client and the agent notice a lost connection.
    case heartbeat
  }

  /// The queue of changes and heartbeats that wait for the client.
  private final class Outlet: Sendable {
    let items: AsyncStream<Item>
    private let item: AsyncStream<Item>.Continuation
    private let ending = Mutex(false)

    init() {
      (items, item) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(StoreWatch.missedHeartbeats))
    }

    var isOver: Bool { ending.withLock { $0 } }

    func put(_ next: Item) { if case .dropped = item.yield(next) { finish() } }

    func finish() {
      ending.withLock { $0 = true }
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
    let (requests, request) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    self.request = request
    let reading = Task { [outlet] in
      let all = store.changes(under: prefix, byteLimit: Self.byteLimit) { outlet.put(.stale($0)) }
      var changes = all.makeAsyncIterator()
      for await _ in requests {
        guard let change = await changes.next() else { break }
        outlet.put(.change(change))
      }
      outlet.finish()
    }
    let beating = Task { [outlet] in while (try? await Task.sleep(for: heartbeat)) != nil { outlet.put(.heartbeat) } }
    tasks = [reading, beating]
  }

  deinit { for task in tasks { task.cancel() } }

  /// Whether nothing more comes, except what waits for the client already.
  package var isOver: Bool { outlet.isOver }

  /// The next change or heartbeat. Nil when the watch has ended: the client was too slow, or this member stops.
  package func next() async -> Item? {
    request.yield()
    var items = outlet.items.makeAsyncIterator()
    return await items.next()
  }

  package func finish() { outlet.finish() }
}
