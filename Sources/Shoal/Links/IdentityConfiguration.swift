import ShoalInput
public import ShoalSecurity

/// The identity of one member or client, and the certificate authorities (CAs) that it trusts.
///
/// ```swift
/// configuration.identity = IdentityConfiguration(identityFile: "db-1.identity", caFile: "ca.pub")
/// ```
/// The process reads both again every second, so that a certificate is renewed or a CA replaced without a restart. If
/// they have become invalid, it logs an error and keeps the previous ones.
public struct IdentityConfiguration: Sendable {
  /// Returns the present identity, and the public keys of all trusted CAs. It may block on disk I/O.
  public typealias Loader = @Sendable () throws -> (identity: MeshIdentity, authorities: [MeshAuthority.PublicKey])

  /// Whether processes without an identity are refused. Default true. Set it to false while a running cluster moves to
  /// identities. The cluster's own setting replaces this one; see `Mesh.requireIdentities()`.
  public var isRequired = true
  /// The file in which a member keeps bans, and the result of `Mesh.requireIdentities()`, over restarts. Default nil:
  /// the path of the state file, or else of the identity file, with `+trust` appended. Without either, nothing is kept.
  public var trustFile: String?
  let load: Loader
  private let identityFile: String?

  /// Longest identity file or CA file, in bytes. A longer one is refused.
  private static let fileLimit = 1 << 16

  /// Uses the files that `shoal ca issue` and `shoal ca init` write. The CA file may hold several public keys.
  public init(identityFile: String, caFile: String) {
    self.identityFile = identityFile
    load = {
      (
        try Self.read("identity file", identityFile, as: MeshIdentity.init(text:)),
        try Self.read("CA file", caFile, as: MeshAuthority.PublicKey.all(in:))
      )
    }
  }

  /// Uses an identity that never changes.
  public init(_ identity: MeshIdentity, authorities: [MeshAuthority.PublicKey]) {
    self.init { (identity, authorities) }
  }

  /// Takes the identity from a source of your own, such as a secret store.
  public init(load: @escaping Loader) { (self.load, identityFile) = (load, nil) }

  /// The name in the certificate; nil when the identity cannot be read.
  package var certifiedName: String? { try? load().identity.certificate.name }

  /// The files that may hold a member's bans. The first one is written. The second one is from a time without a state
  /// file.
  func trustPaths(stateFile: String?) -> [String] {
    trustFile.map { [$0] }
      ?? [stateFile, identityFile.map(FilePath.expanded)].compactMap { path in path.map { $0 + "+trust" } }
  }

  /// Reads a file with keys or certificates.
  ///
  /// - Throws: `MeshError` that names the file, and never shows its content.
  package static func read<Value>(_ title: String, _ path: String, as parse: (String) throws -> Value) throws(MeshError)
    -> Value
  {
    let text: String
    do { text = try TextFile.read(path, limit: fileLimit) } catch {
      throw MeshError(
        .invalidConfiguration,
        "the \(title) \(FileFailure.name(path)) cannot be read: \(FileFailure.reason(for: error))",
        mayPass: true)
    }
    do { return try parse(text) } catch {
      throw MeshError(.invalidConfiguration, "the \(title) \(path) cannot be used: \(error)")
    }
  }
}
