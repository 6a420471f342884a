#if Tools
import Foundation
import Logging
package import NIOSSL
import Shoal
import ShoalInput

/// The files for serving an HTTP API over TLS. Changed files are read again, so certificates can be renewed without a
/// restart.
public struct AdminTLS: Sendable {
  /// A PEM file with the server's certificate, followed by its intermediate certificates.
  public var certificate: String
  /// A PEM file with the certificate's private key.
  public var key: String
  /// A PEM file with the CA that must have signed the certificate of each client. Default nil: clients need
  /// none.
  public var clientAuthority: String?

  /// Stores the paths; `AdminServer.start` reads the files.
  public init(certificate: String, key: String, clientAuthority: String? = nil) {
    self.certificate = certificate
    self.key = key
    self.clientAuthority = clientAuthority
  }

  /// The TLS context for new connections, and when its certificate expires.
  struct Served: Sendable {
    let context: NIOSSLContext
    /// When the certificate expires.
    let endsAt: Date
  }

  /// Warnings begin when the certificate expires within this time, in seconds.
  private static let notice: TimeInterval = 14 * 86_400

  /// A warning if the certificate has expired or soon will; nil otherwise.
  package var warning: String? {
    (try? PEMFile.certificates(certificate)).flatMap { warning(endingAt: PEMFile.end(of: $0)) }
  }

  private func warning(endingAt end: Date) -> String? {
    let timeLeft = end.timeIntervalSinceNow
    guard timeLeft < Self.notice else { return nil }
    guard timeLeft > 0 else {
      return "the certificate \(certificate) has expired, and clients reject it; replace it"
    }
    let days = Int(timeLeft / 86_400)
    return
      "the certificate \(certificate) expires in \(days == 0 ? "less than a day" : "\(days + 1) days"); replace it"
  }

  /// Logs a warning once a day while the certificate is about to expire, and when it has expired. Returns when the task
  /// is cancelled.
  func watch(_ served: WatchedFiles<Served>, _ logger: Logger) async {
    while !Task.isCancelled {
      let timeLeft = served.current.endsAt.timeIntervalSinceNow
      let isNear = (0..<86_400).contains(timeLeft)
      do { try await Task.sleep(for: .seconds(isNear ? timeLeft + 1 : 86_400)) } catch { return }
      if let warning = warning(endingAt: served.current.endsAt) { logger.warning("\(warning)") }
    }
  }

  var files: [String] { [certificate, key] + (clientAuthority.map { [$0] } ?? []) }

  /// Loads the certificate, its key and the CA.
  ///
  /// - Parameter protocols: names of protocols, for clients that choose one by ALPN. Default: none.
  /// - Throws: `.unusableCertificate`, naming the file that is wrong, or all files when they do not fit together.
  func served(for protocols: [String] = []) throws(AdminError) -> Served {
    let chain = try PEMFile.certificates(certificate)
    var configuration = TLSConfiguration.makeServerConfiguration(
      certificateChain: chain.map { .certificate($0) },
      privateKey: .privateKey(try PEMFile.privateKey(key)))
    configuration.minimumTLSVersion = .tlsv12
    configuration.applicationProtocols = protocols
    if let clientAuthority {
      configuration.trustRoots = .certificates(try PEMFile.certificates(clientAuthority))
      // Client certificates are not checked for a host name, because clients have none.
      configuration.certificateVerification = .noHostnameVerification
    }
    return Served(context: try PEMFile.context(configuration, of: files), endsAt: PEMFile.end(of: chain))
  }
}

/// The files for connecting to an agent over TLS: its CA, and a client certificate if the agent wants one.
package struct AdminClientTLSFiles: Sendable {
  /// A PEM file with the CA that must have signed the agent's certificate.
  package var authority: String
  /// PEM files with a certificate to show to the agent, and with its private key.
  package var identity: (certificate: String, key: String)?

  package init(authority: String, identity: (certificate: String, key: String)? = nil) {
    self.authority = authority
    self.identity = identity
  }

  /// Reads the files, and makes the settings for TLS connections to an agent.
  ///
  /// - Throws: `.unusableCertificate` when a file cannot be read or used.
  package func context() throws(AdminError) -> NIOSSLContext {
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.minimumTLSVersion = .tlsv12
    configuration.trustRoots = .certificates(try PEMFile.certificates(authority))
    if let identity {
      configuration.certificateChain = try PEMFile.certificates(identity.certificate).map { .certificate($0) }
      configuration.privateKey = .privateKey(try PEMFile.privateKey(identity.key))
    }
    return try PEMFile.context(configuration, of: [authority] + (identity.map { [$0.certificate, $0.key] } ?? []))
  }
}

/// Reads certificates and keys from PEM files, with errors for operators.
private enum PEMFile {
  static func certificates(_ path: String) throws(AdminError) -> [NIOSSLCertificate] {
    let bytes = try content(of: path)
    guard let found = try? NIOSSLCertificate.fromPEMBytes(bytes), !found.isEmpty else {
      throw failure("The file \(path) has no certificate in PEM format.")
    }
    return found
  }

  /// When the first certificate of a chain, which is the server's, expires.
  static func end(of chain: [NIOSSLCertificate]) -> Date {
    Date(timeIntervalSince1970: chain.first.map { TimeInterval($0.notValidAfter) } ?? 0)
  }

  static func privateKey(_ path: String) throws(AdminError) -> NIOSSLPrivateKey {
    let bytes = try content(of: path)
    do { return try NIOSSLPrivateKey(bytes: bytes, format: .pem) } catch {
      throw failure("The file \(path) has no private key in PEM format that needs no passphrase.")
    }
  }

  static func context(_ configuration: TLSConfiguration, of paths: [String]) throws(AdminError) -> NIOSSLContext {
    do { return try NIOSSLContext(configuration: configuration) } catch {
      throw failure(
        "The certificate and the key do not belong together, or cannot be used: \(paths.joined(separator: ", ")).")
    }
  }

  /// Longest file of certificates or keys, in bytes. Longer ones are refused.
  private static let fileLimit = 1 << 24

  private static func content(of path: String) throws(AdminError) -> [UInt8] {
    let bytes: [UInt8]
    do {
      let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: FilePath.expanded(path)))
      bytes = [UInt8](try file.read(upToCount: fileLimit + 1) ?? Data())
    } catch {
      throw failure("The file \(path) cannot be read: \(FileFailure.reason(for: error)).")
    }
    guard bytes.count <= fileLimit else { throw failure("The file \(path) has more than \(fileLimit) bytes.") }
    // Removes a byte order mark, which would hide the first PEM block. Files that are no text stay as they are:
    // between blocks, PEM allows any bytes.
    return (try? TextFile.text(bytes)).map { Array($0.utf8) } ?? bytes
  }

  private static func failure(_ message: String) -> AdminError { AdminError(.unusableCertificate, message) }
}
#endif
