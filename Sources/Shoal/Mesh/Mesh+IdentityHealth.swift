import ShoalCore
import ShoalSecurity

/// Health findings and metrics about identities.
extension Mesh {
  private typealias Finding = ClusterHealth.Finding

  /// How long a refusal of this member stays a finding.
  private static let refusalMemory = Nanoseconds.seconds(30)
  private static let renewal =
    "Issue a new one with \"shoal ca issue\", and replace the identity file; no restart is needed."

  /// The findings that explain other findings, such as a member's death, and the warnings about the future.
  var identityFindings: (causes: [ClusterHealth.Finding], warnings: [ClusterHealth.Finding]) {
    guard let troubles = driver.keys.trust?.troubles else { return ([], []) }
    let (now, living, name) = (driver.runtime.now, members, myself.name)
    let names = Set(living.map(\.name))
    let dead = departed.filter { $0.status == .dead && !names.contains($0.name) }
    let certificates = (living + dead).compactMap { certificate(of: $0.id) }
      .sorted { ($0.validity.upperBound, $0.name) < ($1.validity.upperBound, $1.name) }
    let expired = certificates.filter { $0.validity.upperBound < now.wallSeconds }
    let ending = certificates.filter { ($0.renewalTime...$0.validity.upperBound).contains(now.wallSeconds) }
    let isOut = requiresIdentities && expired.contains { $0.name == name }
    var causes = [expiry(of: expired, "expired", level: isOut ? .failing : .degraded)]
    if let (reason, time) = troubles.refusal, now.monotonic.since(time) < Self.refusalMemory,
      isIsolated || !dead.isEmpty, !isOut
    {
      causes.append(
        Finding(
          level: isIsolated ? .failing : .degraded, cause: "Another member refuses \(name): \(reason).",
          effect: "Each sees the other as dead.", remedy: "They reconnect once that is fixed."))
    }
    let banned = Set(bans.filter { !$0.allowsNewCertificates }.map(\.name))
    causes += missingVoters().compactMap(\.name).filter(banned.contains).map { voter in
      Finding(
        level: .degraded, cause: "The voter \(voter) is banned.", effect: "The quorum tolerates one failure fewer.",
        remedy: "Give its name a new identity, and run \"shoal unban \(voter) --only-new\".")
    }
    let warnings = [
      expiry(of: ending, "expires", level: .degraded),
      troubles.loading.map {
        Finding(
          level: .degraded, cause: "\(name) cannot reload its identity: \($0).",
          effect: "It uses the previous one, but would not start again.", remedy: "Correct the file.")
      },
      troubles.writing.map {
        Finding(
          level: .degraded, cause: "\(name) cannot save the ban list: \($0).",
          effect: "Bans would be lost at a restart.",
          remedy: "Let it write that file, or give it a state file, and run \"shoal identities\".")
      },
    ]
    return (causes.compactMap(\.self), warnings.compactMap(\.self))
  }

  private func expiry(of certificates: [MeshCertificate], _ verb: String, level: ClusterHealth.Level) -> Finding? {
    guard let first = certificates.first else { return nil }
    let others = certificates.count == 1 ? "" : ", the first of \(certificates.count)"
    return Finding(
      level: level,
      cause: "The certificate of \(first.name) \(verb) at \(UTCTime.text(first.validity.upperBound))\(others).",
      effect: "Members refuse an expired certificate.", remedy: Self.renewal)
  }

  /// The metrics about identities; empty when this member has none.
  var identityMetrics: [MeshMetric] {
    guard let certificate else { return [] }
    return [
      MeshMetric(
        "certificate_remaining_seconds", .gauge, "Time until this member's certificate expires; negative afterwards.",
        Double(certificate.validity.upperBound) - Double(driver.runtime.now.wallSeconds)),
      MeshMetric(
        "certificate_validity_seconds", .gauge, "The whole validity period of this member's certificate.",
        Double(certificate.validity.upperBound - certificate.validity.lowerBound)),
      MeshMetric(
        "identities_required", .gauge, "1 while this member refuses processes without an identity.",
        requiresIdentities ? 1 : 0),
      MeshMetric("bans", .gauge, "Bans that this member enforces.", Double(bans.count)),
    ]
  }
}
