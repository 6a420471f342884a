#if Tools
import Foundation

/// Requests about identities and bans.
extension AdminClient {
  /// Asks whether the members are ready for identities, or changes whether identities are required.
  ///
  /// - Throws: `.refused` with the members that are not ready.
  package func identities(requiring isRequired: Bool? = nil) async throws(AdminError) -> CertificateModeReport {
    guard let isRequired else { return try await ask("GET", "/v1/identities", for: CertificateModeReport.self) }
    return try await ask("POST", "/v1/identities/\(isRequired ? "require" : "accept")", for: CertificateModeReport.self)
  }

  package func bans() async throws(AdminError) -> BansReport { try await ask("GET", "/v1/bans", for: BansReport.self) }

  package func ban(_ name: String) async throws(AdminError) -> BansReport {
    try await ask("POST", "/v1/members/\(Self.encoded(name))/ban", for: BansReport.self)
  }

  package func unban(_ name: String, onlyNew: Bool) async throws(AdminError) -> BansReport {
    try await ask("POST", "/v1/members/\(Self.encoded(name))/unban?onlyNew=\(onlyNew)", for: BansReport.self)
  }

  package func apply(signedBan text: String) async throws(AdminError) -> BansReport {
    try await ask("POST", "/v1/bans", body: Data(text.utf8), for: BansReport.self)
  }
}
#endif
