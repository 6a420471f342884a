import ShoalCore
import Testing

/// What a member tells the processes of a mass join, by their releases.
@Suite struct AdmittingTests {
  private static func record(_ number: Int, release: String = ShoalVersion.current, seniority: UInt64 = 0)
    -> MemberRecord
  {
    MemberRecord(
      id: NodeID(high: UInt64(100 + number), low: 1), incarnation: 1, seniority: seniority, role: .member,
      versions: .current, salt: 7, endpoint: Endpoint(v4: 0x0A01_0000 + UInt32(number), port: 1), name: "n\(number)",
      tags: [:], supersedes: nil, release: release)
  }

  /// Admits joiners of one release, and returns the tags of the fields in each admission.
  private static func admit(release: String, numbers: Range<Int> = 0..<20, by node: inout LoneNode) throws -> [[UInt8]]
  {
    for number in numbers {
      let joiner = record(number, release: release)
      var hello = WireSamples.bytes(of: .hello(.current), carrying: [.alive(joiner)])
      hello.writeField(FieldTag.answersChecks) { _ in }
      node.deliver(hello, on: node.openStream(from: joiner.id))
      node.receive(.ping, carrying: [], from: joiner.id)
      try node.acknowledge(try #require(node.transmits.last).bytes, from: joiner.id)
    }
    node.clear()
    node.advance(by: .milliseconds(50))
    var admissions: [[UInt8]] = []
    for frame in node.frames where frame.first == FrameType.admitted.rawValue {
      var reader = ByteReader(frame.rawSpan)
      _ = try FrameHeader(from: &reader)
      var tags: [UInt8] = []
      while let field = try reader.nextField() { tags.append(field.tag) }
      admissions.append(tags)
    }
    #expect(admissions.count == numbers.count)
    return admissions
  }

  @Test("a joiner that does not answer at its address is refused")
  func unreachable() {
    var node = LoneNode(name: "me", seed: 1)
    let joiner = Self.record(1)
    node.deliver(
      WireSamples.bytes(of: .hello(.current), carrying: [.alive(joiner)]), on: node.openStream(from: joiner.id))
    node.advance(by: .seconds(4))
    let isKnown = node.engine.knows(joiner.id)
    #expect(!isKnown && node.frames.contains { $0.first == FrameType.refused.rawValue })
  }

  @Test("all joiners but the first download the list from their fellows, and follow the feed")
  func current() throws {
    var node = LoneNode(name: "me", seed: 1)
    let admissions = try Self.admit(release: ShoalVersion.current, by: &node)
    #expect(admissions.count { $0.contains(FieldTag.target) } == 19)
    #expect(admissions.allSatisfy { $0.contains(FieldTag.feed) })
  }

  @Test("joiners of release 0.4 get the member's record, and neither sources nor a feed")
  func olderJoiners() throws {
    var node = LoneNode(name: "me", seed: 1)
    #expect(try Self.admit(release: "0.4.0", by: &node).allSatisfy { $0 == [FieldTag.update, FieldTag.update] })
  }

  @Test("a member of release 0.4 hears of all joiners by datagrams, and is no source of the list")
  func olderMember() throws {
    var node = LoneNode(name: "me", seed: 1)
    let older = Self.record(99, release: "0.4.0", seniority: 2)
    node.meet(older)
    node.advance(by: .milliseconds(200))
    #expect(try Self.admit(release: ShoalVersion.current, by: &node).allSatisfy { $0 == [FieldTag.update] })
    node.advance(by: .milliseconds(100))
    var announced: Set<NodeID> = []
    for datagram in node.transmits {
      PiggybackedUpdateScanner.forEachClaim(inDatagram: datagram.bytes.rawSpan) { claim, _ in announced.insert(claim.id)
      }
    }
    #expect(announced.isSuperset(of: (0..<20).map { Self.record($0, release: "").id }))
  }

  @Test("after a joiner of release 0.4, an open feed takes no more joiners, because that one would miss them")
  func olderJoinerInFeed() throws {
    var node = LoneNode(name: "me", seed: 1)
    _ = try Self.admit(release: ShoalVersion.current, by: &node)
    _ = try Self.admit(release: "0.4.0", numbers: 20..<21, by: &node)
    node.advance(by: .milliseconds(300))
    #expect(try !Self.admit(release: ShoalVersion.current, numbers: 21..<22, by: &node)[0].contains(FieldTag.feed))
  }

  @Test("records are taken in bulk only from a link of a feed")
  func unaskedFeed() {
    var node = LoneNode(name: "me", seed: 1)
    let outsider = Self.record(1, release: ShoalVersion.current, seniority: 2)
    node.receiveFrame(WireSamples.bytes(of: .feed, carrying: [.alive(outsider)]), from: outsider.id)
    let (living, rejected) = (node.engine.livingCount, node.engine.counters.rejectedMalformedFrame)
    #expect(living == 1 && rejected == 1)
  }

  @Test("only a member can subscribe to a feed, and a feed brings no deaths", arguments: [true, false])
  func subscriber(isMember: Bool) {
    var node = LoneNode(name: "me", seed: 1)
    let (peer, other, third) = (
      Self.record(1, seniority: 2), Self.record(2, seniority: 3), Self.record(3, seniority: 4)
    )
    node.meet(other)
    if isMember { node.meet(peer) }
    let stream = node.openStream(from: peer.id)
    node.deliver(WireSamples.bytes(of: .subscribe(.feed)), on: stream)
    let death = MembershipUpdate.dead(
      MembershipUpdate.Claim(id: other.id, incarnation: 1), Evidence(accuser: peer.id, paths: .direct))
    node.deliver(WireSamples.bytes(of: .feed, carrying: [.alive(third), death]), on: stream)
    let (accused, announced) = (node.engine.member(other.id)?.status, node.engine.member(third.id))
    #expect(accused == .alive && (announced != nil) == isMember)
  }
}
