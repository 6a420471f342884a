import ShoalCore
import Testing

/// Answers of a member to claimants that ask it for an epoch. The member is called `me`, and has one of three seats.
@Suite struct VoteTests {
  private static let seats = VoterSet(names: ["me", "alice", "carol"].map { StableHash.hash(of: $0) })
  private static let lease = Nanoseconds.seconds(2)

  private static var configuration: CoreConfiguration {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .voters(["me", "alice", "carol"])
    return configuration
  }

  private static func record(_ id: NodeID, _ name: String) -> MemberRecord {
    MemberRecord(
      id: id, incarnation: 1, seniority: 2, role: .member, versions: .current, salt: 5,
      endpoint: Endpoint(v4: 0x0A00_0002, port: UInt16(truncatingIfNeeded: id.high)), name: name, tags: [:],
      supersedes: nil)
  }

  private static func node(memory: DurableVoteState? = nil, waits: Bool = true, quorum: Quorum? = nil) -> LoneNode {
    var configuration = configuration
    if let quorum { configuration.coordination.quorum = quorum }
    var node = LoneNode(name: "me", seed: 1, configuration: configuration, memory: memory)
    node.meet(record(WireSamples.alice, "alice"))
    node.meet(record(WireSamples.carol, "carol"))
    // A member grants nothing right after its start. Once it may, it also claims a reign for itself, but gets no answers.
    if waits { node.advance(by: 8 * lease) }
    if let written = node.written.last { node.perform(.memoryKept(written.version)) }
    node.clear()
    return node
  }

  private static func ask(
    _ node: inout LoneNode, for epoch: UInt64, by claimant: NodeID, seats: VoterSet = seats, isFirst: Bool = false,
    lease: Nanoseconds = lease
  ) -> UInt8? {
    var bytes: [UInt8] = []
    DatagramHeader(bare: .leaseRequest, sequence: 77).write(to: &bytes)
    LeaseRequest(epoch: epoch, isFirst: isFirst, isHeld: false, leaseTime: lease, seats: seats).write(to: &bytes)
    node.clear()
    node.receive(bytes, from: claimant)
    return answer(of: node, to: claimant)
  }

  private static func answer(of node: borrowing LoneNode, to claimant: NodeID) -> UInt8? {
    node.transmits.last { $0.receiver == claimant && $0.bytes.first == DatagramType.leaseAnswer.rawValue }?.bytes[5]
  }

  private static let epoch: UInt64 = 1_000_000

  @Test("it grants an epoch once, and again to the same claimant")
  func once() {
    var node = Self.node()
    let first = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    let again = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    node.advance(by: 2 * Self.lease)
    let other = Self.ask(&node, for: Self.epoch, by: WireSamples.carol)
    let lower = Self.ask(&node, for: Self.epoch - 1, by: WireSamples.alice)
    #expect([first, again, other, lower] == [0, 0, 3, 3])
  }

