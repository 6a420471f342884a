#if Tools
package import Shoal
import ShoalSecurity

/// Whether a cluster requires identities: the answer to `GET /v1/identities` and to each change of that setting.
package struct CertificateModeReport: Codable, Sendable, Hashable {
  package struct Certificate: Codable, Sendable, Hashable {
    package var name: String
    /// The id of the CA that has signed the certificate.
    package var ca: String
    /// When the certificate expires, in ISO 8601.
    package var validUntil: String
  }

  package struct Obstacle: Codable, Sendable, Hashable {
    package var name: String
    package var reason: String
  }

  package var required: Bool
  /// The certificates of the living members.
  package var certificates: [Certificate]
  package var unready: [Obstacle]

  package init(_ status: IdentityStatus, _ mesh: Mesh) {
    required = status.isRequired
    certificates = mesh.members.compactMap { mesh.certificate(of: $0.id) }.map {
      Certificate(name: $0.name, ca: $0.authorityID, validUntil: UTCTime.text($0.validity.upperBound))
    }
    unready = status.unready.map { Obstacle(name: $0.name, reason: $0.reason) }
  }

  /// The report in plain sentences, for operators.
  package var sentences: String {
    let lines =
      certificates.map { "\($0.name)  valid until \($0.validUntil)  CA \($0.ca)" }
      + [required ? "Identities are required." : "Identities are optional: the cluster key is enough to join."]
      + (unready.isEmpty ? ["All live members are ready."] : unready.map { "\($0.name) is not ready: \($0.reason)." })
    return lines.joined(separator: "\n")
  }
}

/// The cluster's bans: the answer to `GET /v1/bans` and to each change of them.
package struct BansReport: Codable, Sendable, Hashable {
  package struct Ban: Codable, Sendable, Hashable {
    package var name: String
    /// When the ban began, in ISO 8601.
    package var since: String
    /// Whether certificates that were issued after `since` are accepted.
    package var allowsNewCertificates: Bool
    /// Whether a CA has signed the ban.
    package var signed: Bool
  }

  package var bans: [Ban]
  /// Living members that have not acknowledged the change.
  package var unconfirmed: [String]

  package init(_ mesh: Mesh, unconfirmed: [Member] = []) {
    bans = mesh.bans.map {
      Ban(
        name: $0.name, since: UTCTime.text($0.sinceSeconds), allowsNewCertificates: $0.allowsNewCertificates,
        signed: $0.isSigned)
    }
    self.unconfirmed = unconfirmed.map(\.name)
  }

  /// The report in plain sentences, for operators.
  package var sentences: String {
    var lines = bans.map { ban in
      "\(ban.name)  " + (ban.allowsNewCertificates ? "banned if its certificate is older than" : "banned since")
        + " \(ban.since)\(ban.signed ? "  signed by a CA" : "")"
    }
    if bans.isEmpty { lines.append("There are no bans.") }
    if !unconfirmed.isEmpty {
      lines.append(
        "Not acknowledged by \(unconfirmed.joined(separator: ", ")): they have not answered, or cannot store the change. Their logs may say why."
      )
    }
    return lines.joined(separator: "\n")
  }
}
#endif
