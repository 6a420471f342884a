import ShoalCore
import ShoalSecurity

/// A CA that equips processes for tests.
struct TestAuthority {
  static let validity: ClosedRange<UInt64> = 1_000_000...2_000_000
  static let now = time(1_500_000)

  let authority: MeshAuthority

  init() throws { authority = try MeshAuthority.generate() }

  static func time(_ seconds: UInt64) -> Now {
    Now(monotonic: Instant(nanoseconds: seconds * 1_000), wallMilliseconds: seconds * 1_000)
  }

  func identity(
    _ name: String, role: MeshCertificate.Role = .member, clusterID: String = "test",
    validity: ClosedRange<UInt64> = validity
  ) throws -> MeshIdentity {
    let secret = try MeshIdentity.SecretKey.generate()
    return try MeshIdentity(
      secret,
      certificate: try authority.certify(
        secret.publicKey, name: name, role: role, clusterID: clusterID, validity: validity))
  }

  /// Returns a new process that trusts this CA.
  func process(_ identity: MeshIdentity, banning names: [String] = []) throws -> NodeTrustConfiguration {
    let bans = names.map { BanEntry(name: $0, scope: .everything, since: 1, version: 2) }
    return try NodeTrustConfiguration(
      identity, authorities: [authority.publicKey], policy: TrustPolicy(isRequired: true, entries: bans),
      processSecret: (0..<32).map { _ in .random(in: 0...255) })
  }

  func process(_ name: String, banning names: [String] = []) throws -> NodeTrustConfiguration {
    try process(try identity(name), banning: names)
  }
}

extension NodeTrustConfiguration {
  /// This process's record, or a forged one with another name or NodeID.
  func record(name: String? = nil, id: NodeID? = nil) -> MemberRecord {
    MemberRecord(
      id: id ?? own.nodeID, incarnation: 1, seniority: 1, role: .member, versions: .current, salt: 1,
      endpoint: Endpoint(v4: 0x0A00_0001, port: 1), name: name ?? own.certificate.name, tags: [:], supersedes: nil
    ).with(credential: own.recordField)
  }
}
