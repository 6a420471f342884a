#if Tools
import Foundation
import NIOSSL
package import Shoal

/// Makes the requests of sources of seeds over `https`.
package enum SeedDiscoveryHTTPSClient {
  /// Returns the response.
  ///
  /// - Throws: why the request has failed.
  package static func send(_ request: SeedDiscoveryHTTPClient.Request) async throws -> HTTPAnswer {
    guard let url = URLComponents(url: request.url, resolvingAgainstBaseURL: false), let host = url.host,
      let port = UInt16(exactly: url.port ?? 443)
    else { throw AdminError(.invalidAddress, "it is not a URL") }
    let exchange = AdminHTTPTransport(
      address: try AdminAddress("\(host):\(port)"), timeout: .seconds(5),
      tls: try context(authorities: ProcessInfo.processInfo.environment["SSL_CERT_FILE"]))
    return try await exchange.perform(request.method, request.target, headers: request.headers, body: request.body)
  }

  /// Makes a TLS context that trusts the certificate authorities of this machine.
  ///
  /// - Parameter authorities: a file with the CAs to trust instead; nil or empty for none.
  static func context(authorities: String?) throws(AdminError) -> NIOSSLContext {
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.minimumTLSVersion = .tlsv12
    let file = authorities.flatMap { $0.isEmpty ? nil : $0 }
    if let file { configuration.trustRoots = .file(file) }
    do { return try NIOSSLContext(configuration: configuration) } catch {
      throw AdminError(
        .unusableCertificate,
        "\(file ?? "the system's CA certificates") cannot be read; install ca-certificates, or set SSL_CERT_FILE")
    }
  }
}
#endif
