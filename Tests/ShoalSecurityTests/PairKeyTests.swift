import ShoalCore
import ShoalSecurity
import Testing

@Suite("Datagrams with a key for each pair of members")
struct PairKeyTests {
  /// The datagrams of one member, which knows some records.
  private final class Member {
    let pairs: PairwisePeerKeys
    var sealed: SealedDatagram
    var records: [MemberRecord] = []
    var id: NodeID { pairs.trust.own.nodeID }

    /// - Parameter id: the NodeID that the member claims.
    init(_ trust: NodeTrustConfiguration, as id: NodeID? = nil) throws {
      pairs = PairwisePeerKeys(trust)
      sealed = SealedDatagram(
        identity: id ?? trust.own.nodeID, clusterID: "test", keyring: Keyring(try Identities.key()), salt: 1,
        pairs: pairs)
    }

    func seal(_ plaintext: [UInt8], for receiver: NodeID) -> [UInt8] {
      var output = [UInt8](repeating: 0, count: plaintext.count + SealedDatagram.overhead + SealedDatagram.digestBytes)
      let records = records
      let count = unsafe output.withUnsafeMutableBytes { bytes in
        unsafe sealed.seal(
          plaintext.rawSpan, pairedWith: receiver, now: TestAuthority.now,
          record: { handle in records.first { $0.id.handle == handle } }, into: bytes)
      }
      return Array(output[..<count])
    }

    func open(_ datagram: [UInt8], at now: Now = TestAuthority.now) -> Sealer.Outcome {
      var bytes = datagram
      let records = records
      func record(_ handle: UInt64) -> MemberRecord? { records.first { $0.id.handle == handle } }
      return unsafe bytes.withUnsafeMutableBytes { buffer in
        let opened = unsafe sealed.open(buffer, now: now, record: record) { handle in
          record(handle).map { DatagramSenderInfo(id: $0.id, salt: 1, isLiving: true, isNeverForgotten: true) }
        }
        return switch opened {
        case .message(let id, let range): .message(id, unsafe Array(buffer[range]))
        case .answered: .answered(sealed.reply)
        case .proved(let id): .proved(id)
        case .rejected: .rejected
        }
      }
    }
  }

  private let ca: TestAuthority
  private let alice, bob, eve: Member
  private let text = Array("sixteen bytes or more".utf8)

  init() throws {
    ca = try TestAuthority()
    (alice, bob, eve) = (
      try Member(ca.process("alice")), try Member(ca.process("bob")), try Member(ca.process("eve"))
    )
    for member in [alice, bob, eve] { member.records = [alice, bob, eve].map { $0.pairs.trust.record() } }
  }

  @Test("a third member with the cluster key can neither read nor forge a datagram")
  func thirdMember() throws {
    let datagram = alice.seal(text, for: bob.id)
    let listener = try Member(eve.pairs.trust, as: bob.id)
    let forger = try Member(eve.pairs.trust, as: alice.id)
    (listener.records, forger.records) = (eve.records, eve.records)
    #expect(listener.open(datagram) == .rejected)
    #expect(bob.open(forger.seal(text, for: bob.id)) == .rejected)
    var plain = Sealer(alice.id, key: try Identities.key())
    #expect(bob.open(plain.seal(text, for: bob.id)) == .rejected)
    for position in datagram.indices {
      var damaged = datagram
      damaged[position] ^= 1
      #expect(bob.open(damaged) == .rejected)
    }
    #expect(bob.open(datagram) == .message(alice.id, text))
    #expect(bob.open(datagram) == .rejected)
  }

  @Test("an unknown sender is heard after its introduction and its answer to a challenge")
  func introduction() throws {
    bob.records = []
    #expect(bob.open(alice.seal(text, for: bob.id)) == .rejected)
    #expect(bob.open(alice.sealed.introduction(for: bob.id)) == .proved(alice.id))
    guard case .answered(let challenge) = bob.open(alice.seal(text, for: bob.id)),
      case .answered(let echo) = alice.open(challenge)
    else { throw KeyError(message: "there was no challenge, or no echo") }
    #expect(bob.open(echo) == .proved(alice.id))
    #expect(bob.open(alice.seal(text, for: bob.id)) == .message(alice.id, text))

    let client = try Member(ca.process(ca.identity("app", role: .client)))
    let forger = try Member(eve.pairs.trust, as: Identities.carol)
    for outsider in [client, forger] { #expect(bob.open(outsider.sealed.introduction(for: bob.id)) == .rejected) }
  }

  @Test("a known sender is refused from the moment of its ban, and of its expiry")
  func banAndExpiry() throws {
    #expect(bob.open(eve.seal(text, for: bob.id)) == .message(eve.id, text))
    let ban = TrustPolicy(isRequired: true, entries: [BanEntry(name: "eve", scope: .everything, since: 1, version: 2)])
    bob.pairs.use(bob.pairs.trust.adopting(ban, mayRequire: true, now: TestAuthority.now))
    #expect(bob.open(eve.seal(text, for: bob.id)) == .rejected && bob.seal(text, for: eve.id).isEmpty)
    #expect(bob.open(alice.seal(text, for: bob.id), at: TestAuthority.time(2_000_000)) == .message(alice.id, text))
    #expect(bob.open(alice.seal(text, for: bob.id), at: TestAuthority.time(2_000_001)) == .rejected)
  }

  @Test("a record with another member's name or NodeID is refused, and so is a client's")
  func records() throws {
    let trust = eve.pairs.trust
    #expect(bob.pairs.accepts(trust.record()))
    #expect(!bob.pairs.accepts(trust.record(name: "alice")) && !bob.pairs.accepts(trust.record(id: alice.id)))
    #expect(!bob.pairs.accepts(try ca.process(ca.identity("app", role: .client)).record()))
    // The NodeID fits the name here, but no trusted CA has signed the certificate.
    let impostor = try Member(TestAuthority().process("alice"))
    bob.records.append(impostor.pairs.trust.record())
    #expect(bob.seal(text, for: impostor.id).isEmpty)
  }

  @Test("a helper can neither read, forge nor reflect a datagram that it relays")
  func relayed() throws {
    let (now, from, to) = (TestAuthority.now, alice.pairs.trust.record(), bob.pairs.trust.record())
    let sealed = try #require(alice.pairs.seal(relayed: text, for: to, now: now))
    #expect(bob.pairs.open(relayed: sealed, from: from, now: now) == text)
    #expect(eve.pairs.open(relayed: sealed, from: from, now: now) == nil)
    #expect(alice.pairs.open(relayed: sealed, from: to, now: now) == nil)
    let forged = try #require(eve.pairs.seal(relayed: text, for: to, now: now))
    for bytes in [forged, text] + sealed.indices.map({ Array(sealed[..<$0]) }) {
      #expect(bob.pairs.open(relayed: bytes, from: from, now: now) == nil)
    }
  }
}
