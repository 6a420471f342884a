import Logging
public import Shoal

/// Consecutive publications that one worker has until it acknowledges them, or until its lease ends.
public struct TopicBatch<Value: Codable & Sendable>: Sendable {
  /// The publications, in order. It is empty only if `missed` is not.
  public let publications: [DurablePublication<Value>]
  /// The offsets just before `publications` that the topic no longer has; usually empty.
  public let missed: Range<UInt64>
  /// Whether the consumer has started over, because the topic has lost data and uses offsets again.
  public let isReset: Bool
  /// Identifies the batch in `acknowledge`, `renew` and `release`, on any member.
  public let token: String
  /// Whether the batch is one publication that has used up its attempts.
  let isDeadLetter: Bool
}

/// A named reader of a durable topic, whose position is kept in a store. Delivery is at least once, and in order.
///
/// Workers that use the same name share the publications. Consumers with different names each get all of them.
public struct TopicConsumer<Value: Codable & Sendable>: Sendable {
  /// A store entry that must change before a fetch can succeed.
  private typealias Obstacle = (store: ByteStore, key: String, version: UInt64?, patience: Duration)

  let topic: DurableTopic<Value>
  /// The consumer's name.
  public let name: String
  /// The most publications in a batch. Default 100, 1 to 1,000. A batch also ends after 1 MiB.
  public var batchSize: Int = 100
  /// How long a worker has a batch, unless it renews the lease as `run` does. An unacknowledged batch is delivered again afterwards. Default 30 s, 1 s to 1 day.
  public var lease: Duration = .seconds(30)
  /// The number of batches that all workers together may hold. Default 1, which keeps the order; up to 1,000. With more,
  /// workers run in parallel, and a repeated batch can arrive after later ones.
  public var maxInFlight: Int = 1
  /// Whether `run` renews the lease while its handler runs. Default true.
  public var renewsLease: Bool = true
  /// How long `run` renews the lease of one batch. A handler that takes longer loses its batch to another worker when
  /// the last lease ends. Default nil: no limit.
  public var renewalLimit: Duration?
  /// Whether the member's health is degraded while a handler of `run` has had its batch for over ten leases. Default
  /// true. Set it to false if handlers work that long on purpose.
  public var reportsLongBatches: Bool = true
  /// The durable topic to which a publication moves after `maxAttempts`. Default nil: a batch returns for ever.
  ///
  /// With it, the publications of a failed batch return one by one, so that only those move that fail by themselves.
  public var deadLetterTopic: String?
  /// How often a publication is delivered alone before it moves to `deadLetterTopic`. Default 3, 1 to 1,000.
  public var maxAttempts: Int = 3
  /// The backoff before a released batch is delivered again. It doubles with each further failure, up to 64 times this
  /// value, until a batch is acknowledged. A fetch backs off no longer than it waits. Default 500 ms, 0 to 1 min.
  public var retryDelay: Duration = .milliseconds(500)

  private var log: DurableTopicLog { topic.log }
  private var key: String {
    get throws(StoreError) {
      try DurableTopicLog.check(log.name, of: "durable topic")
      try DurableTopicLog.check(name, of: "consumer")
      return "\(log.name)/\(name)"
    }
  }

  /// A checksum of the names, with which each token of this consumer ends.
  private var checksum: UInt64 { UInt64("\(log.name)/\(name)".utf8.reduce(0) { ($0 ^ UInt32($1)) &* 16_777_619 }) }

