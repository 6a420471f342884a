import Shoal
import ShoalCompression
import ShoalCore
import ShoalTesting
import TestSupport
import Testing

/// Values that are sent and stored in compressed form.
struct CompressedTests {
  struct Page: Codable, Hashable, Sendable {
    var title: String
    var text: String
  }

  private func packed(_ text: String) throws -> [UInt8] { try Compressed(text).encodedBytes() }
  private func expand(_ bytes: [UInt8]) throws -> String { try Compressed(encodedBytes: bytes).value }

  @Test("values of all lengths come back as they were, and long texts take less than half of their length")
  func lengths() throws {
    for count in [0, 1, 1_021, 1_022, 1_023, 5_000, 1 << 20] {
      let text = String((0..<count).map { Character(Unicode.Scalar(97 + UInt8($0 * $0 % 23))) })
      let bytes = try packed(text)
      #expect(try expand(bytes) == text)
      #expect(count < 1_022 ? bytes.count == count + 3 : bytes.count < count / 2, "\(count)")
    }
  }

  @Test("damaged bytes never become another text, and wrong lengths are refused")
  func damage() throws {
    let text = String(repeating: "All work and no play. ", count: 1_000)
    let bytes = try packed(text)
    var random = PRNG(seed: 1)
    for _ in 0..<2_000 {
      var damaged = bytes
      damaged[Int(random.next() % UInt64(bytes.count))] ^= UInt8(random.next() % 255 + 1)
      // Some bits of the format mean nothing.
      let expanded = try? expand(damaged)
      #expect(expanded == nil || expanded == text)
      #expect(throws: DecodingError.self) { try expand(Array(bytes.prefix(Int(random.next() % UInt64(bytes.count))))) }
    }
    let rest = bytes.dropFirst(3)
    for length in [1, 1 << 14, 1 << 24, 1 << 25, .max] as [UInt64] {
      var claimed: [UInt8] = []
      claimed.writeVarint(length)
      #expect(throws: DecodingError.self) { try expand(claimed + rest) }
    }
  }

  @Test("a value with more than 16 MiB of JSON is not encoded", .enabled(if: isOptimised))
  func tooLong() throws {
    #expect(throws: EncodingError.self) { try packed(String(repeating: " ", count: 1 << 24)) }
  }

  @Test("members send each other compressed values, and keep them in stores")
  func members() async throws {
    let page = Page(title: "Home", text: String(repeating: "Welcome. ", count: 1_000))
    try await withStores(2) { configuration in
      configuration.handlers.onRequest(Compressed<Page>.self) { page, _ in page.value.title }
    } test: { cluster in
      let title: String = try await cluster[0].request(Compressed(page), to: cluster[1].id)
      #expect(title == "Home")
      let pages = cluster[0].store("pages", of: Compressed<Page>.self)
      try await pages.set("home", Compressed(page))
      let found = try await cluster[1].store("pages", of: Compressed<Page>.self).get("home")
      #expect(found?.value.value == page)
      let size = try await cluster[1].store("pages").get("home")?.value.count
      #expect(try #require(size) < 1_000)
    }
  }

  @Test("an update keeps the fields of a compressed value that its type does not know", arguments: [1, 5_000])
  func unknownFields(length: Int) throws {
    struct Page: Codable { var text: String }
    let serializer = JSONMessageSerializer()
    let stored = try serializer.encode(Compressed(["text": "old", "note": String(repeating: "n", count: length)]))
    let former = try serializer.decode(Compressed<Page>.self, from: stored)
    let next = try serializer.encode(Compressed(Page(text: "new")), inPlaceOf: stored, former)
    let fields = try serializer.decode(Compressed<[String: String]>.self, from: next).value
    #expect(fields["text"] == "new" && fields["note"]?.count == length)
  }
}
