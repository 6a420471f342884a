import Logging
import ServiceLifecycle
import ShoalCore
public import ShoalStore
import Synchronization

/// An entry of a store that has become due, while a member works on it.
public struct DueEntry<Value: Sendable>: Sendable {
  /// The entry's key.
  public let key: String
  /// The value that was set.
  public let value: Value
  /// Fencing token, higher than that of all earlier work on the entry. Pass it to the systems that the work changes,
  /// and refuse lower tokens there.
  public let token: UInt64
}

extension Store {
  /// Sets a value that becomes due later. The owner of its key then gets it in `handleDue`.
  ///
  /// - Parameters:
  ///   - span: time until the entry is due. It is never due earlier.
  ///   - condition: what must be true of the current entry, for a compare-and-set. Default: no condition.
  /// - Returns: the new entry's version.
  /// - Throws: as the other `set` does.
  @discardableResult
  public func set(
    _ key: String, _ value: Value, dueAfter span: Duration, if condition: StoreCondition = .always
  ) async throws(StoreError) -> UInt64 {
    try await set(key, encoded: try encode(value, for: key), dueAfter: span, if: condition)
  }

  /// Sets a value that is encoded already, and becomes due later.
  @discardableResult
  package func set(
    _ key: String, encoded value: [UInt8], dueAfter span: Duration, if condition: StoreCondition
  ) async throws(StoreError) -> UInt64 {
    try await bytes.set(key, value, span, traits: .wakesOwner, if: condition)
  }

  /// Works on the due entries of this store whose keys this member owns, until the task is cancelled. Run it on all
  /// members: due entries wait until their owner runs it. A second call for the same store in one process ends the
  /// first.
  ///
  /// ```swift
  /// try await reminders.set("order:7", reminder, dueAfter: .seconds(3_600))
  /// await reminders.handleDue { entry in                                     // on all members
  ///   try await mail(entry.value)
  ///   return nil
  /// }
  /// ```
  /// When `body` throws, the entry is due again after a second, then after two, four and so on, up to a minute. When
  /// the member dies, the entry is due again within 10 seconds. The work is therefore done at least once. A member that
  /// is paused during its work may briefly keep working while the next member does; the fencing token tells the two
  /// apart.
  ///
  /// An entry that is set again while its member works on it is due again at its new time, but not before that work has
  /// ended, unless another member owns the key by then.
  ///
  /// An entry that this member cannot read, for instance from another release, is logged once and offered to other
  /// members, with the same backoff.
  ///
  /// When a member cannot reach the store for nine seconds, its work is cancelled, and the entry is due again.
  ///
  /// When the service that calls this shuts down gracefully, it takes no more entries and returns when the work that
  /// has begun is done.
  ///
  /// A worker without placement owns no keys. It follows the whole store, and takes the due entries that no other member
  /// has begun. On a client, this method logs an error and returns.
  ///
  /// - Parameters:
  ///   - limit: how many entries are worked on at once. Default 16.
  ///   - body: does the work, and returns the time until the entry is due again, or nil to remove it. Its errors are
  ///     logged.
  public func handleDue(
    maxConcurrent limit: Int = 16, _ body: @Sendable @escaping (DueEntry<Value>) async throws -> Duration?
  ) async {
    if bytes.driver is WorkerStores { return await handleAnyDue(limit: limit, body) }
    guard let stores else {
      return bytes.driver.reporter.logger.error(
        "only members can handle scheduled entries, because a client owns no keys", metadata: ["store": "\(bytes.name)"]
      )
    }
    let (due, source) = AsyncStream.makeStream(of: StoredDueEntry.self, bufferingPolicy: .bufferingNewest(1_024))
    let offers = handlersOfOffers(into: source)
    stores.member.messages.add(offers)
    defer { stores.member.handlers.removeMessageHandlers(of: offers) }
    let woken = stores.placements.wokenEntries(of: bytes.name)
    async let _: Void = pass(woken, to: source)
    await handle(due, limit: limit, body)
  }

  /// Works on the due entries of all owners.
  private func handleAnyDue(limit: Int, _ body: @Sendable @escaping (DueEntry<Value>) async throws -> Duration?) async {
    let (bytes, times) = (bytes, DueTimes(clock: bytes.clock))
    let following = bytes.runtime.task {
      // The changes end while the cluster has no stores.
      repeat {
        await times.follow(bytes, where: \.wakesOwner)
      } while (try? await bytes.clock.sleep(for: .seconds(5))) != nil
    }
    defer { following.cancel() }
    await handle(AsyncStream { await Self.nextDue(by: times, in: bytes) }, limit: limit, body)
  }

  /// Waits for an entry that is due; nil when the task is cancelled or the member has stopped.
  private static func nextDue(by times: DueTimes, in bytes: ByteStore) async -> StoredDueEntry? {
    while !Task.isCancelled, !Task.isShuttingDownGracefully, !bytes.driver.placements.isFinished {
      guard let key = times.takeDue(), let entry = try? await bytes.get(key) else {
        try? await bytes.clock.sleep(for: .milliseconds(50))
        continue
      }
      guard entry.wakesOwner, entry.timeLeft ?? .zero <= .zero else { continue }
      return StoredDueEntry(key: key, value: entry.value, version: entry.version)
    }
    return nil
  }

