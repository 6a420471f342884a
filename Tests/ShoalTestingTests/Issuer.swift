import Foundation
import Shoal
import ShoalCore
import ShoalTesting
import Synchronization

/// A CA for a test cluster, with the identity files of its members and clients, which a test can replace.
final class Issuer: Sendable {
  private struct Files {
    var identities: [String: MeshIdentity] = [:]
    var authorities: [MeshAuthority.PublicKey]
  }

  let authority: MeshAuthority
  private let files: Mutex<Files>

  init() throws {
    authority = try MeshAuthority.generate()
    files = Mutex(Files(authorities: [authority.publicKey]))
  }

  /// The wall-clock time of a test cluster.
  static func date(after elapsed: Duration) -> Date {
    Date(timeIntervalSince1970: 1_767_225_600 + elapsed / .seconds(1))
  }

  /// Gives a name a new identity.
  @discardableResult
  func issue(
    _ name: String, role: MeshCertificate.Role = .member, at elapsed: Duration = .zero,
    validFor lifetime: Duration = .seconds(86_400), by other: MeshAuthority? = nil
  ) throws -> MeshIdentity {
    let identity = try (other ?? authority).issue(
      name, role: role, clusterID: "test", validFor: lifetime, from: Self.date(after: elapsed))
    put(identity, for: name)
    return identity
  }

  func put(_ identity: MeshIdentity, for name: String) { files.withLock { $0.identities[name] = identity } }

  func trust(_ authorities: [MeshAuthority]) { files.withLock { $0.authorities = authorities.map(\.publicKey) } }

  /// The settings of a process that reads the files of this name. A name without an identity gets one.
  func configuration(_ name: String, role: MeshCertificate.Role = .member) -> IdentityConfiguration {
    IdentityConfiguration { [self] in
      (try files.withLock { $0.identities[name] } ?? issue(name, role: role), files.withLock(\.authorities))
    }
  }

  func configure(_ configuration: inout MeshConfiguration) {
    configuration.identity = self.configuration(configuration.name)
  }

  func connectClient(_ name: String = "client", to cluster: TestCluster) async throws -> MeshClient {
    try await cluster.connectClient(name) { $0.identity = configuration(name, role: .client) }
  }
}

extension TestCluster {
  /// Restarts a member, and returns whether its seeds refuse it as banned.
  func isRefusedAsBanned(_ member: some TestMember) async -> Bool {
    guard let mesh = try? await restart(member) else { return false }
    try? await run(for: .seconds(3))
    return mesh.phase == .joining && mesh.health.summary.contains("\(member.testMemberName) is banned")
  }
}
