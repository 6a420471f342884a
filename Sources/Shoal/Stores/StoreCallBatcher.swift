package import NIOCore
import ShoalCore
import ShoalStore
import Synchronization

/// Reads and writes entries for code that runs on an event loop, without tasks.
///
/// The calls that begin in one turn of that loop reach the member together, and the outcomes of one turn of the member
/// return together. So each of the two threads is woken once for a batch. Call all methods on the loop.
package final class StoreCallBatcher: @unchecked Sendable {
  /// Only the batcher's loop reads a call. The member's thread passes it on.
  private final class Call: @unchecked Sendable {
    let operation: StoreOperation
    let key: String
    let store: ByteStore
    let start: Instant
    let reply: (Result<StoreOutcome, StoreError>) -> Void

    init(
      _ operation: StoreOperation, on key: String, in store: ByteStore,
      reply: @escaping (Result<StoreOutcome, StoreError>) -> Void
    ) {
      (self.operation, self.key, self.store, self.reply) = (operation, key, store, reply)
      start = store.meters.now
    }
  }

  private let driver: StoreDriver
  private let eventLoop: any EventLoop
  /// The calls of the present turn.
  private var begun: [Call] = []
  private let ended = Mutex<[(call: Call, outcome: StoreOutcome)]>([])

  /// Returns nil for a member without stores of its own.
  package init?(for mesh: Mesh, on eventLoop: any EventLoop) {
    guard let driver = mesh.storeAccess as? StoreDriver, driver.hasStores else { return nil }
    (self.driver, self.eventLoop) = (driver, eventLoop)
  }

  /// Reads an entry as `ByteStore.get(_:from:)` does. `reply` runs later, on the loop.
  ///
  /// - Throws: `StoreError` if the call is invalid. Then `reply` never runs.
  package func get(
    _ key: String, in store: ByteStore, from source: ByteStore.ReadSource,
    reply: @escaping (Result<StoredValue<[UInt8]>?, StoreError>) -> Void
  ) throws(StoreError) {
    try begin(Call(store.read(from: source), on: key, in: store) { reply($0.map(\.value)) })
  }

  /// Writes an entry as `ByteStore.set` does without a condition. `reply` gets the new version later, on the loop.
  ///
  /// - Throws: `StoreError` if the call is invalid. Then `reply` never runs.
  package func set(
    _ key: String, _ value: [UInt8], in store: ByteStore, expiresAfter life: Duration?,
    reply: @escaping (Result<UInt64, StoreError>) -> Void
  ) throws(StoreError) {
    let operation = try store.write(key, value, life, traits: store.traits, if: .always)
    try begin(
      Call(operation, on: key, in: store) { result in
        reply(Result { () throws(StoreError) in try result.get().version(of: key) })
      })
  }

  private func begin(_ call: Call) throws(StoreError) {
    try call.store.validate(call.operation, on: call.key)
    try driver.requireStore(call.store.name)
    // An event loop runs its tasks after it has read all sockets that were ready.
    if begun.isEmpty { eventLoop.execute { self.submit() } }
    begun.append(call)
  }

  private func submit() {
    var mustWake = false
    for call in exchange(&begun, with: []) {
      let isFirst = driver.enqueue(
        call.operation, on: call.key, partition: nil, of: call.store.name, timeout: call.store.timeout
      ) { self.collect($0, of: call) }
      mustWake = mustWake || isFirst
    }
    if mustWake { driver.wakeForCalls() }
  }

  /// Keeps an outcome until the member has ended its turn. Runs on any thread.
  private func collect(_ outcome: StoreOutcome, of call: Call) {
    let isFirst = ended.withLock { ended in
      ended.append((call, outcome))
      return ended.count == 1
    }
    guard isFirst else { return }
    let handOver = { @Sendable in self.eventLoop.execute { self.reply() } }
    if driver.eventLoop.inEventLoop { driver.eventLoop.execute(handOver) } else { handOver() }
  }

  private func reply() {
    for (call, outcome) in ended.withLock({ exchange(&$0, with: []) }) {
      call.reply(
        Result { () throws(StoreError) in
          try driver.finish(call.operation, since: call.start, with: outcome)
          try outcome.requireSuccess(of: call.operation, on: call.key)
          return outcome
        })
    }
  }
}
