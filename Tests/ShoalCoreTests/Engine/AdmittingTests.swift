import ShoalCore
import Testing

/// What a member tells the processes that ask to join.
@Suite struct AdmittingTests {
  private static func record(_ number: Int, release: String? = ShoalVersion.current, seniority: UInt64 = 0)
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
      node.deliver(
        WireSamples.bytes(of: .hello(.current), carrying: [.alive(joiner)]), on: node.openStream(from: joiner.id))
      try node.answerCheck(as: joiner.id)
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

  @Test("a joiner of a release before 0.5 is refused for good, and reported", arguments: [nil, "0.3.0", "0.4.1"])
  func tooOld(release: String?) {
    var node = LoneNode(name: "me", seed: 1)
    let joiner = Self.record(1, release: release)
    node.receiveFrame(WireSamples.bytes(of: .hello(.current), carrying: [.alive(joiner)]), from: joiner.id)
    #expect(node.frames == [WireSamples.bytes(of: .refused(.noCommonVersion))])
    #expect(node.warnings == [.joinerTooOld(name: "n1", release: release)])
  }

  @Test("a joiner stops when a seed of a release before 0.5 admits it", arguments: [nil, "0.3.0", "0.4.1", "0.5.0"])
  func seedTooOld(release: String?) throws {
    let seed = Self.record(1, release: release, seniority: 1)
    var node = LoneNode(name: "late", seed: 1, seeds: [.endpoint(seed.endpoint)])
    let (dialled, myself) = (node.answerDial(as: seed.id), node.engine.myself)
    let granted = MemberRecord(
      id: myself.id, incarnation: 1, seniority: 2, role: .member, versions: .current, salt: 1,
      endpoint: myself.endpoint, name: "late", tags: [:], supersedes: nil)
    node.deliver(
      WireSamples.bytes(of: .admitted(version: 1), carrying: [.alive(granted), .alive(seed)]), on: try #require(dialled)
    )
    let isRefused = node.events.contains { if case .stopped(.refused(.noCommonVersion)) = $0 { true } else { false } }
    let phase = node.engine.phase
    #expect(isRefused == (release != "0.5.0"))
    #expect(phase == (isRefused ? .stopped : .admitted))
  }

  @Test("joiners of later releases are admitted", arguments: ["0.5.0", "0.6.0", "0.40.0"])
  func newEnough(release: String) throws {
    var node = LoneNode(name: "me", seed: 1)
    #expect(try Self.admit(release: release, by: &node).allSatisfy { $0.contains(FieldTag.feed) })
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
