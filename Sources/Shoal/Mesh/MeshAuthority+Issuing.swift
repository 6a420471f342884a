import ShoalCore
public import ShoalSecurity

#if canImport(FoundationEssentials)
public import FoundationEssentials
#else
public import Foundation
#endif

/// Issues certificates and signs bans. None of this needs a running cluster.
extension MeshAuthority {
  /// Creates a new identity: a secret key, and its certificate.
  ///
  /// - Parameters:
  ///   - name: the member's name, or any name for a client.
  ///   - role: what the holder may do. Default `member`.
  ///   - clusterID: the name of the cluster. Default `shoal`.
  ///   - lifetime: how long the certificate is valid; at least 1 s. Default 90 days.
  ///   - start: when the certificate becomes valid. Default nil: now.
  /// - Throws: `KeyError` for an invalid name or lifetime.
  public func issue(
    _ name: String, role: MeshCertificate.Role = .member, clusterID: String = "shoal",
    validFor lifetime: Duration = .seconds(90 * 86_400), from start: Date? = nil
  ) throws(KeyError) -> MeshIdentity {
    let secret = try MeshIdentity.SecretKey.generate()
    return try MeshIdentity(
      secret,
      certificate: try certify(
        secret.publicKey, as: name, role: role, clusterID: clusterID, validFor: lifetime, from: start))
  }

  /// Signs a certificate for a key that was generated on the holder's machine. The other parameters are those of
  /// `issue`.
  public func certify(
    _ key: MeshIdentity.PublicKey, as name: String, role: MeshCertificate.Role = .member, clusterID: String = "shoal",
    validFor lifetime: Duration = .seconds(90 * 86_400), from start: Date? = nil
  ) throws(KeyError) -> MeshCertificate {
    guard lifetime >= .seconds(1) else { throw KeyError(message: "a certificate must be valid for at least 1 s") }
    let first = Self.milliseconds(start) / 1_000
    let seconds = UInt64(min(lifetime / .seconds(1), 1e12))
    return try certify(key, name: name, role: role, clusterID: clusterID, validity: first...first + seconds)
  }

  /// Signs a ban, which `Mesh.apply(signedBan:)` takes. No member can lift it: only `signUnban` does.
  ///
  /// - Parameter time: the time of the decision; of two signed decisions, the later one wins. Default nil: now.
  /// - Returns: the ban as text, which is not secret.
  /// - Throws: `KeyError` for an invalid name.
  public func signBan(of name: String, clusterID: String = "shoal", at time: Date? = nil) throws(KeyError) -> String {
    try sign(.everything, name, clusterID, at: time)
  }

  /// Signs the end of a signed ban. The other parameters are those of `signBan`.
  ///
  /// - Parameter onlyNewCertificates: keeps refusing all certificates that were issued before `time`.
  public func signUnban(
    of name: String, clusterID: String = "shoal", onlyNewCertificates: Bool = false, at time: Date? = nil
  )
    throws(KeyError) -> String
  {
    try sign(onlyNewCertificates ? .earlierCertificates : .nothing, name, clusterID, at: time)
  }

  private func sign(_ scope: BanEntry.Scope, _ name: String, _ clusterID: String, at time: Date?) throws(KeyError)
    -> String
  {
    try Self.require(name, as: "name")
    let now = Self.milliseconds(time)
    return BanEntry(name: name, scope: scope, since: now / 1_000, version: now).signed(by: self, clusterID: clusterID)
      .text
  }

  /// Returns a time in milliseconds since 1970, between then and about the year 2900; the present time for nil.
  private static func milliseconds(_ time: Date?) -> UInt64 {
    guard let time else { return SystemRuntime().now.wallMilliseconds }
    return UInt64(min(max(0, time.timeIntervalSince1970 * 1_000), 3e13))
  }
}

extension MeshCertificate {
  /// When the certificate became valid. Members accept it up to five minutes earlier, since clocks differ.
  public var validFrom: Date { Date(timeIntervalSince1970: Double(validity.lowerBound)) }
  /// When the certificate expires.
  public var validUntil: Date { Date(timeIntervalSince1970: Double(validity.upperBound)) }
}
