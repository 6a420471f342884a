import ShoalStore
import Synchronization

/// Lists the entries of a store in parts of bounded size, and keeps no state between the parts.
///
/// Owners list a partition in the order of its changes, in which an entry moves when it is changed. So each part reads
/// whole partitions, and keeps the entries with the smallest keys after the last key of the part before.
///
/// `Digest` is what the reader keeps of an entry, such as its value or only the value's length.
package struct StoreEntryPaginator<Digest: Sendable>: Sendable {
  package struct Item: Sendable {
    package let key: String
    package let digest: Digest
    package let version: UInt64
    /// Size of the key and the digest, with `itemBytes` added.
    fileprivate let bytes: Int
  }

  package struct Page: Sendable {
    package var items: [Item] = []
    /// Nil on the last page.
    package var nextToken: String?
    /// Size of all entries that were read for this page, kept or not, in bytes.
    package fileprivate(set) var bytesRead = 0
  }

  /// Bytes that each entry counts against a page's limit, beside its key and its digest.
  private static var itemBytes: Int { 40 }
  /// Maximum number of partitions that are read at a time.
  private static var laneLimit: Int { 8 }

  private let store: ByteStore
  private let prefix: String
  private let digest: @Sendable (StoredValue<[UInt8]>) -> (digest: Digest, bytes: Int)

  /// - Parameter digest: returns what is kept of an entry, and its size.
  package init(
    of store: ByteStore, under prefix: String,
    _ digest: @escaping @Sendable (StoredValue<[UInt8]>) -> (digest: Digest, bytes: Int)
  ) {
    self.store = store
    self.prefix = prefix
    self.digest = digest
  }

  /// Returns the next page. It has at least one entry, unless the listing has ended.
  ///
  /// - Parameters:
  ///   - size: maximum number of entries. With a size, a listing goes through the partitions one after the other.
  ///     Without a size, all its entries are sorted by key, but each page reads the whole store.
  ///   - byteLimit: size at which the page ends.
  ///   - token: `nextToken` of the page before; nil for the first page.
  package func page(size: Int?, byteLimit: Int, token: String?) async throws(StoreError) -> Page {
    guard size ?? 1 > 0 else { throw StoreError(.invalidInput, "a page has 1 or more entries, not \(size ?? 0)") }
    try await store.driver.learnPartitions()
    let partitions = store.driver.placements.map.partitions(ofStore: store.name)
    let start = try token.map { token throws(StoreError) in try Cursor(token, partitions: partitions) }
    let room = PageBudget(count: size ?? .max, bytes: byteLimit)
    guard let first = start.map(\.partition) ?? (size == nil ? nil : partitions.lowerBound) else {
      var page = try await smallest(in: partitions, after: start?.key, within: room)
      page.nextToken = page.nextToken.map { Cursor(partition: nil, key: $0).token }
      return page
    }
    return try await page(of: first..<partitions.upperBound, after: start?.key, within: room)
  }

  /// Fills a page with the entries of some partitions, one partition after the other.
  private func page(of partitions: Range<Int>, after key: String?, within room: PageBudget) async throws(StoreError)
    -> Page
  {
    var (page, room, rest, lanes) = (Page(), room, partitions, 1)
    var last: Cursor?
    while !rest.isEmpty {
      let group = rest.prefix(lanes)
      let parts = try await concurrently(group) { [room] partition throws(StoreError) in
        try await smallest(
          in: partition..<partition + 1, after: partition == partitions.first ? key : nil, within: room)
      }
      for (partition, part) in zip(group, parts) {
        let items = part.items.prefix { room.take($0.bytes) }
        page.items += items
        last = items.last.map { Cursor(partition: partition, key: $0.key) } ?? last
        if items.count < part.items.count || part.nextToken != nil {
          page.nextToken = last?.token
          return page
        }
      }
      rest = rest.dropFirst(lanes)
      // A sparse store has many partitions for each page, so more of them are read at a time.
      lanes = min(lanes * 2, Self.laneLimit)
    }
    return page
  }

  /// The entries with the smallest keys after a key, sorted. `nextToken` is their last key if there are further ones.
  private func smallest(
    in partitions: Range<Int>, after key: String?, within room: PageBudget
  ) async throws(StoreError) -> Page {
    let found = Smallest(room: room)
    let lanes = min(Self.laneLimit, partitions.count)
    _ = try await concurrently(0..<lanes) { lane throws(StoreError) in
      for partition in stride(from: partitions.lowerBound + lane, to: partitions.upperBound, by: lanes) {
        try await store.read(partition, under: prefix) { items in
          found.add(items.compactMap { item($0, after: key) })
        }
      }
    }
    return found.page
  }

  private func item(_ listed: StoreChangePage.Item, after start: String?) -> Item? {
    let key = listed.key.name
    guard listed.entry.value != nil, start.map({ Self.precedes($0, key) }) ?? true else { return nil }
    let (digest, bytes) = digest(StoredValue(listed.entry))
    return Item(key: key, digest: digest, version: listed.entry.version, bytes: bytes + key.utf8.count + Self.itemBytes)
  }

  private static func precedes(_ one: String, _ other: String) -> Bool { EntryKey(one) < EntryKey(other) }

  /// Collects the entries with the smallest keys, and drops the others whenever it has half as many again as fit.
  private final class Smallest: Sendable {
    private struct State {
      var items: [Item] = []
      var bytes = 0
      var bytesRead = 0
      /// The smallest key that was dropped. Keys from there on belong to later pages.
      var ceiling: String?
    }

    private let room: PageBudget
    private let state = Mutex(State())

    init(room: PageBudget) { self.room = room.fresh }

    func add(_ items: [Item]) {
      state.withLock { state in
        for item in items {
          state.bytesRead += item.bytes
          guard state.ceiling.map({ precedes(item.key, $0) }) ?? true else { continue }
          state.items.append(item)
          state.bytes += item.bytes
          if state.items.count / 3 * 2 > room.count || state.bytes / 3 * 2 > room.bytes { trim(&state) }
        }
      }
    }

    var page: Page {
      state.withLock { state in
        trim(&state)
        return Page(
          items: state.items, nextToken: state.ceiling == nil ? nil : state.items.last?.key, bytesRead: state.bytesRead)
      }
    }

    private func trim(_ state: inout State) {
      // An entry that has changed while its partition was read is there twice. Its newest version comes first.
      state.items.sort { EntryKey($0.key) == EntryKey($1.key) ? $0.version > $1.version : precedes($0.key, $1.key) }
      var (room, kept) = (room, 0)
      state.bytes = 0
      for position in state.items.indices {
        let item = state.items[position]
        if kept > 0, EntryKey(state.items[kept - 1].key) == EntryKey(item.key) { continue }
        guard room.take(item.bytes) else {
          state.ceiling = item.key
          break
        }
        state.items[kept] = item
        state.bytes += item.bytes
        kept += 1
      }
      state.items.removeLast(state.items.count - kept)
    }
  }
}

