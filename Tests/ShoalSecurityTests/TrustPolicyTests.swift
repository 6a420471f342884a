import Foundation
import ShoalCore
import ShoalSecurity
import TestSupport
import Testing

@Suite("Bans, and the formats of identities")
struct TrustPolicyTests {
  private static let seeds = randomSeeds("SHOAL_POLICY_SEED", count: 4)

  private func repetition(_ seed: UInt64) -> Comment { "SHOAL_POLICY_SEED=\(seed) make test ONLY=TrustPolicyTests" }

  private func merged(_ first: TrustPolicy, _ second: TrustPolicy) -> TrustPolicy {
    first.merged(with: second, mayRequire: true) { _ in true }
  }

  @Test("policies merge to the same result in any order, and any number of times", arguments: seeds)
  func merging(seed: UInt64) {
    var random = PRNG(seed: seed)
    func draw() -> TrustPolicy {
      let entries = ["a", "b", "c"].filter { _ in random.below(2) == 0 }.map { name in
        BanEntry(
          name: name, scope: [.nothing, .earlierCertificates, .everything][random.below(3)], since: random.next() % 2,
          version: random.next() % 3)
      }
      return TrustPolicy(isRequired: random.below(2) == 0, version: 1 + random.next() % 3, entries: entries)
    }
    for _ in 0..<500 {
      let (a, b, c) = (draw(), draw(), draw())
      #expect(merged(a, b) == merged(b, a) && merged(a, a) == a, repetition(seed))
      #expect(merged(merged(a, b), c) == merged(a, merged(b, c)), repetition(seed))
      #expect(TrustPolicy(encoded: a.encoded) == a, repetition(seed))
    }
  }

  @Test("a joiner takes its cluster's setting, and cannot make a cluster with members without identities require them")
  func setting() {
    let (joiner, moving) = (TrustPolicy(isRequired: true), TrustPolicy(isRequired: false).asSettled)
    #expect(!merged(joiner, moving).isRequired && !merged(moving, joiner).isRequired)
    #expect(!moving.merged(with: joiner.asSettled, mayRequire: false) { _ in true }.isRequired)
    #expect(merged(joiner.asSettled, moving).isRequired)
  }

  @Test(
    "no member can lift a CA's ban, forge its end, evade it by making identities optional, or block it by a full list")
  func signedBans() throws {
    let (ca, now) = (try TestAuthority(), TestAuthority.now)
    func entry(_ scope: BanEntry.Scope, _ version: UInt64, _ name: String = "eve") -> BanEntry {
      BanEntry(name: name, scope: scope, since: 1, version: version)
    }
    var trust = try ca.process("bob")
    func adopt(_ entries: [BanEntry]) {
      trust = trust.adopting(TrustPolicy(isRequired: false, version: 9, entries: entries), mayRequire: true, now: now)
    }
    let eve = try ca.process("eve").own
    adopt((0..<300).map { entry(.everything, 1, String(repeating: "x", count: 60) + "\($0)") })
    adopt([entry(.everything, 5).signed(by: ca.authority, clusterID: "test")])
    adopt([entry(.nothing, 6), entry(.nothing, 6).signed(by: try MeshAuthority.generate(), clusterID: "test")])
    adopt([entry(.nothing, 6).signed(by: ca.authority, clusterID: "other")])
    #expect(trust.problem(with: eve, now: now) == .banned && trust.policy.isRequired)
    adopt([entry(.nothing, 6).signed(by: ca.authority, clusterID: "test")])
    #expect(trust.problem(with: eve, now: now) == nil)

    adopt(
      (0..<200).map {
        entry(.everything, 1, String(repeating: "x", count: 61) + "\($0)").signed(by: ca.authority, clusterID: "test")
      })
    #expect(trust.policy.entries.count == 384 && trust.policy.encoded.count < 45_000)
  }

  @Test("a signed ban ends with its CA, works without line breaks, and a file with two is refused")
  func signedBanFile() throws {
    let (ca, next) = (try TestAuthority(), try TestAuthority())
    let ban = BanEntry(name: "eve", scope: .everything, since: 1, version: 2).signed(
      by: ca.authority, clusterID: "test")
    #expect(try BanEntry(text: ban.text.replacing("\n", with: "")) == ban)
    #expect(throws: KeyError.self) { try BanEntry(text: ban.text + ban.text) }
    let policy = TrustPolicy(isRequired: true, entries: [ban])
    let trust = try ca.process("bob").adopting(policy, mayRequire: true, now: TestAuthority.now)
    let (identity, both) = (try next.identity("bob"), [next.authority.publicKey, ca.authority.publicKey])
    #expect(trust.renewed(identity, authorities: both).policy.entries == [ban])
    #expect(trust.renewed(identity, authorities: [both[0]]).policy.entries == [])
  }

  @Test("a member's decision from the far future is ignored, so that an operator can always overrule a member")
  func future() throws {
    let trust = try TestAuthority().process("bob")
    let entry = BanEntry(name: "eve", scope: .nothing, since: 1, version: 1 << 47)
    let policy = TrustPolicy(isRequired: false, version: 1 << 47, entries: [entry])
    #expect(trust.adopting(policy, mayRequire: true, now: TestAuthority.now).policy == trust.policy)
  }

