import ShoalCore
import Testing

/// A client that has the member list fetches only its changes.
@Suite struct RosterChangeTests {
  /// A member with 2,000 others, and a client that has their list.
  private struct Pair: ~Copyable {
    var node = LoneNode(name: "home", seed: 0xFFFF)
    var client = LoneClient(seeds: [1])

    init() {
      for number in 2..<UInt64(2_002) { node.meet(LoneClient.record(number)) }
      let stream = node.openStream(from: client.engine.identity)
      node.deliver(WireSamples.bytes(of: .client(.current)), on: stream)
      node.deliver([FrameType.channel.rawValue, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], on: stream)
      client.admit(at: 1, as: node.engine.myself.id)
      exchange()
    }

    /// Answers the client's queries until it has no more. Returns the answers.
    @discardableResult mutating func exchange(between: (inout LoneNode) -> Void = { _ in }) -> [[UInt8]] {
      var answers: [[UInt8]] = []
      while let (query, home, _) = client.engine.takeQuery() {
        let bytes = query.bytes
        var reader = ByteReader(bytes.rawSpan)
        guard let received = try? MemberListPageRequest(from: &reader) else { break }
        let answer = node.engine.memberListPage(for: received)
        client.act { engine, now, outbox in engine.answered(answer.rawSpan, from: home, now: now, into: &outbox) }
        answers.append(answer)
        between(&node)
      }
      return answers
    }

    /// Lets the client's next refresh happen. Returns the bytes of all answers.
    mutating func refresh() -> Int {
      client.advance(by: .seconds(1))
      return exchange().joined().count
    }

    var agrees: Bool {
      func words(_ members: [Member]) -> [String] { members.map { "\($0.id) \($0.incarnation) \($0.status)" }.sorted() }
      return words(client.engine.members) == words(node.engine.members(living: true))
    }

    mutating func tell(_ update: MembershipUpdate) {
      node.receive(.gossip, carrying: [update], from: NodeID(high: 2, low: 2))
    }
  }

  private static func claim(_ number: UInt64) -> MembershipUpdate.Claim {
    MembershipUpdate.Claim(id: NodeID(high: number, low: number), incarnation: 1)
  }

  @Test("a join, an update, a suspicion, a death and a leave take a few hundred bytes, and no change takes eight")
  func changes() {
    var pair = Pair()
    pair.tell(.alive(LoneClient.record(5_000)))
    pair.tell(.alive(LoneClient.record(10).with(incarnation: 2, tags: ["a": "b"])))
    pair.tell(.suspect(Self.claim(11), WireSamples.evidence))
    pair.tell(.dead(Self.claim(12), WireSamples.evidence))
    pair.tell(.left(Self.claim(13), .left))
    pair.client.clear()
    let (bytes, idle, agrees) = (pair.refresh(), pair.refresh(), pair.agrees)
    #expect((100..<500).contains(bytes) && idle == 8 && agrees)
    let handovers = pair.client.handovers
    #expect(handovers == [.gone(Self.claim(12).id), .gone(Self.claim(13).id)])
  }

  @Test("many changes arrive in several answers, and after too many the whole list does", arguments: [1_500, 5_000])
  func many(count: Int) {
    var pair = Pair()
    for step in 0..<UInt64(count) {
      pair.tell(.alive(LoneClient.record(3 + step % 1_500).with(incarnation: 2 + step / 1_500)))
    }
    pair.client.advance(by: .seconds(1))
    let (answers, agrees) = (pair.exchange(), pair.agrees)
    let type = count == 1_500 ? FrameType.updates : .page
    #expect(answers.count > 1 && answers.allSatisfy { $0[8] == type.rawValue && $0.count < 34_000 } && agrees)
  }

  @Test("a member that joins and leaves while the pages arrive is not kept, although the fingerprint is as before")
  func passingMember() {
    var pair = Pair()
    let home = pair.node.engine.myself.id
    pair.client.act { engine, now, outbox in engine.unanswered(by: home, now: now, into: &outbox) }
    pair.client.admit(at: 1, as: home)
    pair.exchange { $0.meet(LoneClient.record(5_000)) }
    let hadIt = pair.client.engine.member(Self.claim(5_000).id) != nil
    pair.tell(.left(Self.claim(5_000), .left))
    _ = pair.refresh()
    let agrees = pair.agrees
    #expect(hadIt && agrees)
  }

  @Test("damaged changes never trap, and leave the list sorted")
  func damaged() throws {
    var pair = Pair()
    pair.tell(.alive(LoneClient.record(5_000)))
    pair.tell(.suspect(Self.claim(11), WireSamples.evidence))
    pair.tell(.left(Self.claim(13), .left))
    pair.client.advance(by: .seconds(1))
    let (query, home, _) = try #require({ pair.client.engine.takeQuery() }())
    let answer = pair.node.engine.memberListPage(for: query)
    var random = PRNG(seed: 7)
    for _ in 0..<300 {
      var client = pair.client
      let bytes = MutationTests.mutated(answer, random: &random)
      client.act { engine, now, outbox in engine.answered(bytes.rawSpan, from: home, now: now, into: &outbox) }
      let ids = client.engine.members.map(\.id)
      #expect(zip(ids, ids.dropFirst()).allSatisfy { $0 < $1 }, "\(bytes)")
    }
  }
}
