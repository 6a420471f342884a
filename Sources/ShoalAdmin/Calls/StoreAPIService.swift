#if Tools
package import Shoal

/// The entries of stores, for programs in any language.
package struct StoreAPIService: Sendable {
  /// Size at which a page of a list ends, in bytes. It leaves room below the 4 MiB that gRPC clients accept.
  private static let pageBytes = 4_000_000
  /// Size of the first batch of a whole list, and the smallest size of later batches, in bytes.
  private static let batchBytes = 500_000
  /// Number of batches into which a long list is divided. Each batch reads the whole store once.
  private static let batchCount = 8

  let mesh: Mesh

  /// The store with this name.
  ///
  /// - Parameter members: the members that must have a change before it returns.
  package func store(_ name: String, confirmedBy members: WriteAckLevelName = .all) throws(AdminFailure) -> ByteStore {
    try mesh.requireJoined()
    var store = mesh.store(name)
    store.confirmation = members.confirmation
    return store
  }

  /// One page of the entries of a store.
  ///
  /// - Parameter size: maximum number of entries. Nil: as many as fit, sorted by key.
  package func page(
    of store: ByteStore, under prefix: String, size: Int?, token: String?, withValues: Bool = false
  ) async throws(StoreError) -> StoreEntryListReport {
    let page = try await listing(of: store, under: prefix, withValues: withValues).page(
      size: size, byteLimit: Self.pageBytes, token: token)
    return StoreEntryListReport(entries: page.items.map(StoreEntryListReport.Entry.init), nextPageToken: page.nextToken)
  }

  /// The beginning of a list of all entries, sorted by key. Only a part of the list is in memory at a time.
  func firstBatch(of store: ByteStore, under prefix: String, withValues: Bool) async throws(StoreError)
    -> StoreEntryListPage
  {
    try await batch(
      of: listing(of: store, under: prefix, withValues: withValues), after: nil, byteLimit: Self.batchBytes)
  }

  private func batch(of listing: Listing, after token: String?, byteLimit: Int) async throws(StoreError)
    -> StoreEntryListPage
  {
    let page = try await listing.page(size: nil, byteLimit: byteLimit, token: token)
    var batch = StoreEntryListPage(items: page.items)
    if let token = page.nextToken {
      let limit = max(byteLimit, page.bytesRead / Self.batchCount)
      batch.following = { try await self.batch(of: listing, after: token, byteLimit: limit) }
    }
    return batch
  }

  fileprivate typealias Listing = StoreEntryPaginator<(bytes: Int32, timeLeft: Double?, value: [UInt8]?)>

  private func listing(of store: ByteStore, under prefix: String, withValues: Bool) -> Listing {
    Listing(of: store, under: prefix) { entry in
      let value = withValues ? entry.value : nil
      return ((Int32(clamping: entry.value.count), entry.timeLeft.map { $0 / .seconds(1) }, value), value?.count ?? 0)
    }
  }
}

/// A part of a list of entries.
struct StoreEntryListPage: Sendable {
  fileprivate let items: [StoreAPIService.Listing.Item]
  /// Reads the next part; nil at the end of the list.
  fileprivate(set) var following: (@Sendable () async throws -> StoreEntryListPage)?

  var entries: some Sequence<StoreEntryListReport.Entry> { items.lazy.map(StoreEntryListReport.Entry.init) }
}

extension StoreEntryListReport.Entry {
  fileprivate init(_ item: StoreAPIService.Listing.Item) {
    self.init(key: item.key, version: item.version, bytes: Int(item.digest.bytes), timeLeft: item.digest.timeLeft)
    guard let value = item.digest.value else { return }
    text = String(validating: value, as: UTF8.self)
    base64 = text == nil ? TerminalText.base64(value) : nil
  }
}
#endif
