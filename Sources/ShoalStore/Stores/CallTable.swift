import ShoalCore

/// The calls to stores that this member has made and that have not ended, by number.
struct CallTable {
  private var calls: [SerialNumber: OutgoingStoreCall] = [:]
  private var next: UInt64 = 1
  private var oldestChange: UInt64 = 1

  var isEmpty: Bool { calls.isEmpty }
  var numbers: [UInt64] { calls.keys.map(\.raw).sorted() }

  subscript(number: UInt64) -> OutgoingStoreCall? {
    get { calls[SerialNumber(number)] }
    set {
      guard let place = calls.index(forKey: SerialNumber(number)) else { return }
      if let newValue { calls.values[place] = newValue } else { calls.remove(at: place) }
    }
  }

  mutating func remove(_ number: UInt64) -> OutgoingStoreCall? { calls.removeValue(forKey: SerialNumber(number)) }

  mutating func append(_ call: OutgoingStoreCall) -> UInt64 {
    calls[SerialNumber(next)] = call
    next += 1
    return next - 1
  }

  /// Finds the oldest call that makes a change. All calls with lower numbers have ended, or change nothing.
  mutating func findOldestChange() -> UInt64 {
    while oldestChange < next, self[oldestChange]?.operation.isChange != true { oldestChange += 1 }
    return oldestChange
  }
}

/// A call to a store that this member makes.
struct OutgoingStoreCall {
  /// Identifies the call when its outcome is reported; nil for calls of the stores themselves, which merge or fetch
  /// entries.
  let token: UInt64?
  /// The entry's key with its store, as `STORE/KEY`.
  let key: EntryKey
  /// The partition to call; nil for the partition in which the key lies.
  let partition: Int?
  /// The member to call; nil for the owner of the partition.
  var member: NodeID?
  let operation: StoreOperation
  let begun: Duration
  let deadline: Duration
  /// How many times the call has been sent so far.
  var sendings: UInt64 = 0
  /// The member that was asked to carry out the call and has not answered yet; nil when there is none.
  var asked: NodeID?
  /// When the call was last sent; nil when that message may have been lost.
  var askedAt: Duration?
  /// When the call is sent again if it has not ended by then.
  var againAt = Duration.zero
  /// Whether an owner may have carried out the call although no answer arrived.
  var isDoubtful = false
  /// When the call was first sent to an owner that may have carried it out.
  var sentAt = Duration.zero
  /// The version of this member's partition map at `sentAt`.
  var firstMap: PlacementMap.Version?
  /// Why the call was not carried out so far.
  var refusal = StoreRefusal.noOwner

  /// Time after which a change is no longer sent again. Owners recognize repeated calls for `memoryOfCalls`, and a
  /// message may be under way for some seconds.
  private static let repeatTime = LocalReplica.memoryOfCalls - .seconds(10)

  /// Whether an owner may no longer recognize this change when it is sent again, and would make it twice.
  func isTooOldToRepeat(at now: Duration) -> Bool {
    operation.isChange && isDoubtful && now >= sentAt + Self.repeatTime
  }

  /// Makes a read go to the owner from now on, because the nearest replica has not answered it. Returns false for other
  /// calls.
  mutating func turnToOwner() -> Bool { operation == .getNearest && member.take() != nil }

  /// The outcome that the caller gets if the call times out now.
  var lastOutcome: StoreOutcome { operation.isChange && (isDoubtful || asked != nil) ? .unknown : .notApplied(refusal) }
}
