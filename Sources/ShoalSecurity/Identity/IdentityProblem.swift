/// The reason why a certificate is refused. The raw value travels in the handshake.
package enum IdentityProblem: UInt8, Sendable, CaseIterable {
  case unknownAuthority = 1
  case badSignature = 2
  case expired = 3
  case notYetValid = 4
  case banned = 5
  /// A process with a client's certificate has acted as a member.
  case notMember = 6
  /// The name's ban was lifted only for later certificates.
  case issuedBeforeBan = 7

  var isBan: Bool { self == .banned || self == .issuedBeforeBan }

  /// Says what is wrong with a certificate, and what to do.
  ///
  /// - Parameters:
  ///   - judge: the name of the process that has checked the certificate.
  ///   - clock: that process's time, in seconds since 1970.
  package func sentence(about certificate: MeshCertificate, judge: String, clock: UInt64) -> String {
    let (name, time) = (certificate.name, "the clock of \(judge) says \(UTCTime.text(clock))")
    return switch self {
    case .unknownAuthority:
      "the certificate of \(name) is signed by CA \(certificate.authorityID), which \(judge) does not trust; "
        + "issue it with the cluster's CA, or add that CA to the CA file of \(judge)"
    case .badSignature:
      "the certificate of \(name) has a signature that is not valid in this cluster; issue a new one"
    case .expired:
      "the certificate of \(name) expired at \(UTCTime.text(certificate.validity.upperBound)), and \(time); "
        + "renew the certificate, or correct that clock"
    case .notYetValid:
      "the certificate of \(name) is valid from \(UTCTime.text(certificate.validity.lowerBound)), but \(time); "
        + "correct that clock, or the clock of the CA's machine"
    case .banned: "\(name) is banned on \(judge); \"shoal bans\" lists the bans"
    case .issuedBeforeBan: "\(name) is banned with this certificate on \(judge); issue a new one"
    case .notMember:
      "the certificate of \(name) is a client's, and cannot be used by a member; issue one with --role member"
    }
  }
}
