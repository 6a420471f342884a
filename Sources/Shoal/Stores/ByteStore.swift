import Logging
import ShoalCore
public import ShoalStore

/// A value from a store, with its version.
public struct StoredValue<Value: Sendable>: Sendable {
  /// The value that was set.
  public let value: Value
  /// Increases with every write. Pass it to `set(if: .hasVersion(…))` for a compare-and-set, or to other systems as a
  /// fencing token.
  public let version: UInt64
  /// The entry's remaining time to live (TTL); nil when it does not expire.
  public let timeLeft: Duration?
  /// Whether the entry was set with a due time. When that time comes, the member that owns its key passes it to
  /// `handleDue`, instead of removing it.
  var wakesOwner = false

  /// Creates an entry as a store returns it, for tests without a cluster.
  public init(value: Value, version: UInt64, timeLeft: Duration? = nil) {
    self.value = value
    self.version = version
    self.timeLeft = timeLeft
  }
}

extension StoredValue: Equatable where Value: Equatable {}

extension StoredValue<[UInt8]> {
  /// Reads an entry that its owner has sent. The `end` of this entry is the time that it has left.
  init(_ entry: StoredEntry) {
    self.init(value: entry.value ?? [], version: entry.version, timeLeft: entry.end)
    wakesOwner = entry.traits.contains(.wakesOwner)
  }
}

/// The entries of a store as bytes, as programs in other languages see them.
public struct ByteStore: Sendable {
  /// The store's name. Entries of other stores are not visible.
  public let name: String
  /// Timeout of each call, including everything that the call waits for. Default 14 s, which outlasts the failover
  /// of a paused coordinator. A listing gets this time for each request to an owner, so that it can read a store of any
  /// size.
  public var timeout: Duration = .seconds(14)
  /// Whether entries that are set through this `ByteStore` may be evicted when their owner needs room, beginning with
  /// entries that have not been used recently. Default false: a full owner refuses new entries.
  public var isEvictable = false
  /// Which replicas must acknowledge (confirm) a write before it returns. Default `.allCopies`.
  public var confirmation = Confirmation.allCopies
  /// Whether a write returns only when the replicas (copies) on other members have acknowledged it. Default true. False
  /// is the same as `confirmation` set to `.owner`.
  public var awaitsCopies: Bool {
    get { confirmation != .owner }
    set { if newValue != awaitsCopies { confirmation = newValue ? .allCopies : .owner } }
  }
  let driver: any StoreAccessProvider

