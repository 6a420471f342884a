import ShoalCore

/// A stored value with its version and expiry time, as one member has it.
package struct StoredEntry: Sendable, Hashable {
  /// Nil for a removed entry. It is remembered for a while, so that members that were away learn of the removal.
  package var value: [UInt8]?
  /// Version of the entry's latest change. Each change in a partition gets a higher one.
  package var version: UInt64
  /// When the entry expires, on this member's clock; nil for never.
  package var end: Duration?
  package var traits: EntryFlags = []

  package init(value: [UInt8]?, version: UInt64, end: Duration? = nil, traits: EntryFlags = []) {
    (self.value, self.version, self.end, self.traits) = (value, version, end, traits)
  }

  /// Whether the entry is neither removed nor expired at an instant.
  func lives(at now: Duration) -> Bool {
    value != nil && (traits.contains(.wakesOwner) || end.map { now < $0 } ?? true)
  }
}

/// Options of an entry, or of a change to it.
package struct EntryFlags: OptionSet, Sendable, Hashable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// No options. In other modules, the literal `[]` costs a generic call.
  package static let ordinary: EntryFlags = []
  /// The entry stays after its expiry time, and its owner then notifies the application.
  package static let wakesOwner = EntryFlags(rawValue: 1)
  /// The entry may be removed to make room for others.
  package static let isEvictable = EntryFlags(rawValue: 2)
  /// The owner confirms the change before the other copies have it. This option is not stored with the entry.
  package static let isAnsweredAtOnce = EntryFlags(rawValue: 4)
  /// The entry was removed because it expired.
  package static let hasExpired = EntryFlags(rawValue: 8)
  /// The owner may confirm the change when a majority of the copies has it. This option is not stored with the entry.
  /// Calls carry it outside of the byte with the other options, since owners of earlier releases would store it.
  package static let isAnsweredByMajority = EntryFlags(rawValue: 1 << 7)
}

/// What a call asks of a store.
package enum StoreOperation: Sendable, Hashable {
  case get
  /// Reads an entry at any complete replica, without making sure that it is the latest.
  case getNearest
  /// Reads an entry at its owner, which waits only for a majority of the copies.
  case getByMajority
  /// Sets a value; nil removes it.
  case set([UInt8]?, life: Duration?, traits: EntryFlags = [], condition: StoreCondition)
  /// Runs a registered function of the application on the entry, at its owner.
  case update(StoreReadModifyWrite)
  /// Lists the entries of one partition that have changed since a position, or all entries. The call's key is the
  /// prefix of their keys.
  ///
  /// - Parameter waits: whether the owner holds its answer back until something changes.
  case list(after: StoreChangeCursor?, waits: Bool)
  /// Asks for the last version that two owners have in common after a network split.
  case compare(Lineage)
  /// Merges an entry from another side of a split. Both sides have all changes up to the version `after` in common.
  case merge(StoredEntry, after: UInt64)
  /// Removes an entry under a version above this one, so that all later changes in the partition get higher versions.
  case raise(above: UInt64)

  package var isChange: Bool {
    switch self {
    case .get, .getNearest, .getByMajority, .list, .compare: false
    case .set, .update, .merge, .raise: true
    }
  }

  /// Whether the owner may answer when a majority of the copies has confirmed, and not only when all have.
  var isAnsweredByMajority: Bool {
    switch self {
    case .set(_, _, let traits, _): traits.contains(.isAnsweredByMajority)
    case .update(let update): update.isAnsweredByMajority
    case .getByMajority: true
    case .get, .getNearest, .list, .compare, .merge, .raise: false
    }
  }

  /// This change or read, answered when a majority of the copies has confirmed. Other operations stay as they are.
  var answeredByMajority: StoreOperation {
    switch self {
    case .set(let value, let life, let traits, let condition):
      return .set(value, life: life, traits: traits.union(.isAnsweredByMajority), condition: condition)
    case .update(var update):
      update.isAnsweredByMajority = true
      return .update(update)
    case .get: return .getByMajority
    case .getNearest, .getByMajority, .list, .compare, .merge, .raise: return self
    }
  }

  /// Whether this is an application's call for a single entry.
  var isOfOneEntry: Bool {
    switch self {
    case .get, .getNearest, .getByMajority, .set, .update: true
    case .list, .compare, .merge, .raise: false
    }
  }
}

/// A change that the application carries out at the owner of an entry.
package struct StoreReadModifyWrite: Sendable, Hashable {
  /// Name under which members register the update.
  package let name: String
  package let argument: [UInt8]
  /// Whether the owner may confirm the change when a majority of the copies has it.
  package var isAnsweredByMajority = false

  package init(name: String, argument: [UInt8], isAnsweredByMajority: Bool = false) {
    self.name = name
    self.argument = argument
    self.isAnsweredByMajority = isAnsweredByMajority
  }
}

/// The condition of a compare-and-set: what must be true of an entry for a write to be applied.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum StoreCondition: Sendable, Hashable {
  /// No condition: the write is applied whether or not there is an entry.
  case always
  /// There is no entry under the key.
  case isAbsent
  /// The entry still has this version: it has not changed since it was read.
  case hasVersion(UInt64)

  func holds(for entry: StoredEntry?) -> Bool {
    switch self {
    case .always: true
    case .isAbsent: entry == nil
    case .hasVersion(let version): entry?.version == version
    }
  }
}

/// The outcome of a call to a store.
package enum StoreOutcome: Sendable, Hashable {
  /// The entry as it is now; nil when there is none. Its `end` is the time left until it expires.
  case found(StoredEntry?)
  /// The change was made. All copies in sync have it, unless the call asked for an earlier answer.
  case done(version: UInt64)
  /// An update was carried out and returned this answer.
  case replied([UInt8])
  case listed(StoreChangePage)
  /// The change was not made, and never will be.
  case notApplied(StoreRefusal)
  /// No answer has come: the change may have been made.
  case unknown
}

/// Why a call changed nothing, or a value could not be read.
package enum StoreRefusal: UInt8, Sendable, Hashable, CaseIterable {
  /// The entry does not meet the call's condition.
  case conditionFailed
  /// No member owns the key now, or the owner cannot be reached.
  case noOwner
  /// Only one member has a copy of the partition, but a change is confirmed only when two members have it.
  case tooFewCopies
  /// The owner has reached its memory limit.
  case full
  /// The owner is still taking over the partition: ask again.
  case notReady
  /// The member that was asked does not own the key: ask the owner.
  case notOwner
  /// The owner does not know the update, or cannot read its argument or the value.
  case notUnderstood
  /// The call is a repetition, and the owner cannot tell whether it was carried out: a restart has lost the results of
  /// calls.
  case forgotten

  /// Whether a refusal for this reason proves that earlier, unanswered attempts of the call changed nothing. It does
  /// when the owner looks for the results of earlier attempts before it refuses.
  var isCertain: Bool {
    switch self {
    case .conditionFailed, .tooFewCopies, .full, .notUnderstood: true
    case .noOwner, .notReady, .notOwner, .forgotten: false
    }
  }
  /// Whether the caller repeats a call that was refused for this reason, until the timeout of the call.
  package var isPassing: Bool {
    switch self {
    case .conditionFailed, .full, .notUnderstood, .forgotten: false
    case .tooFewCopies, .noOwner, .notReady, .notOwner: true
    }
  }
}

/// Identifies a call to a store: the member that makes the call, and the call's number at that member.
package struct StoreCallID: Sendable, Hashable {
  let caller: NodeID
  let number: UInt64
}