  /// Passes each batch to a handler, and acknowledges it when the handler returns. Waits while stores are unavailable.
  ///
  /// Returns when the task is cancelled, its service shuts down gracefully, or the member leaves or stops. A graceful
  /// leave waits for the handler, up to half of its remaining time.
  ///
  /// - Throws: the handler's error, after releasing the batch; `StoreError` if waiting cannot help.
  public func run(_ handler: (TopicBatch<Value>) async throws -> Void) async throws {
    let activity = log.activity
    while activity?.isLeaving != true, let batch = try await nextBatch() {
      activity?.beginBatch()
      defer { activity?.endBatch() }
      guard activity?.isLeaving != true else { return (try? await giveBack(batch)) ?? () }
      do {
        try await withThrowingTaskGroup(of: Void.self) { group in
          if renewsLease { group.addTask { await keepLease(of: batch) } }
          if let activity, reportsLongBatches {
            group.addTask { await activity.watchHandler(in: log.name, patience: lease * 10) }
          }
          defer { group.cancelAll() }
          try await handler(batch)
        }
      } catch {
        if error is CancellationError, Task.isCancelled { return (try? await giveBack(batch)) ?? () }
        try? await release(batch.token)
        throw error
      }
      try await persistently { try await acknowledge(batch.token) }
    }
  }

  private func keepLease(of batch: TopicBatch<Value>) async {
    let begun = log.clock.now
    while (try? await log.clock.sleep(for: lease / 3)) != nil {
      let isDue = renewalLimit.map { log.clock.now - begun <= $0 } ?? true
      if isDue, (try? await persistently({ try await renew(batch.token) })) == true { continue }
      guard !Task.isCancelled else { return }
      log.activity?.note(.lostLease, in: log.name)
      return log.segments.logger.warning(
        "the lease of a batch could not be renewed, so another worker may handle it too",
        metadata: [
          "topic": "\(log.name)", "consumer": "\(name)", "reason": isDue ? "the batch is lost" : "renewalLimit",
        ])
    }
  }

  private func nextBatch() async throws -> TopicBatch<Value>? {
    try await untilGracefulShutdown { () -> Result<TopicBatch<Value>?, any Error> in
      do { return .success(try await persistently { try await fetch(waiting: .seconds(60)) }) } catch {
        return .failure(error)
      }
    }.get()
  }

  /// Repeats a call while stores are unavailable. Returns nil when the task is cancelled or the member stops.
  private func persistently<Result>(_ call: () async throws -> Result?) async throws -> Result? {
    repeat {
      do { if let result = try await call() { return result } } catch let error as StoreError {
        guard error.code != .stopped else { return nil }
        guard [.noOwner, .tooFewCopies, .unknown].contains(error.code) else { throw error }
        try? await log.clock.sleep(for: .milliseconds(200))
      }
    } while !Task.isCancelled
    return nil
  }

  /// Takes the next batch.
  ///
  /// - Parameter wait: how long to wait for a publication, or for another worker's batch to end. Default: not at all.
  /// - Returns: nil if there was no batch in time, or if the task was cancelled.
  public func fetch(waiting wait: Duration = .zero) async throws(StoreError) -> TopicBatch<Value>? {
    try DurableTopics.check(batchSize, "batchSize")
    try DurableTopics.check(maxInFlight, "maxInFlight")
    try DurableTopics.check(maxAttempts, "maxAttempts")
    try checkLease()
    guard (.zero ... .seconds(60)).contains(retryDelay) else {
      throw StoreError(.invalidInput, "retryDelay is \(retryDelay), but must be 0 to 1 min")
    }
    try deadLetterTopic.map { name throws(StoreError) in try DurableTopicLog.check(name, of: "dead-letter topic") }
    guard deadLetterTopic != log.name else {
      throw StoreError(.invalidInput, "\(log.name) cannot be its own dead-letter topic; name another topic")
    }
    let (queue, end) = (WaitQueue("consumer/\(try key)", on: log.node), log.clock.now + wait)
    guard let turn = try? await queue.waitForTurn(atMost: (wait, log.clock)) else { return nil }
    defer { turn.end() }
    while !Task.isCancelled {
      let (batch, obstacle) = try await claim(longestBackoff: wait)
      if let missed = batch?.missed, !missed.isEmpty {
        log.activity?.note(.missed, count: Int(clamping: missed.upperBound - missed.lowerBound), in: log.name)
      }
      if let batch, batch.isDeadLetter {
        try await moveToDeadLetters(batch)
      } else if let batch {
        guard Task.isCancelled else { return batch }
        try await giveBack(batch)
      } else if let obstacle {
        guard log.clock.now < end else { break }
        try await obstacle.store.waitForChange(
          of: obstacle.key, from: obstacle.version, atMost: min(obstacle.patience, end - log.clock.now))
      }
    }
    return nil
  }

