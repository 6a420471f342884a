import NIOCore
public import ShoalCore
public import ShoalSecurity

/// Whether a cluster requires identities, and which members are not ready for that.
public struct IdentityStatus: Sendable, Hashable {
  /// One reason why a member is not ready.
  public struct Obstacle: Sendable, Hashable {
    /// The member's name.
    public let name: String
    /// What is wrong, and what to do.
    public let reason: String
  }

  /// Whether processes without an identity are refused.
  public let isRequired: Bool
  /// The problems of living members, sorted by name; empty when all are ready.
  public let unready: [Obstacle]
}

/// Moves a running cluster to identities, or back, without downtime.
///
/// 1. Restart the members one by one with an `IdentityConfiguration` whose `isRequired` is false.
/// 2. Call `requireIdentities()`. `acceptIdentities()` takes that back.
extension Mesh {
  /// This member's present certificate; nil without an identity.
  public var certificate: MeshCertificate? { driver.keys.trust?.current.own.certificate }

  /// Whether this member refuses processes without an identity.
  public var requiresIdentities: Bool { driver.keys.trust?.current.policy.isRequired ?? false }

  /// Returns the certificate that a member has published; nil for an unknown member, and for a member without identity.
  /// Its signature is verified when the two members talk, not by this call.
  public func certificate(of id: NodeID) -> MeshCertificate? {
    driver.read { $0.record(handle: id.handle) }.flatMap { Credential(of: $0, clusterID: clusterID)?.certificate }
  }

  /// Asks all members whether they could work with required identities.
  ///
  /// A member is ready when it has an identity, accepts the certificates of all others, and has no client without an
  /// identity. Costs each member two signature checks for each other member.
  ///
  /// - Throws: `MeshError` with code `.stopped`.
  public func checkIdentities() async throws(MeshError) -> IdentityStatus {
    guard phase != .stopped else { throw MeshError(.stopped, "the node has already stopped") }
    let others = await askOthers { [self] member in (member.name, await obstacles(at: member)) }
    let all = (others + [(myself.name, await identityObstacles())]).sorted { $0.0 < $1.0 }
    return IdentityStatus(
      isRequired: requiresIdentities,
      unready: all.flatMap { name, reasons in reasons.map { .init(name: name, reason: $0) } })
  }

  /// Makes all members refuse processes without an identity. Connections are made again with identities, and no message
  /// is lost. Members remember the change over restarts.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` when members are not ready, which it names; `.stopped`.
  @discardableResult
  public func requireIdentities() async throws(MeshError) -> IdentityStatus {
    let status = try await checkIdentities()
    guard status.isRequired || status.unready.isEmpty else {
      let reasons = status.unready.map { "\($0.name): \($0.reason)" }
      throw MeshError(.operationRefused, "not all members are ready for identities; \(reasons.joined(separator: ". "))")
    }
    return try await setIdentities(isRequired: true)
  }

  /// Makes identities optional again: the cluster key is enough to join.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` while there are bans, or this member has no identity;
  ///   `.stopped`.
  @discardableResult
  public func acceptIdentities() async throws(MeshError) -> IdentityStatus {
    guard bans.isEmpty else {
      throw MeshError(
        .operationRefused,
        "banned processes could return without an identity; first lift the bans of \(bans.map(\.name).joined(separator: ", "))"
      )
    }
    return try await setIdentities(isRequired: false)
  }

  func ownTrust() throws(MeshError) -> NodeTrustConfiguration {
    guard phase != .stopped else { throw MeshError(.stopped, "the node has already stopped") }
    guard let trust = driver.keys.trust else {
      throw MeshError(.operationRefused, "\(myself.name) has no identity; start it with --identity and --ca-file")
    }
    return trust.current
  }

  private func setIdentities(isRequired: Bool) async throws(MeshError) -> IdentityStatus {
    await driver.adopt(TrustPolicy(isRequired: isRequired, version: version(after: try ownTrust().policy.version)))
    let unconfirmed = await spreadPolicy().filter { certificate(of: $0.id) != nil }
    return IdentityStatus(
      isRequired: requiresIdentities, unready: unconfirmed.map { .init(name: $0.name, reason: Self.silence) })
  }

  // MARK: Readiness

  private static let absence =
    "it has no identity; restart it with --identity, --ca-file and --identities accept"
  private static let silence = "it did not respond, or could not save the ban list; its log may say why"

  private func obstacles(at member: Member) async -> [String] {
    guard certificate(of: member.id) != nil else { return [Self.absence] }
    guard let reasons: [String] = await ask(.identities, of: member), await confirmsPolicy(member) else {
      return [Self.silence]
    }
    return reasons
  }

  /// Returns why this member could not work with required identities. At most three certificates are named.
  func identityObstacles() async -> [String] {
    guard let trust = driver.keys.trust?.current else { return [Self.absence] }
    let now = driver.runtime.now
    let credentials = driver.read { $0.livingRecords }.compactMap { Credential(of: $0, clusterID: clusterID) }
    let refusals = credentials.compactMap { credential in
      trust.problem(with: credential, now: now).map { trust.sentence($0, about: credential.certificate, now: now) }
    }
    let clients = try? await eventLoop.submit { [driver] in
      driver.loop.connections.countWithoutIdentity { driver.engine.isClient($0) }
    }.get()
    var reasons = Array(refusals.prefix(3))
    if let clients, clients > 0 {
      reasons.append("\(clients) of its clients \(clients == 1 ? "has" : "have") no valid identity; give each one")
    }
    driver.keys.trust?.keep()
    if let failure = driver.keys.trust?.troubles.writing { reasons.append("\(failure); give it a state file") }
    return reasons
  }
}
