/// One page of the entries of a store; see `Store.page`.
public struct EntryPage<Value: Sendable>: Sendable {
  /// The entries, with their keys. Keys are told apart by their bytes, as the store does.
  public let entries: [(key: String, entry: StoredValue<Value>)]
  /// The page token for the next page; nil on the last page.
  public let nextPageToken: String?
}

extension Store {
  /// One page of the entries whose keys begin with a prefix, for stores that are too large to read at once.
  ///
  /// ```swift
  /// var token: String?
  /// repeat {
  ///   let page = try await sessions.page(under: "user:", token: token)
  ///   for (key, entry) in page.entries { … }
  ///   token = page.nextPageToken
  /// } while token != nil
  /// ```
  /// An entry that exists during the whole listing is on exactly one page. Entries are in no particular order. Entries
  /// that cannot be read as `Value` are left out and logged, once for each key.
  ///
  /// - Parameters:
  ///   - prefix: what the keys begin with; equal for all pages of a listing.
  ///   - size: maximum number of entries, 1 or more. Default 1,000. A page also ends at about 4 MiB, so only a missing
  ///     `nextPageToken` marks the end. Each page reads at least one whole partition, so small pages are slow.
  ///   - token: `nextPageToken` of the page before, from any member; nil for the first page. Tokens do not expire.
  /// - Throws: `StoreError` when an owner cannot be reached, and with code `.invalidInput` for a wrong size or token.
  public func page(
    under prefix: String = "", size: Int = 1_000, token: String? = nil
  ) async throws(StoreError) -> EntryPage<Value> {
    let page = try await bytes.page(under: prefix, size: size, token: token)
    return EntryPage(
      entries: page.entries.compactMap { key, entry in decodeOrNote(entry, of: key).map { (key, $0) } },
      nextPageToken: page.nextPageToken)
  }
}

extension ByteStore {
  /// Approximate size at which a page with values ends, in bytes.
  private static let pageBytes = 4 << 20

  /// One page of the entries whose keys begin with a prefix; see `Store.page`.
  public func page(
    under prefix: String = "", size: Int = 1_000, token: String? = nil
  ) async throws(StoreError) -> EntryPage<[UInt8]> {
    let listing = StoreEntryPaginator(of: self, under: prefix) { (digest: $0, bytes: $0.value.count) }
    let page = try await listing.page(size: size, byteLimit: Self.pageBytes, token: token)
    return EntryPage(entries: page.items.map { ($0.key, $0.digest) }, nextPageToken: page.nextToken)
  }
}