  private func checkLease() throws(StoreError) {
    guard !(.seconds(1) ... .seconds(86_400)).contains(lease) else { return }
    throw StoreError(.invalidInput, "lease is \(lease), but must be 1 s to 1 day")
  }

  /// After a failure, the batch returns when its lease ends, and is moved then.
  private func moveToDeadLetters(_ batch: TopicBatch<Value>) async throws(StoreError) {
    guard let deadLetterTopic, let publication = batch.publications.first else { return }
    _ = try await DurableTopicLog(
      name: deadLetterTopic, heads: log.heads, segments: log.segments, node: log.node, clock: log.clock
    )
    .append(publication.bytes)
    log.activity?.note(.deadLetter, in: log.name)
    log.segments.logger.warning(
      "a publication has failed too often, and was moved to the dead-letter topic",
      metadata: [
        "topic": "\(log.name)", "consumer": "\(name)", "offset": "\(publication.offset)", "to": "\(deadLetterTopic)",
      ])
    var failures = 0
    try await settle(batch.token) { cursor, claim in
      cursor.acknowledge(claim, isHandled: false)
      failures = cursor.failures ?? 0
    }
    if failures > maxAttempts + 1 { log.activity?.noteOutage(in: log.name) }
  }

  /// Tries once to take a batch. Returns neither a batch nor an obstacle if another worker was faster.
  private func claim(longestBackoff: Duration) async throws(StoreError) -> (TopicBatch<Value>?, Obstacle?) {
    let stored = try await topic.cursors.get(key)
    let (head, version) = try await log.head()
    var cursor = if let stored { stored.value.following(head) } else { try await newCursor(in: head) }
    let time = log.now
    // A batch that backs off counts as held, so that it keeps its place in the order.
    let ends = cursor.claims.map { end(of: $0, failures: cursor.failures ?? 0, longestBackoff: longestBackoff) }
    let due = zip(cursor.claims, ends).first { $1 <= time }?.0.offsets ?? cursor.next..<head.nextOffset
    let leases = ends.filter { $0 > time }
    let batch = due.isEmpty || leases.count >= maxInFlight ? nil : try await take(due, of: head, with: &cursor)
    if cursor != stored?.value { return (try await replace(stored, by: cursor) ? batch : nil, nil) }
    // Only one entry is watched, so the other one is read again after 5 s at the latest.
    let patience = Duration.milliseconds(min((leases.min() ?? .max) - time, 5_000))
    guard leases.count < maxInFlight else { return (nil, (topic.cursors.bytes, try key, stored?.version, patience)) }
    return (nil, (log.heads.bytes, log.name, version, patience))
  }

  /// Returns when a claim's lease or backoff ends, in milliseconds since 1970.
  private func end(of claim: ConsumerCursor.Claim, failures: Int, longestBackoff: Duration) -> UInt64 {
    let attempts = claim.attempts ?? 0
    // A publication that is delivered alone has few attempts, and they must outlast a short outage.
    let count = max(failures, attempts == 0 ? 0 : attempts + 2)
    guard let failedAt = claim.failedAt, count > 0, deadLetterTopic == nil || attempts < maxAttempts else {
      return claim.until
    }
    let backoff = min(retryDelay * (1 << min(count - 1, 6)), longestBackoff)
    return backoff > .zero ? failedAt &+ backoff.milliseconds : 0
  }

  private func newCursor(in head: LogHead) async throws(StoreError) -> ConsumerCursor {
    let oldest = try await log.read(0..<head.nextOffset, limit: 1, in: head).records.first
    return ConsumerCursor(generation: head.generation, next: oldest?.mark.offset ?? head.nextOffset)
  }

