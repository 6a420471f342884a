import ShoalCore
import ShoalStore

/// Handlers for updates and conflicts of entries in stores.
extension MessageHandlers {
  /// Carries out updates of one type on entries that this member owns; see `EntryUpdate`. Register the type on all
  /// members before they start. Where an owner has no handler, callers have to apply the updates themselves, which is
  /// slower.
  public mutating func onUpdate<Update: EntryUpdate>(_ type: Update.Type) {
    let serializer = serializer
    setUpdateHandler(named: resolve(nil, of: type)) { bytes, argument in
      let update = try Self.decode(type, from: argument, by: serializer)
      return try serializer.encode(update.apply(to: &bytes, by: serializer))
    }
  }

  /// Resolves conflicts in a store: entries that were written on both sides of a network partition, in a cluster
  /// without a quorum. Without a rule, the last write wins.
  ///
  /// ```swift
  /// configuration.handlers.onConflict(in: "carts", of: Cart.self) { conflict in          // on all members
  ///   (conflict.later ?? Cart()).union(conflict.earlier ?? Cart())
  /// }
  /// ```
  /// - Parameter decide: returns the value to keep; nil removes the entry. Runs at the entry's owner, once for each
  ///   conflict unless a member fails meanwhile. It also runs for an entry that is new on one side, if the other side
  ///   had no member that knew the entry. Fields of JSON objects that `Value` does not know are kept.
  public mutating func onConflict<Value: Codable & Sendable>(
    in store: String, of type: Value.Type, _ decide: @escaping @Sendable (EntryConflict<Value>) -> Value?
  ) {
    let serializer = serializer
    setUpdateHandler(named: Self.conflictRule(of: store)) { bytes, argument in
      func value(_ bytes: [UInt8]?) throws -> Value? {
        try bytes.map { try Self.decode(type, from: $0, by: serializer) }
      }
      let change = try SplitBrainChange(argument)
      let (stored, merged) = (try value(bytes.value), try value(change.value))
      let conflict =
        change.isLater ? EntryConflict(later: merged, earlier: stored) : EntryConflict(later: stored, earlier: merged)
      if bytes.value == nil { bytes.timeLeft = change.life }
      // Fields that only another release knows are kept, from the later side where both sides have them.
      let sides = [(bytes.value, stored), (change.value, merged)]
      bytes.value = try decide(conflict).map {
        try serializer.encode($0, inPlaceOf: change.isLater ? sides.reversed() : sides)
      }
      return []
    }
  }

  /// The name under which the rule of `onConflict` is registered. No type can have this name.
  static func conflictRule(of store: String) -> String { "conflict in \(store)" }
}
