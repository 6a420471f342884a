#if Tools
package import Shoal

/// One event of `GET /v1/stores/{store}/changes`.
package struct StoreChangeReport: Codable, Sendable, Hashable {
  /// `set`, `removed`, or `complete` when all entries from before the request have been reported. `stale` when
  /// an owner does not answer, and `fresh` once all changes of the meantime have been reported.
  package var kind: String
  /// The entry's key. Present when `kind` is `set` or `removed`.
  package var key: String?
  /// The entry's version. Present only when `kind` is `set`, like all fields below.
  package var version: UInt64?
  /// How long the entry stays, in seconds. Absent for an entry that stays for ever.
  package var timeLeft: Double?
  /// The value when it is UTF-8.
  package var text: String?
  /// The value in base64 when it is not UTF-8.
  package var base64: String?

  package init(isStale: Bool) { kind = isStale ? "stale" : "fresh" }

  package init(_ change: StoreChange<[UInt8]>) {
    switch change {
    case .set(let key, let entry):
      kind = "set"
      (self.key, version) = (key, entry.version)
      timeLeft = entry.timeLeft.map { $0 / .seconds(1) }
      text = String(validating: entry.value, as: UTF8.self)
      base64 = text == nil ? TerminalText.base64(entry.value) : nil
    case .removed(let key):
      kind = "removed"
      self.key = key
    case .caughtUp: kind = "complete"
    }
  }
}
#endif