  private func handle(
    _ due: AsyncStream<StoredDueEntry>, limit: Int,
    _ body: @Sendable @escaping (DueEntry<Value>) async throws -> Duration?
  ) async {
    let work = DueWork()
    await withTaskGroup(of: Void.self) { group in
      var running = 0
      for await entry in due.endingAtGracefulShutdown {
        guard !Task.isCancelled, !Task.isShuttingDownGracefully else { break }
        guard work.begin(entry.key) else { continue }
        if running >= max(1, limit) { await group.next() } else { running += 1 }
        group.addTask {
          await handle(entry, work, body)
          work.end(entry.key)
        }
      }
      if !Task.isShuttingDownGracefully { group.cancelAll() }
    }
  }

  /// The member that works on due entries; nil in a client, and in a worker without placement.
  private var stores: StoreDriver? { bytes.driver as? StoreDriver }

  private func pass(_ woken: AsyncStream<DueScheduledEntry>, to source: AsyncStream<StoredDueEntry>.Continuation) async
  {
    for await entry in woken { source.yield(StoredDueEntry(entry)) }
    source.finish()
  }

  /// Time for which no other member works on a due entry that a member has begun. The member asks for more time while
  /// it works.
  private static var lease: Duration { .seconds(10) }

  /// When work has to end unless the member gets more time. Other members can begin a second later.
  private static func end(ofLeaseFrom asked: MeshClock.Instant) -> MeshClock.Instant {
    asked + lease * 9 / 10
  }

  private enum Outcome {
    case worked(next: Duration?)
    case failed
    /// Other members may begin to work on the entry soon, since the store could not be reached for too long.
    case lost
    /// Other members were kept from working on the entry until now. The value is the latest version of the entry.
    case kept(UInt64)
  }

  private func handle(
    _ due: StoredDueEntry, _ work: DueWork, _ body: @Sendable @escaping (DueEntry<Value>) async throws -> Duration?
  ) async {
    let value: Value
    do { value = try read(due.value, of: due.key).value } catch {
      bytes.noteUnreadable(due.key, "\(error)")
      return await offer(due, again: work.noteFailure(of: due.key))
    }
    var (token, asked) = (due.version, bytes.clock.now)
    // After a late answer the lease is nearly over, so it begins anew, at most twice.
    for _ in 0..<3 {
      asked = bytes.clock.now
      // If the claim fails, another member works on the entry already, or the entry was changed.
      guard let version = try? await claim(due, for: Self.lease, token) else { return }
      token = version
      guard bytes.clock.now - asked > Self.lease / 2 else { break }
    }
    // When the lease is over already, another member may work on the entry, which is due again.
    guard bytes.clock.now < Self.end(ofLeaseFrom: asked) else { return }
    let hold = DueHold(until: Self.end(ofLeaseFrom: asked))
    var (isDone, next, last) = (false, Duration?.none, token)
    await withTaskGroup(of: Outcome.self) { [token] group in
      group.addTask { .kept(await keep(due, token, hold)) }
      group.addTask {
        await hold.waitForEnd(on: bytes.clock)
        if !Task.isCancelled { bytes.meters.note(.lost, of: .job) }
        return .lost
      }
      group.addTask {
        let start = bytes.meters.now
        defer { bytes.meters.note(.job, since: start) }
        do {
          return .worked(next: try await body(DueEntry(key: due.key, value: value, token: token)))
        } catch {
          let metadata: Logger.Metadata = ["store": "\(bytes.name)", "key": "\(due.key)", "reason": "\(error)"]
          bytes.driver.reporter.logger.log(
            level: Task.isCancelled ? .info : .error, "the handler of a scheduled store entry failed; retrying soon",
            metadata: metadata)
          if !Task.isCancelled { bytes.meters.note(.failed, of: .job) }
          return .failed
        }
      }
      for await outcome in group {
        switch outcome {
        case .kept(let version): last = version
        case .lost: group.cancelAll()
        case .worked(let span):
          (isDone, next) = (true, span)
          group.cancelAll()
        case .failed:
          next = work.noteFailure(of: due.key)
          group.cancelAll()
        }
      }
    }
    if isDone { work.noteSuccess(of: due.key) }
    // An entry that was set anew or removed meanwhile has another version, and stays as it is.
    if let next {
      _ = try? await claim(due, for: next, last)
    } else {
      try? await bytes.remove(due.key, if: .hasVersion(last))
    }
  }

  /// Makes an entry due again only after `span`, so that no other member begins to work on it before. Fails if the
  /// entry no longer has this version. Returns its new version.
  private func claim(_ due: StoredDueEntry, for span: Duration, _ version: UInt64) async throws(StoreError) -> UInt64 {
    try await bytes.set(due.key, due.value, span, traits: .wakesOwner, if: .hasVersion(version))
  }