  /// The replicas that must acknowledge (confirm) a write before it returns to its caller.
  ///
  /// With `.majority`, a read also waits only for a majority, and so does a write whose condition fails. Otherwise both
  /// wait until all replicas have the value that they have seen.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Confirmation: Sendable, Hashable, CaseIterable {
    /// All replicas (copies). The write survives as long as one of them lives. When one of them dies or hangs, writes
    /// wait for about three seconds.
    case allCopies
    /// More than half of the replicas, such as two of three. One slow or dead member delays only calls for the keys
    /// that it owns, and a partition's first `.majority` call in ten minutes.
    ///
    /// The write survives the loss of one of three replicas. With a quorum, a partition whose owner and one more
    /// replica are away waits for one of them, if it has had a majority call in the last ten minutes. With two replicas,
    /// the default of `placement.copies`, this is the same as `allCopies`.
    case majority
    /// The member that owns the key. It gathers writes for up to 2 ms before it sends them to the other replicas. The
    /// write is lost if this member dies right afterwards. An `EntryUpdate` waits for all replicas in this case, too.
    case owner
  }

  /// The replica that answers a read.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum ReadSource: String, Sendable, Hashable, CaseIterable {
    /// The owner of the key. The read sees every acknowledged write.
    case owner
    /// The nearest replica: this member's own, or one in its zone, in its region, or in the nearest other region. If it
    /// does not answer within a second, the owner is asked.
    ///
    /// The value may be stale, for as long as the replica is cut off from the owner. It may also be that of a write
    /// that is not acknowledged yet, and is lost later.
    case nearest
  }

  /// Options of the entries that are set through this `ByteStore`.
  var traits: EntryFlags { isEvictable ? .isEvictable : .ordinary }

  /// The operation that reads an entry at its owner.
  var read: StoreOperation { confirmation == .majority ? .getByMajority : .get }

  /// Longest value, in bytes: 1 MiB. Longer values are refused.
  public static let valueLimit = 1 << 20
  /// Longest key, in bytes. Longer keys are refused.
  public static let keyLimit = 512

  /// The value under a key; nil when there is none.
  public func get(_ key: String) async throws(StoreError) -> StoredValue<[UInt8]>? {
    try await get(key, from: .owner)
  }

  /// The value under a key, from the chosen replica; nil when there is none. With `.nearest` it may be stale.
  public func get(_ key: String, from source: ReadSource) async throws(StoreError) -> StoredValue<[UInt8]>? {
    try await call(read(from: source), on: key).value
  }

  func read(from source: ReadSource) -> StoreOperation { source == .owner ? read : .getNearest }

  /// Sets the value under a key; see `Store.set`.
  @discardableResult
  public func set(
    _ key: String, _ value: [UInt8], expiresAfter life: Duration? = nil, if condition: StoreCondition = .always
  ) async throws(StoreError) -> UInt64 {
    try await set(key, value, life, traits: traits, if: condition)
  }

  func set(
    _ key: String, _ value: [UInt8], _ life: Duration?, traits: EntryFlags, if condition: StoreCondition
  ) async throws(StoreError) -> UInt64 {
    try await call(write(key, value, life, traits: traits, if: condition), on: key).version(of: key)
  }

  /// Removes the entry under a key; see `Store.remove`.
  public func remove(_ key: String, if condition: StoreCondition = .always) async throws(StoreError) {
    _ = try await call(write(key, nil, nil, traits: [], if: condition), on: key).version(of: key)
  }

  /// The operation that sets an entry, or removes it if the value is nil.
  func write(
    _ key: String, _ value: [UInt8]?, _ life: Duration?, traits: EntryFlags, if condition: StoreCondition
  ) throws(StoreError) -> StoreOperation {
    if let value, value.count > Self.valueLimit {
      throw StoreError(
        .invalidInput, "the value for \(key) has \(value.count) bytes, but the limit is \(Self.valueLimit)")
    }
    let traits = EntryFlags(rawValue: traits.rawValue | confirmation.traits.rawValue)
    return .set(value, life: life, traits: traits, condition: condition)
  }

  private static func check(_ text: String, _ what: String, in range: ClosedRange<Int>) throws(StoreError) {
    guard range.contains(text.utf8.count) else {
      throw StoreError(
        .invalidInput,
        "\(what) must have \(range.lowerBound) to \(range.upperBound) bytes, but has \(text.utf8.count)")
    }
    guard WireTextValidator.isValid(text) else {
      throw StoreError(.invalidInput, "\(what) must not contain control characters, but is \(text.debugDescription)")
    }
  }

  func call(
    _ operation: StoreOperation, on key: String, partition: Int? = nil
  ) async throws(StoreError) -> StoreOutcome {
    try validate(operation, on: key)
    let outcome = try await driver.call(operation, on: key, partition: partition, of: name, timeout: timeout)
    try outcome.requireSuccess(of: operation, on: key)
    return outcome
  }

  func validate(_ operation: StoreOperation, on key: String) throws(StoreError) {
    try Self.check(name, "a store's name", in: 1...128)
    guard !name.utf8.contains(UInt8(ascii: "/")) else {
      throw StoreError(.invalidInput, "the store name \(name) must not contain \"/\"")
    }
    try Self.check(key, "a key", in: 0...Self.keyLimit)
    if case .update(let update) = operation { try Self.check(update.name, "an update's name", in: 0...Self.keyLimit) }
  }
}

extension StoreOutcome {
  /// The entry that a read has found.
  var value: StoredValue<[UInt8]>? {
    guard case .found(let entry?) = self, entry.value != nil else { return nil }
    return StoredValue(entry)
  }

  /// The version that a write has made.
  func version(of key: String) throws(StoreError) -> UInt64 {
    guard case .done(let version) = self else { throw StoreError(.unknown, "the reply for \(key) cannot be decoded") }
    return version
  }

  func requireSuccess(of operation: StoreOperation, on key: String) throws(StoreError) {
    switch self {
    case .notApplied(let refusal): throw StoreError(refusal, key: key)
    case .unknown where !operation.isChange: throw StoreError(.noOwner, key: key)
    case .unknown:
      throw StoreError(
        .unknown, "the write of \(key) was not acknowledged, and may have been applied; read the key before you retry")
    default: break
    }
  }
}

extension ByteStore.Confirmation {
  /// Options of a write that is acknowledged in this way.
  var traits: EntryFlags {
    switch self {
    case .allCopies: .ordinary
    case .majority: .isAnsweredByMajority
    case .owner: .isAnsweredAtOnce
    }
  }
}

extension ByteStore {
  /// Logs that a value cannot be read as the type that this program expects, once for each key.
  package func noteUnreadable(_ key: String, _ reason: String) {
    guard driver.unreadableEntries.insert(key, of: name) else { return }
    driver.reporter.logger.warning(
      "cannot decode a store entry; another release of this service may have written it",
      metadata: ["store": "\(name)", "key": "\(key)", "reason": "\(reason)"])
  }
}