/// How many more entries and bytes a page takes.
private struct PageBudget {
  private(set) var count: Int
  private(set) var bytes: Int
  private var isEmpty = true

  init(count: Int, bytes: Int) {
    self.count = count
    self.bytes = bytes
  }

  /// A copy of this room for a new list, whose first entry always fits.
  var fresh: PageBudget { PageBudget(count: count, bytes: bytes) }

  /// Takes the room for an entry, or returns false. The first entry always fits, so that every page makes progress.
  mutating func take(_ size: Int) -> Bool {
    guard isEmpty || count > 0 && size <= bytes else { return false }
    (count, bytes, isEmpty) = (count - 1, bytes - size, false)
    return true
  }
}

/// The last entry of a page. As a token, it is `PARTITION.KEY`, with the key in hexadecimal digits.
private struct Cursor {
  /// Nil in a listing that is sorted over all partitions; `s` in the token.
  let partition: Int?
  let key: String

  var token: String {
    (partition.map { "\($0)." } ?? "s.") + key.utf8.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }
}

extension Cursor {
  init(_ token: String, partitions: Range<Int>) throws(StoreError) {
    let parts = token.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    let digits = Array(parts[parts.count - 1].utf8)
    let bytes = stride(from: 1, to: digits.count, by: 2).compactMap {
      UInt8(String(decoding: digits[$0 - 1...$0], as: UTF8.self), radix: 16)
    }
    self.init(partition: Int(parts[0]), key: String(decoding: bytes, as: UTF8.self))
    guard self.token == token, partitions.contains(partition ?? partitions.lowerBound) else {
      throw StoreError(
        .invalidInput, "this is not a page token of this cluster; pass the previous page's token unchanged")
    }
  }
}

extension ByteStore {
  /// Passes all entries of a partition whose keys begin with a prefix to `body`, in parts. An entry that changes
  /// meanwhile comes again, and has no value if it was removed.
  func read(_ partition: Int, under prefix: String, _ body: ([StoreChangePage.Item]) -> Void) async throws(StoreError) {
    var position: StoreChangeCursor?
    while case .listed(let page) = try await call(
      .list(after: position, waits: false), on: prefix, partition: partition)
    {
      body(page.items)
      guard !page.isWhole else { break }
      position = page.position
    }
  }
}