  /// Keeps other members from working on an entry until the task is cancelled or the entry changes. Returns the version
  /// that the entry got last.
  private func keep(_ due: StoredDueEntry, _ token: UInt64, _ hold: DueHold) async -> UInt64 {
    var version = token
    while (try? await bytes.clock.sleep(for: Self.lease / 3)) != nil {
      let asked = bytes.clock.now
      do throws(StoreError) {
        version = try await claim(due, for: Self.lease, version)
        hold.prolong(until: Self.end(ofLeaseFrom: asked))
      } catch {
        guard error.code == .conditionFailed else { continue }
        // The entry was set anew or removed, which does not end the work.
        hold.prolong(until: bytes.clock.now + .seconds(1 << 32))
        break
      }
    }
    return version
  }

  // MARK: Entries that their owner cannot read

  /// Name of the message by which members offer entries of this store that they cannot read.
  private var offerName: String { "shoal.due in \(bytes.name)" }

  /// For an entry that this member cannot read: makes the entry due again after `pause`, and asks other members to work
  /// on it.
  private func offer(_ due: StoredDueEntry, again pause: Duration) async {
    guard let member = stores?.member, let version = try? await claim(due, for: pause, due.version),
      let offer = try? serializer.encode(DueOffer(key: due.key, version: version))
    else { return }
    let others = member.publisher.pools.rule.serving(
      member.members(living: true).filter { $0.id != member.identity.id })
    var generator = bytes.runtime.generator
    for other in others.shuffled(using: &generator).prefix(DueOffer.count) {
      try? member.gate.submit(
        MessageGate.Draft(kind: .send, peer: other.id, name: offerName, payload: offer))
    }
  }

  /// Returns the handler that takes over due entries that other members cannot decode, if this member can.
  private func handlersOfOffers(into source: AsyncStream<StoredDueEntry>.Continuation) -> MessageHandlers {
    var handlers = MessageHandlers(serializer: serializer)
    handlers.onMessage(DueOffer.self, named: offerName) { offer, _ in
      guard let entry = try? await bytes.get(offer.key), entry.version == offer.version, entry.wakesOwner,
        (try? read(entry.value, of: offer.key)) != nil
      else { return }
      source.yield(StoredDueEntry(key: offer.key, value: entry.value, version: entry.version))
    }
    return handlers
  }
}

/// A due entry, with its value as bytes.
private struct StoredDueEntry {
  let key: String
  let value: [UInt8]
  let version: UInt64
}

extension StoredDueEntry {
  init(_ woken: DueScheduledEntry) {
    self.init(key: woken.key, value: woken.entry.value ?? [], version: woken.entry.version)
  }
}

/// Asks another member to call its handler for an entry whose time has come.
private struct DueOffer: Codable {
  /// The number of members that are asked at the same time to take over an entry, because its owner cannot read it.
  static let count = 8

  let key: String
  let version: UInt64
}

/// The time until which no other member works on a due entry.
private final class DueHold: Sendable {
  private let end: Mutex<MeshClock.Instant>

  init(until end: MeshClock.Instant) { self.end = Mutex(end) }

  func prolong(until end: MeshClock.Instant) { self.end.withLock { $0 = end } }

  /// Returns when the time is over, or the task is cancelled.
  func waitForEnd(on clock: MeshClock) async {
    while case let rest = end.withLock({ $0 }) - clock.now, rest > .zero {
      guard (try? await clock.sleep(for: rest)) != nil else { return }
    }
  }
}

/// The due entries that a member works on, and how often work on each has failed.
private final class DueWork: Sendable {
  /// The largest number of entries for which failed work is remembered. When work on one more fails, all are forgotten,
  /// so their pauses between attempts start again at one second.
  private static let limit = 10_000
  private static let longestPause = 60

  private struct State {
    var running: Set<[UInt8]> = []
    var failures: [[UInt8]: Int] = [:]
  }

  private let state = Mutex(State())

  /// Begins work on an entry, unless it is under way: the owner is notified of the entry again each second.
  func begin(_ key: String) -> Bool { state.withLock { $0.running.insert(Array(key.utf8)).inserted } }

  func end(_ key: String) { state.withLock { _ = $0.running.remove(Array(key.utf8)) } }

  /// Records that work on an entry has failed. Returns how long to wait until the next attempt.
  func noteFailure(of key: String) -> Duration {
    let count = state.withLock { state in
      if state.failures.count == Self.limit { state.failures.removeAll() }
      state.failures[Array(key.utf8), default: 0] += 1
      return state.failures[Array(key.utf8)] ?? 1
    }
    return .seconds(min(Self.longestPause, 1 << min(count - 1, 6)))
  }

  func noteSuccess(of key: String) { state.withLock { $0.failures[Array(key.utf8)] = nil } }
}