  /// Reads a batch from the beginning of a range, and notes its lease in the cursor.
  private func take(
    _ due: Range<UInt64>, of head: LogHead, with cursor: inout ConsumerCursor
  ) async throws(StoreError) -> TopicBatch<Value> {
    let failed = deadLetterTopic == nil ? nil : cursor.claims.first { $0.offsets == due }
    let (records, hint) = try await log.read(
      due, limit: failed == nil ? batchSize : 1, in: head, hint: due.lowerBound == cursor.next ? cursor.segment : 0)
    let (end, until) = (records.last.map { $0.mark.offset + 1 } ?? due.upperBound, log.now + lease.milliseconds)
    let isAlone = deadLetterTopic != nil && records.count == 1
    let attempts = isAlone ? min(failed?.attempts ?? 0, maxAttempts) + 1 : nil
    cursor.add(.init(offsets: due.lowerBound..<end, until: until, attempts: attempts), segment: hint)
    return TopicBatch(
      publications: topic.publications(records), missed: due.lowerBound..<(records.first?.mark.offset ?? end),
      isReset: cursor.isReset, token: "\(head.generation)-\(due.lowerBound)-\(end)-\(until)-\(checksum)",
      isDeadLetter: attempts ?? 0 > maxAttempts)
  }

  /// Notes that a batch is done, also after its lease has ended. Repeating the call is safe.
  public func acknowledge(_ token: String) async throws(StoreError) {
    try await settle(token) { $0.acknowledge($1, isHandled: true) }
  }

  /// Gives a batch back, so that it is delivered again after `retryDelay` instead of at the end of its lease.
  public func release(_ token: String) async throws(StoreError) {
    try await settle(token) { $0.release($1, failedAt: log.now) }
  }

  /// Gives back a batch that has not failed, so that another worker gets it at once.
  private func giveBack(_ batch: TopicBatch<Value>) async throws(StoreError) {
    try await settle(batch.token) { $0.release($1, failedAt: nil) }
  }

  /// Lets a batch's lease end `lease` from now. The token stays the same.
  ///
  /// - Returns: false if the batch was acknowledged, released, or given to another worker.
  public func renew(_ token: String) async throws(StoreError) -> Bool {
    try checkLease()
    var isHeld = false
    let hasCursor = try await settle(token) { isHeld = $0.renew($1, until: log.now + lease.milliseconds) }
    return hasCursor && isHeld
  }

  /// Forgets the consumer's position. Its next fetch starts at the oldest retained publication.
  public func delete() async throws(StoreError) { try await topic.cursors.remove(key) }

  /// Changes the cursor for a token's batch. Returns false if the consumer or the topic was deleted.
  @discardableResult
  private func settle(_ token: String, _ change: (inout ConsumerCursor, ConsumerCursor.Claim) -> Void)
    async throws(StoreError) -> Bool
  {
    let numbers = token.split(separator: "-").compactMap { UInt64($0) }
    guard numbers.count == 5, numbers[4] == checksum, numbers[1] < numbers[2] else {
      throw StoreError(
        .invalidInput,
        "\(token.debugDescription) is not a token of the consumer \(try key); give the token that came with the batch")
    }
    while let stored = try await topic.cursors.get(key), stored.value.generation == numbers[0] {
      await log.segments.compareClocks()
      var cursor = stored.value
      change(&cursor, .init(offsets: numbers[1]..<numbers[2], until: numbers[3]))
      guard cursor != stored.value, try await !replace(stored, by: cursor) else { return true }
    }
    return false
  }

  /// Writes the cursor, and returns false if another worker has changed it meanwhile.
  private func replace(_ stored: StoredValue<ConsumerCursor>?, by cursor: ConsumerCursor) async throws(StoreError)
    -> Bool
  {
    do { try await topic.cursors.set(key, cursor, if: stored.map { .hasVersion($0.version) } ?? .isAbsent) } catch {
      guard error.code == .conditionFailed else { throw error }
      return false
    }
    return true
  }
}
