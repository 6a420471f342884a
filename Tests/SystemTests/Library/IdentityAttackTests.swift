import Logging
import NIOCore
import PlayedFaults
import Shoal
import ShoalCore
import ShoalSecurity
import Synchronization
import Testing

@Suite("Holders of valid identities that misbehave", .timeLimit(.minutes(2)))
struct IdentityAttackTests {
  /// Notes whether a member's engine has passed the secret on.
  private final class Spy: DriverObserver, Sendable {
    static let secret = Array("a secret between two members".utf8)
    let hasSeen = Atomic(false)

    func stepped(_ events: [EngineEvent], _ engine: borrowing Engine) {}
    func sends(datagram: RawSpan) {}

    func sends(frame: RawSpan) {
      var bytes: [UInt8] = []
      bytes.write(frame)
      if bytes.contains(Self.secret) { hasSeen.store(true, ordering: .relaxed) }
    }
  }

  private let key: ClusterKey
  private let authority: MeshAuthority

  init() throws { (key, authority) = (try ClusterKey.generate(), try MeshAuthority.generate()) }

  /// Runs a test with three members on sockets. The spy watches the last one.
  private func withMembers(hasIdentities: Bool = true, spy: Spy? = nil, _ test: ([Mesh]) async throws -> Void)
    async throws
  {
    var members: [Mesh] = []
    for name in ["a", "b", "c"] {
      var configuration = MeshConfiguration(
        name: name, clusterID: "test", key: key, bind: "127.0.0.1:0", seeds: members.prefix(1).map { "\($0.endpoint)" })
      configuration.logger.logLevel = .critical
      configuration.allowPlayedFaults()
      configuration.handlers.onRequest { message in message.bytes }
      if hasIdentities {
        configuration.identity = .init(try authority.issue(name, clusterID: "test"), authorities: [authority.publicKey])
      }
      members.append(try await Mesh.start(configuration, on: nil, observer: name == "c" ? spy : nil))
    }
    var failure: (any Error)?
    do {
      for member in members { for await _ in member.events where member.members.count == 3 { break } }
      try await test(members)
    } catch { failure = error }
    for member in members { await member.shutdown() }
    if let failure { throw failure }
  }

  private func process(_ name: String, _ role: MeshCertificate.Role) throws -> NodeTrustConfiguration {
    try NodeTrustConfiguration(
      authority.issue(name, role: role, clusterID: "test"), authorities: [authority.publicKey],
      policy: TrustPolicy(isRequired: true), processSecret: Array(repeating: 9, count: 32))
  }

  @Test("a helper reads the messages that it relays only in a cluster without identities", arguments: [false, true])
  func relay(hasIdentities: Bool) async throws {
    let spy = Spy()
    try await withMembers(hasIdentities: hasIdentities, spy: spy) { members in
      try await members[0].cutLinks(to: [members[1].endpoint])
      try await members[1].cutLinks(to: [members[0].endpoint])
      let payload = Array(repeatElement(Spy.secret, count: 10_000).joined())
      #expect(try await members[0].request(payload, to: members[1].id, timeout: .seconds(60)) == payload)
      #expect(members[2].counters.contains { $0.name == "relays_served" && $0.value > 0 })
    }
    #expect(spy.hasSeen.load(ordering: .relaxed) == !hasIdentities)
  }

  @Test("a client's certificate cannot spread an eviction, as a member's can", arguments: MeshCertificate.Role.allCases)
  func eviction(role: MeshCertificate.Role) async throws {
    try await withMembers { members in
      var (opening, eviction): ([UInt8], [UInt8]) = ([], [])
      FrameHeader.repair.write(to: &opening)
      FrameHeader.updates.write(to: &eviction)
      let claim = MembershipUpdate.Claim(id: members[1].id, incarnation: members[1].myself.incarnation)
      eviction.writeField(FieldTag.update) { MembershipUpdate.left(claim, .evicted).write(to: &$0) }
      let trust = try process("eve", role)
      try await RoguePeer.connect(
        to: members[0], as: trust.own.nodeID, key: key, trust: trust, opening: opening, sending: eviction)
      #expect(members[0].members.count == (role == .member ? 2 : 3))
    }
  }

  @Test("a member's certificate cannot join under another name")
  func name() async throws {
    try await withMembers { members in
      let trust = try process("eve", .member)
      let record = MemberRecord(
        id: trust.own.nodeID, incarnation: 1, seniority: 0, role: .member, versions: .current, salt: 1,
        endpoint: members[1].endpoint, name: "b", tags: [:], supersedes: nil, release: ShoalVersion.current
      ).with(credential: trust.own.recordField)
      var hello: [UInt8] = []
      FrameHeader.hello(.current).write(to: &hello)
      hello.writeField(FieldTag.update) { record.write(to: &$0) }
      try await RoguePeer.connect(to: members[0], as: record.id, key: key, trust: trust, opening: hello, sending: [])
      #expect(members[0].member(named: "b")?.id == members[1].id)
      #expect(members[0].counters.contains { $0.name == "joins_refused" && $0.value == 1 })
    }
  }
}
