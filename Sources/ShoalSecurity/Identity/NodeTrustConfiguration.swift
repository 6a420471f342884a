package import ShoalCore

/// Who this process is, and which others it accepts: its credential, its CAs, and the cluster's policy.
package struct NodeTrustConfiguration: Sendable {
  /// How long before its issue a certificate is accepted, in seconds, because clocks differ a little.
  package static let clockTolerance: UInt64 = 300
  /// How far in the future the version of a member's decision may be, in milliseconds. A later one is ignored, since
  /// no operator could overrule it.
  private static let versionTolerance: UInt64 = 365 * 86_400_000

  package let clusterID: String
  package private(set) var own: Credential
  package private(set) var authorities: [MeshAuthority.PublicKey]
  package private(set) var policy: TrustPolicy
  private let processSecret: SecretBytes

  /// - Parameter processSecret: 32 random bytes, drawn for this process alone.
  package init(
    _ identity: MeshIdentity, authorities: [MeshAuthority.PublicKey], policy: TrustPolicy, processSecret: [UInt8]
  ) throws(KeyError) {
    guard let secret = SecretBytes(copying: processSecret) else { throw .noMemory }
    (clusterID, self.authorities, self.policy) = (identity.certificate.clusterID, authorities, policy)
    self.processSecret = secret
    own = Credential(identity, processKey: KeyPair(secret: processSecret).publicKey)
    dropUnverifiedBans()
  }

  var processKeys: KeyPair { KeyPair(secret: processSecret.copy, publicKey: own.processKey) }

  /// Whether this process's own certificate has expired.
  package func hasExpired(at now: Now) -> Bool {
    now.wallSeconds > own.certificate.validity.upperBound
  }

  // MARK: Changes

  /// Returns the trust with a renewed identity of the same name and role. The process key and the NodeID stay.
  package func renewed(_ identity: MeshIdentity, authorities: [MeshAuthority.PublicKey]) -> NodeTrustConfiguration {
    var trust = self
    (trust.own, trust.authorities) = (Credential(identity, processKey: own.processKey), authorities)
    trust.dropUnverifiedBans()
    return trust
  }

  /// Removes the entries of CAs that are not trusted any more. New members would refuse them, so the members' policies
  /// would differ for good.
  private mutating func dropUnverifiedBans() {
    policy = policy.keeping { [self] in !$0.isSigned || $0.isSigned(byOneOf: authorities, clusterID: clusterID) }
  }

  /// Returns the trust with the later decisions of another policy, which must come from a member.
  ///
  /// - Parameter mayRequire: see `TrustPolicy.merged`.
  package func adopting(_ other: TrustPolicy, mayRequire: Bool, now: Now) -> NodeTrustConfiguration {
    let latest = now.wallMilliseconds + Self.versionTolerance
    let other = other.version <= latest ? other : other.requiring(false, version: TrustPolicy.configured)
    var trust = self
    trust.policy = policy.merged(with: other, mayRequire: mayRequire) { entry in
      entry.isSigned ? entry.isSigned(byOneOf: authorities, clusterID: clusterID) : entry.version <= latest
    }
    return trust
  }

  // MARK: Checking other processes

  /// Checks all but the signatures of a certificate. That is quick, and enough for a certificate that was verified
  /// before.
  package func problem(withTermsOf certificate: MeshCertificate, now: Now) -> IdentityProblem? {
    guard authorities.contains(where: { $0.number == certificate.authority }) else { return .unknownAuthority }
    if let ban = policy.ban(of: certificate) { return ban.scope == .everything ? .banned : .issuedBeforeBan }
    guard now.wallSeconds <= certificate.validity.upperBound else { return .expired }
    return now.wallSeconds + Self.clockTolerance < certificate.validity.lowerBound ? .notYetValid : nil
  }

  /// Checks a credential completely; nil when it is valid.
  package func problem(with credential: Credential, now: Now) -> IdentityProblem? {
    let certificate = credential.certificate
    if let problem = problem(withTermsOf: certificate, now: now) { return problem }
    let isSigned = authorities.contains { authority in
      authority.number == certificate.authority
        && SigningKey.verify(certificate.signature, of: certificate.signedBytes, as: .certificate, by: authority.bytes)
    }
    return isSigned && credential.isSignedByHolder ? nil : .badSignature
  }

  /// Checks this process's own credential, except for a ban.
  package func ownProblem(now: Now) -> IdentityProblem? {
    var trust = self
    trust.policy = TrustPolicy(isRequired: true)
    return trust.problem(with: own, now: now)
  }

  /// Says why this process refuses a certificate.
  package func sentence(_ problem: IdentityProblem, about certificate: MeshCertificate, now: Now)
    -> String
  {
    problem.sentence(about: certificate, judge: own.certificate.name, clock: now.wallSeconds)
  }
}

extension Now {
  /// The wall-clock time in seconds since 1970.
  package var wallSeconds: UInt64 { wallMilliseconds / 1_000 }
}
