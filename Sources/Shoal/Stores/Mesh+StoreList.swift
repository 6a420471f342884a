import ShoalStore

/// The size of a store, without its replicas.
package struct StoreSummary: Codable, Sendable, Hashable {
  package let name: String
  package var entries = 0
  /// The length of all keys and values.
  package var bytes = 0
}

extension Mesh {
  /// Lists the stores that have entries, sorted by name. This reads all entries of the cluster.
  package func storeSummaries() async throws(StoreError) -> [StoreSummary] {
    // The number of partitions is certain only when an owner has answered.
    let stores = storeAccess
    try await stores.learnPartitions()
    let first = try await stores.summaries(in: 0)
    let others = try await concurrently(1..<max(1, stores.placements.map.partitions.count), limit: 8) {
      partition throws(StoreError) in try await stores.summaries(in: partition)
    }
    return StoreSummary.sums(of: first + others.joined())
  }
}

extension StoreAccessProvider {
  fileprivate func summaries(in partition: Int) async throws(StoreError) -> [StoreSummary] {
    var (sizes, position) = ([EntryKey: Int](), StoreChangeCursor?.none)
    while true {
      let outcome = try await call(
        .list(after: position, waits: false), on: "", partition: partition, of: "",
        timeout: ByteStore(name: "", driver: self).timeout)
      if case .notApplied(.notUnderstood) = outcome {
        throw StoreError(.notUnderstood, "a server of release 0.6 lists the stores only for itself; ask a server")
      }
      guard case .listed(let page) = outcome else { throw StoreError(.noOwner, key: "") }
      // An entry that changes meanwhile comes again.
      for item in page.items { sizes[item.key] = item.entry.value.map { $0.count + item.key.name.utf8.count } }
      guard !page.isWhole, !Task.isCancelled else { break }
      position = page.position
    }
    guard !Task.isCancelled else { throw StoreError(.stopped, "the listing of stores was cancelled") }
    return StoreSummary.sums(of: sizes.map { StoreSummary(name: $0.store, entries: 1, bytes: $1) })
  }
}

extension StoreSummary {
  /// Adds up the summaries of each store. Stores are told apart by the bytes of their names.
  fileprivate static func sums(of parts: [StoreSummary]) -> [StoreSummary] {
    let sums = Dictionary(parts.lazy.map { (Array($0.name.utf8), $0) }) {
      StoreSummary(name: $0.name, entries: $0.entries + $1.entries, bytes: $0.bytes + $1.bytes)
    }
    return sums.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
  }
}
