#if Tools
import Foundation
import NIOCore
import NIOPosix
import Shoal

/// The ways in which an agent checks the service beside it.
package enum ServiceCheck: Sendable {
  /// A GET request, which passes with a status of 200 to 399. Redirects are not followed.
  case http(AdminAddress, target: String, isSecure: Bool)
  /// Passes when the service accepts a connection.
  case tcp(AdminAddress)
  /// A shell command, which passes with the exit status 0.
  case command(String)

  struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
  }

  /// Most bytes of an error page or of a command's output that a failure quotes.
  static let quotedLimit = 200

  /// Returns nil unless the text is a URL of HTTP or HTTPS without a user's name.
  package init?(url text: String) {
    guard let url = URLComponents(string: text), let scheme = url.scheme?.lowercased(),
      ["http", "https"].contains(scheme),
      url.user == nil, let host = url.host,
      let address = try? AdminAddress("\(host):\(url.port ?? (scheme == "http" ? 80 : 443))"), address.port != 0
    else { return nil }
    let path = url.percentEncodedPath.isEmpty ? "/" : url.percentEncodedPath
    self = .http(address, target: path + (url.percentEncodedQuery.map { "?\($0)" } ?? ""), isSecure: scheme == "https")
  }

  /// Returns a function that runs the check once, and throws why it has failed.
  ///
  /// - Throws: `AdminError` if the CA certificates for HTTPS cannot be read.
  package func prepare(timeout: Duration) throws(AdminError) -> @Sendable () async throws -> Void {
    switch self {
    case .http(let address, let target, let isSecure):
      let authorities = ProcessInfo.processInfo.environment["SSL_CERT_FILE"]
      let tls = isSecure ? try SeedDiscoveryHTTPSClient.context(authorities: authorities) : nil
      let transport = AdminHTTPTransport(address: address, timeout: timeout, tls: tls)
      return { try await Self.get(target, through: transport) }
    case .tcp(let address): return { try await Self.connect(to: address, timeout: timeout) }
    case .command(let command): return { try await CheckCommand.run(command) }
    }
  }

  private static func get(_ target: String, through transport: AdminHTTPTransport) async throws {
    // The query may hold a secret, and all members can read a failure.
    let request = "GET \(transport.address)\(target.prefix { $0 != "?" })"
    let answer: HTTPAnswer
    do { answer = try await transport.perform("GET", target, headers: [("User-Agent", "shoal-check")]) } catch {
      throw Failure("\(request) failed: \(error)")
    }
    guard !(200..<400).contains(answer.status) else { return }
    let isPage = answer.body.first == UInt8(ascii: "<")
    throw Failure("\(request) answered \(answer.status)\(isPage ? "" : quote(Array(answer.body.prefix(quotedLimit))))")
  }

  private static func connect(to address: AdminAddress, timeout: Duration) async throws {
    let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(TimeAmount(timeout))
    do { try await bootstrap.connect(host: address.host, port: Int(address.port)).get().close(promise: nil) } catch {
      throw Failure("the connection to \(address) failed: \(AdminHTTPTransport.reason(for: error))")
    }
  }

  /// Returns a service's own words as one line behind a colon; an empty text if there are none.
  static func quote(_ bytes: [UInt8]) -> String {
    let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).joined(separator: " ")
    return words.isEmpty ? "" : ": \(TerminalText.line(words))"
  }
}
#endif