  @Test("files survive another editor, the last certificate counts, and errors name a wrong file without showing it")
  func texts() throws {
    let ca = try TestAuthority()
    let identity = try ca.identity("db-1")
    let saved = identity.text.replacing("\n", with: " \r\n")
    #expect(try MeshIdentity(text: saved).certificate == identity.certificate)
    let key = try MeshIdentity.SecretKey(text: saved).publicKey
    let renewed = try ca.authority.certify(key, name: "db-1", role: .member, clusterID: "test", validity: 5...9)
    #expect(try MeshIdentity(text: saved + renewed.text).certificate == renewed)
    #expect(try MeshAuthority(text: ca.authority.text).publicKey == ca.authority.publicKey)
    #expect(
      try MeshAuthority.PublicKey.all(
        in: ca.authority.publicKey.text + "\u{FEFF}" + MeshAuthority.generate().publicKey.text
      ).count
        == 2)

    let error = #expect(throws: KeyError.self) { try MeshAuthority.PublicKey.all(in: ca.authority.text) }
    #expect(error?.message == "it holds no public key of a CA; it holds the secret key of a CA")
    #expect(throws: KeyError.self) { try MeshIdentity(text: saved + ca.identity("db-1").certificate.text) }
    var dumped = ""
    dump((identity, ca.authority), to: &dumped)
    #expect(dumped.count < 200)
    #expect(
      [0, 951_782_400, 4_107_542_399].map(UTCTime.text) == [
        "1970-01-01T00:00:00Z", "2000-02-29T00:00:00Z", "2100-02-28T23:59:59Z",
      ])
  }

  @Test("the longest record with an identity fits its limit")
  func longestRecord() throws {
    let name = String(repeating: "n", count: RecordLimits.nameBytes)
    let trust = try TestAuthority().process(TestAuthority().identity(name, validity: 1 << 34...1 << 34))
    let tags = ["k": String(repeating: "v", count: RecordLimits.tagBytesWithIdentity - 5)]
    try RecordLimits.validate(tags, hasIdentity: true)
    #expect(throws: ConfigurationError.self) {
      try RecordLimits.validate(tags.mapValues { $0 + "v" }, hasIdentity: true)
    }
    let record = MemberRecord(
      id: Identities.alice, incarnation: 1, seniority: 1 << 40, role: .member, versions: .current, salt: 1,
      endpoint: try #require(Endpoint("[2001:db8::1]:1")), name: name, tags: tags, supersedes: Identities.bob,
      flags: .draining, metadata: MetadataStamp(version: 1 << 32, of: Array(repeating: 0, count: 65_536)),
      reign: TermClaim(epoch: 1 << 45, reason: .forced), rules: 1, release: "10.10.10", marker: .max
    ).with(credential: trust.own.recordField)
    let seats = VoterSet(
      change: VoterSet.changeLimit - 1, epoch: 1 << 45, size: Quorum.seatLimit,
      names: (1...Quorum.seatLimit).map(UInt64.init), cluster: ClusterUID(1))
    var condition = MemberCondition()
    condition.hasCheck = true
    let longest = record.with(condition: condition).with(
      reign: TermClaim(epoch: 1 << 45, reason: .forced, seats: seats)
    ).with(origin: 1)
      .with(cluster: ClusterUID(1)).with(partitions: PartitionMapSummary(.hasStores, firstEpoch: 1 << 45)).shortened()
    #expect(longest.body.count <= MemberRecord.bodyLimit && longest.reign != nil && longest.credential != nil)
  }

  @Test(
    "damaged credentials, policies and files are refused or fail their signatures, and never trap",
    .enabled(if: isOptimised), arguments: seeds)
  func fuzzing(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    func damaged(_ original: [UInt8]) -> [UInt8] {
      var bytes = original
      for _ in 0...random.below(3) where !bytes.isEmpty {
        let place = random.below(bytes.count)
        switch random.below(4) {
        case 0: bytes[place] = UInt8(truncatingIfNeeded: random.next())
        case 1: bytes.insert(contentsOf: repeatElement(0xFF, count: 1 + random.below(10)), at: place)
        case 2: bytes.remove(at: place)
        default: bytes.removeLast(bytes.count - place)
        }
      }
      return bytes
    }
    let (ca, now) = (try TestAuthority(), TestAuthority.now)
    let identity = try ca.identity("alice")
    let trust = try ca.process(identity)
    let ban = BanEntry(name: "eve", scope: .everything, since: 7, version: 8).signed(
      by: ca.authority, clusterID: "test")
    var credential: [UInt8] = []
    trust.own.write(to: &credential)
    let policy = TrustPolicy(isRequired: true, version: 9, entries: [ban]).encoded
    var decoded = 0
    for _ in 0..<5_000 {
      let bytes = damaged(credential)
      var reader = ByteReader(bytes.rawSpan)
      let read = [
        try? Credential(from: &reader, clusterID: "test"),
        Credential(of: trust.record().with(credential: damaged(trust.own.recordField)), clusterID: "test"),
      ]
      for case let other? in read where other != trust.own {
        decoded += 1
        let problem = try #require(trust.problem(with: other, now: now), repetition(seed))
        _ = problem.sentence(about: other.certificate, judge: "bob", clock: random.next())
      }
      if let other = TrustPolicy(encoded: damaged(policy)) {
        let signed = trust.adopting(other, mayRequire: true, now: now).policy.entries.filter(\.isSigned)
        #expect(signed.allSatisfy { $0 == ban }, repetition(seed))
      }
      let text = String(decoding: damaged(Array((identity.text + ban.text + ca.authority.text).utf8)), as: UTF8.self)
      _ = (try? MeshIdentity(text: text), try? BanEntry(text: text), try? MeshAuthority(text: text))
    }
    #expect(decoded > 500, repetition(seed))
  }
}
