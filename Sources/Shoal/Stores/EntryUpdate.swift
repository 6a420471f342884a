import ShoalStore

/// An atomic read-modify-write of a store entry that runs at the owner of its key, such as counting, adding to a list
/// or taking from a budget.
///
/// ```swift
/// struct Take: EntryUpdate {
///   var count: Int
///   func apply(to stock: inout UpdatedEntry<Int>) -> Bool {
///     guard let left = stock.value, left >= count else { return false }
///     stock.value = left - count
///     return true
///   }
/// }
/// configuration.handlers.onUpdate(Take.self)          // on all members
/// let isTaken = try await stocks.update("apples", Take(count: 3))
/// ```
/// An owner without the handler, such as an agent or a service of an older release, leaves the update to the caller.
/// That is equally safe, but slow where many members write to one key.
///
/// The updates of one key run one after the other, each on the result of the one before, so several members can change
/// one entry at once. Each update takes effect once, even when the owner dies meanwhile and another member takes over.
public protocol EntryUpdate<Value, Answer>: Codable, Sendable {
  /// The type of the entry's value.
  associatedtype Value: Codable & Sendable & Equatable
  /// The type of the answer that the caller gets.
  associatedtype Answer: Codable & Sendable

  /// Changes the entry. Runs at the owner, or at the caller when the owner has no handler. Return quickly, because
  /// other updates wait. If the entry was set meanwhile, the function is called again for the same update, and only the
  /// last result counts.
  func apply(to entry: inout UpdatedEntry<Value>) -> Answer
}

/// An entry of a store, as the function `apply(to:)` of an `EntryUpdate` gets and changes it.
public struct UpdatedEntry<Value: Sendable>: Sendable {
  /// The entry's value; nil when there is no entry. Set it to nil to remove the entry.
  public var value: Value?
  /// The entry's remaining time to live (TTL); nil when it does not expire.
  public var timeLeft: Duration?

  /// Creates an entry, to test an update without a cluster.
  public init(value: Value? = nil, timeLeft: Duration? = nil) {
    self.value = value
    self.timeLeft = timeLeft
  }
}

/// An entry of a store that was written on both sides of a network partition.
public struct EntryConflict<Value: Sendable>: Sendable {
  /// The value on the side of the network partition that wrote the entry last, by the clocks of the owners; nil when
  /// that side removed the entry.
  public let later: Value?
  /// The value on the side of the network partition that wrote the entry first; nil when that side removed the entry.
  public let earlier: Value?

  /// Creates a conflict, to test a rule of `onConflict` without a cluster.
  public init(later: Value?, earlier: Value?) {
    self.later = later
    self.earlier = earlier
  }
}

extension EntryUpdate {
  /// Applies the update to an entry whose value is still encoded.
  func apply(to bytes: inout UndecodedStoreEntry, by serializer: any MessageSerializer) throws -> Answer {
    var entry = UpdatedEntry<Value>(
      value: try bytes.value.map { try serializer.decode(Value.self, from: $0) }, timeLeft: bytes.timeLeft)
    let former = entry.value
    let answer = apply(to: &entry)
    if entry.value != former {
      bytes.value = try entry.value.map { try serializer.encode($0, inPlaceOf: bytes.value, former) }
    }
    bytes.timeLeft = entry.timeLeft
    return answer
  }
}
