import Shoal
import ShoalTesting
import Testing

@Suite(.timeLimit(.minutes(20))) struct EntryPageTests {
  /// Two Unicode forms of one letter, which Swift takes for equal.
  private static let twins = ["\u{E9}", "e\u{301}"]

  @Test(
    "each entry is on exactly one page, while entries change and members come and go", arguments: [1, 7, 300])
  func once(size: Int) async throws {
    try await withStores(3) { cluster in
      let keys = (0..<100).map { "key \($0)" } + Self.twins + [""]
      for key in keys { try await cluster[0].store("s", of: Int.self).set(key, 0) }
      try await cluster[0].store("other", of: Int.self).set("key 1", 0)
      var (listed, pages) = ([[UInt8]](), 0)
      var token: String?
      repeat {
        let store = cluster[pages % 2].store("s", of: Int.self)
        let page = try await store.page(size: size, token: token)
        #expect(page.entries.count == size || page.nextPageToken == nil)
        listed += page.entries.map { Array($0.key.utf8) }
        (token, pages) = (page.nextPageToken, pages + 1)
        for number in 0..<5 { try await store.set(keys[(pages * 13 + number * 31) % keys.count], pages) }
        if pages == 5 { await cluster.leave(cluster[2]) }
      } while token != nil
      #expect(listed.count == keys.count && Set(listed) == Set(keys.map { Array($0.utf8) }))
    }
  }

  @Test("a page of long values ends at about 4 MiB, and has only keys under its prefix")
  func long() async throws {
    try await withStores(1) { cluster in
      let store = cluster[0].store("s")
      for key in (0..<9).map({ "a\($0)" }) + ["b"] { try await store.set(key, [UInt8](repeating: 1, count: 1_000_000)) }
      var counts: [Int] = []
      var token: String?
      repeat {
        let page = try await store.page(under: "a", token: token)
        counts.append(page.entries.count)
        token = page.nextPageToken
      } while token != nil
      #expect(counts == [4, 4, 1])
    }
  }

  @Test("pages without a size are sorted by the bytes of their keys")
  func sorted() async throws {
    try await withStores(2) { cluster in
      let (store, keys) = (cluster[0].store("s"), (0..<300).map { "\($0)" } + Self.twins)
      for key in keys { try await store.set(key, []) }
      let listing = StoreEntryPaginator(of: store, under: "") { _ in (digest: (), bytes: 0) }
      var listed: [[UInt8]] = []
      var token: String?
      repeat {
        let page = try await listing.page(size: nil, byteLimit: 2_000, token: token)
        #expect((1...50).contains(page.items.count))
        listed += page.items.map { Array($0.key.utf8) }
        token = page.nextToken
      } while token != nil
      #expect(listed == keys.map { Array($0.utf8) }.sorted { $0.lexicographicallyPrecedes($1) })
    }
  }

  @Test("a wrong size or token is refused")
  func wrong() async throws {
    try await withStores(1) { cluster in
      for (size, token) in [
        (0, nil), (-1, nil), (1, ""), (1, "x"), (1, "16.61"), (1, "-1.61"), (1, "1.6"), (1, "1.ff"),
      ] {
        let error = await #expect(throws: StoreError.self) {
          try await cluster[0].store("s").page(size: size, token: token)
        }
        #expect(error?.code == .invalidInput, "\(size) \(token ?? "")")
      }
    }
  }
}
