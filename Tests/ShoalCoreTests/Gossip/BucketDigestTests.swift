import ShoalCore
import Testing

/// Anti-entropy over a stream between members with long lists.
@Suite struct BucketDigestTests {
  private static let records = (2..<UInt64(4_002)).map { number in
    MemberRecord(
      id: NodeID(high: StableHash.finalize(number), low: number), incarnation: 1, seniority: number, role: .member,
      versions: .current, salt: 1, endpoint: Endpoint(v4: 0x0A00_0001, port: UInt16(number)), name: "node-\(number)",
      tags: [:], supersedes: nil)
  }

  /// Sends a digest of a list that lacks the first 100 records to a member that has all. Returns the member's `buckets`
  /// frame, and the members in its pages.
  private func repair(adding trailer: (_ list: [MemberRecord]) -> [UInt8]) throws -> (
    frame: [UInt8]?, sent: Set<NodeID>
  ) {
    var node = LoneNode(name: "me", seed: 1)
    for record in Self.records { node.meet(record) }
    let list = [node.engine.myself.record] + Self.records.dropFirst(100)
    var digest = MemberListDigest()
    for record in list { digest.insert(record) }
    let stream = node.openStream(from: Self.records[200].id)
    node.clear()
    node.deliver(WireSamples.bytes(of: .digest(digest.compact(salt: 7))) + trailer(list), on: stream)
    let frame = node.frames.first
    var (cursor, sent) = (UInt32(0), Set<NodeID>())
    while frame != nil {
      node.deliver(WireSamples.bytes(of: .pageRequest(cursor: cursor)), on: stream)
      let page = try #require(node.frames.last)
      var reader = ByteReader(page.rawSpan)
      guard case .page(let next) = try FrameHeader(from: &reader) else { break }
      while case .alive(let record)? = try reader.nextUpdate() { sent.insert(record.id) }
      guard next != 0 else { break }
      cursor = next
    }
    return (frame, sent)
  }

  private func fine(_ list: [MemberRecord]) -> [UInt8] {
    var bytes: [UInt8] = []
    BucketDigest(bits: 12, salt: 7) { list.forEach($0) }.write(to: &bytes)
    return bytes
  }

  @Test("the pages hold all missing members, and few others")
  func groups() throws {
    let (frame, sent) = try repair(adding: fine)
    #expect(frame?.count == 1 + DigestBucketBitmap.byteCount + 1 + 512)
    #expect(sent.isSuperset(of: Self.records.prefix(100).map(\.id)) && sent.count < 300)
  }

  @Test("a member that sends no fine digest gets whole buckets")
  func buckets() throws {
    let (frame, sent) = try repair { _ in [] }
    #expect(frame?.count == 1 + DigestBucketBitmap.byteCount)
    #expect(sent.isSuperset(of: Self.records.prefix(100).map(\.id)) && (1_000..<2_000).contains(sent.count))
  }

  @Test("a fine digest that is cut, or names too few or too many bits, gets no answer", arguments: [12, 0, 64, 255])
  func malformed(bits: UInt8) throws {
    #expect(try repair { [bits] + fine($0).dropFirst().dropLast(bits == 12 ? 1 : 0) }.frame == nil)
  }
}
