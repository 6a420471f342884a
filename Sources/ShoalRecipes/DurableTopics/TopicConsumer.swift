public import Shoal

/// Consecutive publications that one worker has until it acknowledges them, or until its lease ends.
public struct TopicBatch<Value: Codable & Sendable>: Sendable {
  /// The publications, in order. It is empty only if `missed` is not.
  public let publications: [DurablePublication<Value>]
  /// The offsets just before `publications` that the topic no longer has; usually empty.
  public let missed: Range<UInt64>
  /// Whether the consumer has started over, because the topic has lost data and uses offsets again.
  public let isReset: Bool
  /// Identifies the batch in `acknowledge` and `release`, on any member.
  public let token: String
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
  /// How long a worker has a batch. An unacknowledged batch is delivered again afterwards. Default 30 s, 1 s to 1 day.
  public var lease: Duration = .seconds(30)
  /// The number of batches that all workers together may hold. Default 1, which keeps the order; up to 1,000. With more,
  /// workers run in parallel, and a repeated batch can arrive after later ones.
  public var maxInFlight: Int = 1

  private var log: StoredLog { topic.log }
  private var key: String {
    get throws(StoreError) {
      try StoredLog.check(log.name, of: "durable topic")
      try StoredLog.check(name, of: "consumer")
      return "\(log.name)/\(name)"
    }
  }

  /// A checksum of the names, with which each token of this consumer ends.
  private var checksum: UInt64 { UInt64("\(log.name)/\(name)".utf8.reduce(0) { ($0 ^ UInt32($1)) &* 16_777_619 }) }

  /// Passes each batch to a handler, and acknowledges it when the handler returns. Waits while stores are unavailable.
  ///
  /// Returns when the task is cancelled, its service shuts down gracefully, or the member stops.
  ///
  /// - Throws: the handler's error, after releasing the batch; `StoreError` if waiting cannot help.
  public func run(_ handler: (TopicBatch<Value>) async throws -> Void) async throws {
    while let batch = try await nextBatch() {
      do { try await handler(batch) } catch {
        try? await release(batch.token)
        if error is CancellationError, Task.isCancelled { return }
        throw error
      }
      try await persistently { try await acknowledge(batch.token) }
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
    guard (.seconds(1) ... .seconds(86_400)).contains(lease) else {
      throw StoreError(.invalidInput, "lease is \(lease), but must be 1 s to 1 day")
    }
    let (queue, end) = (WaitQueue("consumer/\(try key)", on: log.node), log.clock.now + wait)
    guard let turn = try? await queue.waitForTurn(atMost: (wait, log.clock)) else { return nil }
    defer { turn.end() }
    while !Task.isCancelled {
      let (batch, obstacle) = try await claim()
      if let batch {
        guard Task.isCancelled else { return batch }
        try await release(batch.token)
      } else if let obstacle {
        guard log.clock.now < end else { break }
        try await obstacle.store.waitForChange(
          of: obstacle.key, from: obstacle.version, atMost: min(obstacle.patience, end - log.clock.now))
      }
    }
    return nil
  }

  /// Tries once to take a batch. Returns neither a batch nor an obstacle if another worker was faster.
  private func claim() async throws(StoreError) -> (TopicBatch<Value>?, Obstacle?) {
    let stored = try await topic.cursors.get(key)
    let (head, version) = try await log.head()
    var cursor = if let stored { stored.value.following(head) } else { try await newCursor(in: head) }
    let time = log.now
    let (due, leases) = (cursor.due(in: head, at: time), cursor.claims.map(\.until).filter { $0 > time })
    let batch = due.isEmpty || leases.count >= maxInFlight ? nil : try await take(due, of: head, with: &cursor)
    if cursor != stored?.value { return (try await replace(stored, by: cursor) ? batch : nil, nil) }
    // Only one entry is watched, so the other one is read again after 5 s at the latest.
    let patience = Duration.milliseconds(min((leases.min() ?? .max) - time, 5_000))
    guard leases.count < maxInFlight else { return (nil, (topic.cursors.bytes, try key, stored?.version, patience)) }
    return (nil, (log.heads.bytes, log.name, version, patience))
  }

  private func newCursor(in head: LogHead) async throws(StoreError) -> ConsumerCursor {
    let oldest = try await log.read(0..<head.nextOffset, limit: 1, in: head).records.first
    return ConsumerCursor(generation: head.generation, next: oldest?.mark.offset ?? head.nextOffset)
  }

  /// Reads a batch from the beginning of a range, and notes its lease in the cursor.
  private func take(
    _ due: Range<UInt64>, of head: LogHead, with cursor: inout ConsumerCursor
  ) async throws(StoreError) -> TopicBatch<Value> {
    let (records, hint) = try await log.read(
      due, limit: batchSize, in: head, hint: due.lowerBound == cursor.next ? cursor.segment : 0)
    let (end, until) = (records.last.map { $0.mark.offset + 1 } ?? due.upperBound, log.now + lease.milliseconds)
    cursor.add(.init(offsets: due.lowerBound..<end, until: until), segment: hint)
    return TopicBatch(
      publications: topic.publications(records), missed: due.lowerBound..<(records.first?.mark.offset ?? end),
      isReset: cursor.isReset, token: "\(head.generation)-\(due.lowerBound)-\(end)-\(until)-\(checksum)")
  }

  /// Notes that a batch is done, also after its lease has ended. Repeating the call is safe.
  public func acknowledge(_ token: String) async throws(StoreError) { try await settle(token) { $0.acknowledge($1) } }

  /// Gives a batch back, so that it is delivered again before its lease ends.
  public func release(_ token: String) async throws(StoreError) { try await settle(token) { $0.release($1) } }

  /// Forgets the consumer's position. Its next fetch starts at the oldest retained publication.
  public func delete() async throws(StoreError) { try await topic.cursors.remove(key) }

  private func settle(_ token: String, _ change: (inout ConsumerCursor, ConsumerCursor.Claim) -> Void)
    async throws(StoreError)
  {
    let numbers = token.split(separator: "-").compactMap { UInt64($0) }
    guard numbers.count == 5, numbers[4] == checksum, numbers[1] < numbers[2] else {
      throw StoreError(
        .invalidInput,
        "\(token.debugDescription) is not a token of the consumer \(try key); give the token that came with the batch")
    }
    while let stored = try await topic.cursors.get(key), stored.value.generation == numbers[0] {
      var cursor = stored.value
      change(&cursor, .init(offsets: numbers[1]..<numbers[2], until: numbers[3]))
      guard cursor != stored.value, try await !replace(stored, by: cursor) else { return }
    }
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
