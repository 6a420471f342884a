import ShoalCore
import ShoalSecurity
import Testing

@Suite("Streams between processes with identities")
struct IdentityHandshakeTests {
  private let ca: TestAuthority
  private let keys: Keyring

  init() throws { (ca, keys) = (try TestAuthority(), Keyring(try Identities.key())) }

  /// What one side has learned in a handshake.
  private struct Side {
    var events: [SecureStream.StreamEvent] = []
    var result: MutualAuthHandshake.Result?
    var sent: [UInt8] = []

    var isOpen: Bool { events.contains { if case .opened = $0 { true } else { false } } }
    var refusal: String { if case .failed(.identity(let text))? = events.last { text } else { "" } }
  }

  /// - Parameter damage: the position of a byte to change, in all bytes of both directions.
  private func shake(
    _ dialler: NodeTrustConfiguration?, _ listener: NodeTrustConfiguration?,
    at now: Now = TestAuthority.now, expecting: NodeID = .unknown,
    keyrings: (Keyring, Keyring)? = nil, damage: Int = -1
  ) -> (dialler: Side, listener: Side) {
    var initiator = SecureStream(
      initiator: dialler?.own.nodeID ?? Identities.alice, expecting: expecting, keyring: keyrings?.0 ?? keys,
      clusterID: "test", trust: dialler.map { ($0, TestAuthority.now) })
    var responder = SecureStream(
      responder: listener?.own.nodeID ?? Identities.bob, keyring: keyrings?.1 ?? keys, clusterID: "test",
      trust: listener.map { ($0, now) })
    var (first, second, bytes, passed) = (Side(), Side(), [UInt8](), 0)
    func travel() -> [UInt8] {
      if bytes.indices.contains(damage - passed) { bytes[damage - passed] ^= 0x10 }
      passed += bytes.count
      return exchange(&bytes, with: [])
    }
    initiator.start(into: &bytes)
    while !bytes.isEmpty {
      first.sent += bytes
      let there = travel()
      responder.receive(there.rawSpan, output: &bytes, events: &second.events)
      second.sent += bytes
      let back = travel()
      initiator.receive(back.rawSpan, output: &bytes, events: &first.events)
    }
    (first.result, second.result) = (initiator.identified, responder.identified)
    return (first, second)
  }

  @Test("both sides learn the other's certificate, which no eavesdropper sees")
  func opens() throws {
    let (alice, bob) = (try ca.process("alice"), try ca.process("robert"))
    let (dialler, listener) = shake(alice, bob, expecting: bob.own.nodeID)
    #expect(dialler.events == [.opened(bob.own.nodeID)] && listener.events == [.opened(alice.own.nodeID)])
    #expect(dialler.result?.peer == bob.own && listener.result?.peer == alice.own)
    #expect(!dialler.sent.contains("alice".utf8) && !listener.sent.contains("robert".utf8))
    #expect(shake(alice, bob, expecting: alice.own.nodeID).dialler.events == [.failed(.wrongPeer)])
  }

  @Test("both sides of a refusal name its cause, whichever side dials")
  func refusals() throws {
    let bob = try ca.process("bob", banning: ["eve"])
    let cases: [(MeshIdentity, String)] = [
      (try ca.identity("eve"), "eve is banned"),
      (try ca.identity("old", validity: 0...1_499_999), "expired at 1970-01-18T08:39:59Z, and the clock of bob says"),
      (try ca.identity("new", validity: 1_500_301...2_000_000), "but the clock of bob says 1970-01-18T08:40:00Z"),
      (try TestAuthority().identity("foreign"), "which bob does not trust"),
    ]
    for (identity, cause) in cases {
      let other = try ca.process(identity)
      for (dialler, listener) in [shake(other, bob), shake(bob, other)] {
        #expect(dialler.refusal.contains(cause) && listener.refusal.contains(cause), "\(cause): \(dialler.events)")
        #expect(!dialler.isOpen && !listener.isOpen)
      }
      #expect(shake(other, bob).dialler.result?.isBanned == (identity.certificate.name == "eve"))
    }
    let outsider = try ca.process(try ca.identity("other", clusterID: "other"))
    #expect(shake(outsider, bob).listener.refusal.contains("not valid in this cluster"))
    #expect(shake(nil, bob).dialler.refusal.contains("requires identities"))
    #expect(shake(bob, nil).dialler.refusal.contains("--identities accept"))
    #expect(shake(try ca.process(try ca.identity("soon", validity: 1_500_300...2_000_000)), bob).listener.isOpen)
  }

  @Test("a banned process cannot stop a member by calling it banned")
  func counterBan() throws {
    let (bob, eve) = (try ca.process("bob", banning: ["eve"]), try ca.process("eve", banning: ["bob"]))
    #expect(shake(bob, eve).dialler.result?.isBanned == false)
    #expect(shake(eve, bob).listener.result?.isBanned == false)
  }

  @Test("later keys and bans go from members to accepted peers, and never to banned ones or from clients")
  func news() throws {
    let later = try keys.installing(try ClusterKey.generate(), at: 5)
    let (bob, alice) = (try ca.process("bob", banning: ["eve"]), try ca.process("alice"))
    for learner in [
      shake(alice, bob, keyrings: (keys, later)).dialler, shake(bob, alice, keyrings: (later, keys)).listener,
    ] {
      #expect(learner.result?.laterKeyring?.version == 5 && learner.result?.policy == bob.policy)
    }
    let eve = try ca.process("eve")
    #expect(shake(eve, bob, keyrings: (keys, later)).listener.sent.count == shake(eve, bob).listener.sent.count)
    #expect(shake(bob, eve, keyrings: (later, keys)).dialler.sent.count == shake(bob, eve).dialler.sent.count)

    let client = try ca.process(try ca.identity("app", role: .client), banning: ["alice2"])
    let member = shake(client, bob, keyrings: (later, keys)).listener
    #expect(member.isOpen && member.result?.laterKeyring == nil && member.result?.policy == nil)
    #expect(shake(bob, client).dialler.refusal.contains("is a client's"))
  }

  @Test("an identity is not enough without the cluster key")
  func clusterKey() throws {
    let (dialler, listener) = shake(
      try ca.process("alice"), try ca.process("bob"), keyrings: (Keyring(try ClusterKey.generate()), keys))
    #expect(dialler.events == [.failed(.unknownKey)] && !listener.isOpen)
  }

  @Test("no changed byte of a handshake lets both sides open the stream")
  func damage() throws {
    let (alice, bob) = (try ca.process("alice"), try ca.process("bob", banning: ["eve"]))
    let whole = shake(alice, bob)
    for position in 0..<whole.dialler.sent.count + whole.listener.sent.count {
      #expect(!shake(alice, bob, damage: position).listener.isOpen, "byte \(position)")
    }
  }
}
