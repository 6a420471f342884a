import ShoalCore
import Testing

/// Addresses of members. Newcomers have to answer at their address, and members without a configured address use the address that others see.
@Suite struct AddressTests {
  private static let alice = MemberRecord(
    id: WireSamples.alice, incarnation: 1, seniority: 0, role: .member, versions: .current, salt: 7,
    endpoint: Endpoint("10.0.0.5:7946")!, name: "alice", tags: [:], supersedes: nil, release: ShoalVersion.current)

  /// Says hello, and returns the stream.
  private static func hello(
    _ record: MemberRecord, to node: inout LoneNode, from remote: String = "10.0.0.5:50000",
    isAddressSeen: Bool = false
  ) throws -> StreamID {
    let path = StreamEndpoints(remote: try #require(Endpoint(remote)), local: try #require(Endpoint("10.0.0.1:1")))
    let stream = node.openStream(from: record.id, path: path)
    node.clear()
    var hello = WireSamples.bytes(of: .hello(.current), carrying: [.alive(record)])
    if isAddressSeen { hello.writeField(FieldTag.seenAddress) { _ in } }
    node.deliver(hello, on: stream)
    return stream
  }

  private static func type(ofLast frames: [[UInt8]]) -> UInt8? { frames.last?.first }

  @Test("a newcomer is let in when it answers at its address, and not before")
  func answers() throws {
    var node = LoneNode(name: "me", seed: 1)
    _ = try Self.hello(Self.alice, to: &node)
    node.advance(by: .seconds(1))
    let before = node.engine.member(Self.alice.id)
    #expect(before == nil)
    try node.answerCheck(as: Self.alice.id)
    node.advance(by: .milliseconds(50))
    let after = node.engine.member(Self.alice.id)?.endpoint
    #expect(after == Self.alice.endpoint)
    #expect(Self.type(ofLast: node.frames) == FrameType.admitted.rawValue)
  }

  @Test("a newcomer that does not answer is refused, and learns at which address it was looked for")
  func silent() throws {
    var node = LoneNode(name: "me", seed: 1)
    _ = try Self.hello(Self.alice, to: &node)
    node.advance(by: .seconds(4))
    var refusal = WireSamples.bytes(of: .refused(.unreachable))
    refusal.writeField(FieldTag.endpoint) { Self.alice.endpoint.write(to: &$0) }
    #expect(node.frames.last == refusal)
    #expect(node.warnings == [.newcomerUnreachable(name: "alice", Self.alice.endpoint)])
    // The address was also tried over a connection.
    #expect(node.dialled.map(\.peer) == [Self.alice.id])
  }

  @Test("a newcomer that is too busy to answer is let in when its port is open")
  func openPort() throws {
    for isAnotherProcess in [false, true] {
      var node = LoneNode(name: "me", seed: 1)
      _ = try Self.hello(Self.alice, to: &node)
      node.advance(by: .seconds(1))
      let dial = try #require(node.dialled.last?.id)
      node.reachPort(of: dial)
      if isAnotherProcess { node.lose(dial) }
      node.advance(by: .seconds(3))
      let member = node.engine.member(Self.alice.id)
      #expect((member == nil) == isAnotherProcess)
    }
  }

  @Test("a newcomer that has died during the check does not replace its own successor", arguments: [true, false])
  func successor(isRunning: Bool) throws {
    var node = LoneNode(name: "me", seed: 1)
    _ = try Self.hello(Self.alice, to: &node)
    node.advance(by: .seconds(1))
    node.reachPort(of: try #require(node.dialled.last?.id))
    let successor = MemberRecord(
      id: WireSamples.bob, incarnation: 1, seniority: 2, role: .member, versions: .current, salt: 1,
      endpoint: Self.alice.endpoint, name: "alice", tags: [:], supersedes: nil)
    node.meet(successor)
    for _ in 0..<400 {
      node.clear()
      node.advance(by: .milliseconds(10))
      for ping in node.transmits where isRunning && ping.receiver == successor.id {
        try node.acknowledge(ping.bytes, from: successor.id)
      }
    }
    let holder = node.engine.livingMember(named: "alice")?.id
    #expect(holder == (isRunning ? successor.id : Self.alice.id))
  }

  @Test(
    "a newcomer that does not know its address gets the address that it comes from, and over loopback this machine's",
    arguments: [("10.9.9.9:50000", "10.9.9.9:7946"), ("127.0.0.1:50000", "10.0.0.1:7946")])
  func seen(remote: String, entered: String) throws {
    var node = LoneNode(name: "me", seed: 1)
    _ = try Self.hello(Self.alice, to: &node, from: remote, isAddressSeen: true)
    try node.answerCheck(as: Self.alice.id)
    node.advance(by: .milliseconds(50))
    let endpoint = node.engine.member(Self.alice.id)?.endpoint
    #expect(endpoint == Endpoint(entered))
  }

  @Test("two members never have one address: the former holder is gone when another process answers there")
  func taken() throws {
    var node = LoneNode(name: "me", seed: 1)
    node.meet(WireSamples.bobsRecord)
    let newcomer = Self.alice.with(endpoint: WireSamples.bobsRecord.endpoint)
    _ = try Self.hello(newcomer, to: &node)
    try node.answerCheck(as: Self.alice.id)
    node.advance(by: .milliseconds(50))
    let (bob, alice) = (node.engine.member(WireSamples.bob)?.status, node.engine.member(Self.alice.id)?.status)
    #expect(bob == .dead)
    #expect(alice == .alive)
  }

  @Test("a founder that knows no more than a loopback address takes the one at which the first one reaches it")
  func founder() throws {
    var node = LoneNode(
      name: "me", seed: 1, endpoint: Endpoint(v4: 0x7F00_0001, port: 7946), followsSeenAddress: true)
    _ = try Self.hello(Self.alice, to: &node)
    let endpoint = node.engine.myself.endpoint
    #expect(endpoint == Endpoint("10.0.0.1:7946"))
  }

  @Test(
    "some endpoints cannot be a member's, and are refused wherever they are read",
    arguments: [
      "0.0.0.0:1", "0.1.2.3:1", "10.0.0.1:0", "224.0.0.1:1", "255.255.255.255:1", "[::]:1", "[ff02::1]:1",
      "[fe80::1]:1",
    ])
  func impossible(text: String) throws {
    let endpoint = try #require(Endpoint(text))
    #expect(!endpoint.canBeMembers)
    var bytes: [UInt8] = []
    endpoint.write(to: &bytes)
    #expect(throws: WireError.malformed) {
      var reader = ByteReader(bytes.rawSpan)
      _ = try Endpoint(from: &reader)
    }
  }

  @Test("only members are believed what they say of others")
  func outsiders() {
    var node = LoneNode(name: "me", seed: 1)
    node.meet(Self.alice.with(seniority: 2))
    let claim = MembershipUpdate.Claim(id: Self.alice.id, incarnation: 1)
    let accusation = MembershipUpdate.dead(claim, Evidence(accuser: WireSamples.carol, paths: .direct))
    node.receive(.gossip, carrying: [accusation, .alive(WireSamples.bobsRecord)], from: WireSamples.carol)
    let (before, bob) = (node.engine.member(Self.alice.id)?.status, node.engine.member(WireSamples.bob))
    #expect(before == .alive)
    #expect(bob == nil)
  }
}