  @Test("nobody else is granted a higher epoch until the lease and the drift bound have passed")
  func promised() {
    var node = Self.node()
    _ = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    node.advance(by: Self.lease * 9 / 8 - 1)
    let early = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol)
    node.advance(by: 1)
    let late = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol)
    #expect([early, late] == [2, 0])
  }

  @Test("a claimant that releases its lease makes room at once, and nobody else can release it")
  func released() {
    var node = Self.node()
    _ = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    var release: [UInt8] = []
    DatagramHeader(bare: .leaseRelease, sequence: 0).write(to: &release)
    release.write(Self.epoch)
    node.receive(release, from: WireSamples.carol)
    let before = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol)
    node.receive(release, from: WireSamples.alice)
    let after = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol)
    #expect([before, after] == [2, 0])
  }

  @Test("a process that has just started abstains for a lease and the drift bound")
  func abstains() {
    var node = Self.node(waits: false)
    node.advance(by: Self.lease * 9 / 8 - 1)
    let early = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    node.advance(by: 1)
    let late = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    #expect([early, late] == [1, 0])
  }

  @Test("a grant is told when it has been written down, and a restart keeps to it")
  func remembers() throws {
    var node = Self.node(memory: DurableVoteState())
    let unsafe = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    #expect(unsafe == nil)
    let written = try #require(node.written.last)
    #expect(written.content.grantedEpoch == Self.epoch)
    node.perform(.memoryKept(written.version))
    let safe = Self.answer(of: node, to: WireSamples.alice)
    #expect(safe == 0)
    var next = Self.node(memory: written.content)
    let other = Self.ask(&next, for: Self.epoch, by: WireSamples.carol)
    let same = Self.ask(&next, for: Self.epoch + 1, by: WireSamples.carol)
    #expect(other == 3)
    // There is no answer before the grant is written down.
    #expect(same == nil)
  }

  @Test("after a restart the seats are those from before, whatever voters are configured")
  func otherVoters() {
    var memory = DurableVoteState()
    memory.hasQuorum = true
    memory.seats = VoterSet(change: 9, epoch: 5, names: ["me", "bob", "carol"].map { StableHash.hash(of: $0) })
    var node = Self.node(memory: memory)
    let configured = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    let next = Self.ask(
      &node, for: Self.epoch, by: WireSamples.alice,
      seats: VoterSet(change: 10, epoch: 6, names: ["me", "bob", "carol", "alice"].map { StableHash.hash(of: $0) }))
    #expect(configured == 4)
    // The seat has granted the epoch, but there is no answer before the grant is written down.
    #expect(next == nil)
    #expect(node.written.last?.content.seats?.change == 10)
  }

  @Test("a promise is as long as its claimant asks for")
  func longerLease() {
    var node = Self.node()
    _ = Self.ask(&node, for: Self.epoch, by: WireSamples.alice, lease: .seconds(10))
    node.advance(by: .seconds(11))
    let early = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol)
    node.advance(by: .milliseconds(250))
    let late = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol)
    #expect([early, late] == [2, 0])
  }

  @Test("who has none of the seats, and outsiders, get nothing")
  func notSeated() {
    var node = Self.node()
    let other = Self.ask(
      &node, for: Self.epoch, by: WireSamples.alice, seats: VoterSet(names: [1, 2, 3]))
    #expect(other == 4 || other == 5)
    let outsider = Self.ask(&node, for: Self.epoch, by: WireSamples.bob)
    #expect(outsider == nil)
  }

  @Test("an epoch that is absurdly high is refused and counted")
  func absurd() {
    var node = Self.node()
    let answer = Self.ask(&node, for: .max, by: WireSamples.alice)
    let counted = node.engine.counters.rejectedJump
    #expect(answer == nil)
    #expect(counted == 1)
  }

  @Test(
    "before anybody has reigned, another list of the first names may win once the promise for the one before is over",
    arguments: [(Quorum.expectedSize(3), 0), (.voters(["me", "alice", "carol"]), 4)] as [(Quorum, UInt8)])
  func rivalLists(quorum: Quorum, last: UInt8) {
    let rival = VoterSet(names: ["me", "bob", "carol"].map { StableHash.hash(of: $0) })
    var node = Self.node(quorum: quorum)
    let first = Self.ask(&node, for: Self.epoch, by: WireSamples.alice)
    let early = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol, seats: rival)
    node.advance(by: 2 * Self.lease)
    let late = Self.ask(&node, for: Self.epoch + 1, by: WireSamples.carol, seats: rival)
    #expect([first, early, late] == [0, 4, last])
  }

  @Test("of two lists that follow one list the later is taken, of two first lists neither")
  func lists() {
    let first = VoterSet(change: 0, epoch: 1, names: [1, 2, 3])
    let rival = VoterSet(change: 0, epoch: 9, names: [1, 2, 4])
    let next = VoterSet(change: 1, epoch: 9, names: [1, 2])
    let nextOfAnother = VoterSet(change: 1, epoch: 10, names: [2, 3])
    #expect(!rival.replaces(first, isHeld: false))
    #expect(rival.replaces(first, isHeld: true))
    #expect(next.replaces(first, isHeld: false))
    #expect(!first.replaces(next, isHeld: false))
    #expect(nextOfAnother.replaces(next, isHeld: false))
    #expect(!next.replaces(nextOfAnother, isHeld: false))
  }
}
