#if Tools
/// The entries of a store, without their values. Answer to `GET /v1/stores/{store}/entries`.
package struct StoreEntryListReport: Codable, Sendable, Hashable {
  package struct Entry: Codable, Sendable, Hashable {
    package var key: String
    package var version: UInt64
    /// Length of the value, in bytes.
    package var bytes: Int
    /// How long the entry stays, in seconds. Absent in JSON for an entry that stays for ever.
    package var timeLeft: Double?
  }

  /// The entries. A whole list is sorted by key.
  package var entries: [Entry]
  /// The token for the next page. Absent in JSON on the last page.
  package var nextPageToken: String?
}
#endif
