#if Tools
package import Shoal

/// `GET /v1/stores`: the stores that have entries, sorted by name.
package struct StoreListReport: Codable, Sendable, Hashable {
  package var stores: [StoreSummary]
}

/// The entries of a store. Answer to `GET /v1/stores/{store}/entries`.
package struct StoreEntryListReport: Codable, Sendable, Hashable {
  package struct Entry: Codable, Sendable, Hashable {
    package var key: String
    package var version: UInt64
    /// Length of the value, in bytes.
    package var bytes: Int
    /// How long the entry stays, in seconds. Absent in JSON for an entry that stays for ever.
    package var timeLeft: Double?
    /// The value, if the request has asked for it and it is UTF-8.
    package var text: String?
    /// The value, if the request has asked for it and it is not UTF-8.
    package var base64: String?
  }

  /// The entries. A whole list is sorted by key.
  package var entries: [Entry]
  /// The token for the next page. Absent in JSON on the last page.
  package var nextPageToken: String?
}
#endif
