import Shoal
import Synchronization

/// One member's state of a replicated value, for use from any thread. It has no input or output.
final class Replica<Value: CRDT>: Sendable {
  private struct State {
    var value = Value()
    /// Rises with each change of `value`.
    var revision: UInt64 = 0
    /// The digests of `value`, once a repair has needed them.
    var digests: Set<UInt64>?
    /// An upper estimate of the encoded size: the last measured size, and that of all deltas since.
    var size = 0
    /// The local updates that have not been published yet, as one delta.
    var unsent: Value?
    /// The outcome of loading the value from other members; nil until there is one.
    var loading: Result<Void, ReplicationError>?
    /// Why no more updates are accepted.
    var refusal: ReplicationError?
    var isFinished = false
    var observers: [(number: Int, signal: AsyncStream<Void>.Continuation)] = []
    var nextObserver = 0
  }

  private let name: String
  private let sizeLimit: Int
  private let clock: MeshClock
  private let state = Mutex(State())
  /// Locked during an update, which runs on a copy. So readers and merges do not wait for the application's closure.
  private let writer: Mutex<CRDTWriter>

  init(_ name: String, writer: CRDTWriter, sizeLimit: Int, clock: MeshClock) {
    (self.name, self.sizeLimit, self.clock) = (name, sizeLimit, clock)
    self.writer = Mutex(writer)
  }

  var current: (value: Value, revision: UInt64) { state.withLock { ($0.value, $0.revision) } }
  var loading: Result<Void, ReplicationError>? { state.withLock(\.loading) }
  var isLoaded: Bool { if case .success = loading { true } else { false } }
  var refusal: ReplicationError? { state.withLock(\.refusal) }

  var snapshot: Snapshot<Value> {
    let (value, revision, known) = state.withLock { ($0.value, $0.revision, $0.digests) }
    let digests = known ?? Set(value.digests)
    state.withLock { if $0.revision == revision { $0.digests = digests } }
    return Snapshot(value: value, digests: digests)
  }

  /// Returns a stream that yields at once, and after each change of the value or of `loading`.
  func observe() -> (signals: AsyncStream<Void>, source: AsyncStream<Void>.Continuation) {
    let (signals, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let (number, isFinished) = state.withLock { state in
      state.nextObserver += 1
      state.observers.append((state.nextObserver, signal))
      return (state.nextObserver, state.isFinished)
    }
    signal.onTermination = { [weak self] _ in self?.state.withLock { $0.observers.removeAll { $0.number == number } } }
    signal.yield()
    if isFinished { signal.finish() }
    return (signals, signal)
  }

  // MARK: Changing the value

  /// Applies a local update. The value is unchanged after an error.
  func update(_ body: (inout Value) -> Void) throws(ReplicationError) {
    guard CRDTWriter.Scope.running == nil else {
      throw ReplicationError(.invalidUse, "\(name) is updated inside another update; make the two calls in turn")
    }
    try writer.withLock { writer throws(ReplicationError) in
      if let refusal { throw refusal }
      let (earlier, size) = state.withLock { ($0.value, $0.size) }
      var next = earlier
      let isRefused = writer.write(at: clock.timeSince1970, isLoaded: isLoaded) {
        body(&next)
        return CRDTWriter.Scope.current.isRefused.withLock(\.self)
      }
      guard !isRefused else {
        throw ReplicationError(
          .notCodable,
          "the update changes an entry of \(name) that this release cannot decode; assign a new value, or upgrade this member"
        )
      }
      guard next != earlier else { return }
      let (delta, growth) = try check(next.delta(since: earlier), on: earlier, size: size)
      change { state in
        state.value.merge(delta)
        state.size += growth
        if state.unsent?.merge(delta) == nil { state.unsent = delta }
      }
    }
  }

  /// Checks that other members can read a delta, and that it fits.
  ///
  /// - Returns: the delta as other members will read it, and the change of the estimated size.
  private func check(_ delta: Value, on earlier: Value, size: Int) throws(ReplicationError) -> (Value, Int) {
    let measured: Int
    do {
      let bytes = try delta.encoded()
      let delta = try Value(decoding: bytes)
      guard size + bytes.count > sizeLimit else { return (delta, bytes.count) }
      var next = earlier
      next.merge(delta)
      measured = try next.encoded().count
      if try measured <= sizeLimit || (delta as? CounterMap)?.onlyRemoves == true || measured <= earlier.encoded().count
      {
        return (delta, measured - size)
      }
    } catch { throw ReplicationError(.notCodable, "the update of \(name) cannot be encoded and read again: \(error)") }
    throw ReplicationError(
      .tooLarge,
      "\(name) would have \(measured) bytes, but the limit is \(sizeLimit); remove entries, or raise sizeLimit")
  }

  /// Changes the value without publishing the change, and returns whether it differs afterwards.
  ///
  /// - Parameter growth: an upper estimate of the bytes that are added.
  @discardableResult
  func apply(growth: Int = 0, _ body: (inout Value) -> Void) -> Bool {
    change { state in
      body(&state.value)
      state.size += growth
    }
  }

  @discardableResult
  private func change(_ body: (inout State) -> Void) -> Bool {
    let isChanged = state.withLock { state in
      let earlier = state.value
      body(&state)
      guard state.value != earlier else { return false }
      (state.revision, state.digests) = (state.revision + 1, nil)
      return true
    }
    if isChanged { notify() }
    return isChanged
  }

  func takeUnsent() -> Value? { state.withLock { $0.unsent.take() } }

  // MARK: Beginning and end

  /// Notes how loading has ended, unless the value is loaded already.
  func note(loading: Result<Void, ReplicationError>) {
    guard !isLoaded else { return }
    state.withLock { $0.loading = loading }
    // A refused compaction is made up for by a later process.
    if isLoaded { try? update { $0.compact() } }
    notify()
  }

  /// Refuses all later updates. Returns when no update is under way.
  func refuseUpdates(_ reason: ReplicationError) {
    writer.withLock { _ in state.withLock { $0.refusal = $0.refusal ?? reason } }
  }

  /// Refuses all later updates, and ends all signals.
  func finish(_ reason: ReplicationError) {
    refuseUpdates(reason)
    state.withLock { $0.isFinished = true }
    for observer in state.withLock(\.observers) { observer.signal.finish() }
  }

  private func notify() { for observer in state.withLock(\.observers) { observer.signal.yield() } }
}
