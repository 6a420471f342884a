#if Tools
import Foundation
package import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization

/// A check by a GET request, which passes with a status of 200 to 399.
package final class HTTPCheck: Sendable {
  /// Most redirects in a row, as in Kubernetes. One more fails the check.
  private static let redirectLimit = 10

  private let page: CheckedPage
  private let followsRedirects: Bool
  private let timeout: Duration
  private let logger: Logger
  /// Is made for the first page that needs it, so that plain HTTP needs no CA certificates.
  private let tls = Mutex<NIOSSLContext?>(nil)
  private let hasLoggedRedirect = Atomic(false)

  /// - Throws: `AdminError` if the CA certificates for HTTPS cannot be read.
  package init(_ page: CheckedPage, followsRedirects: Bool, timeout: Duration, logger: Logger) throws(AdminError) {
    self.page = page
    self.followsRedirects = followsRedirects
    self.timeout = timeout
    self.logger = logger
    if page.isSecure { _ = try tlsContext() }
  }

  /// Runs the check once. Only a cancellation ends the wait for a response.
  package func run() async throws(CheckFailure) {
    var page = page
    for _ in 0...Self.redirectLimit {
      let response: CheckResponse
      do { response = try await get(page) } catch {
        throw CheckFailure("\(page.request) failed: \(Self.reason(for: error))")
      }
      guard (200..<400).contains(response.status) else {
        let isMarkup = response.body.first == UInt8(ascii: "<")
        throw CheckFailure("\(page.request) answered \(response.status)", quoting: isMarkup ? [] : response.body)
      }
      guard let location = response.location else { return }
      let next = page.redirected(to: location)
      guard followsRedirects, let next else { return logRedirect(of: page, to: location, isOnHost: next != nil) }
      page = next
    }
    throw CheckFailure("\(self.page.request) was redirected more than \(Self.redirectLimit) times")
  }

  private func logRedirect(of page: CheckedPage, to location: String, isOnHost: Bool) {
    guard !hasLoggedRedirect.exchange(true, ordering: .relaxed) else { return }
    let place = TerminalText.line(String(location.prefix { $0 != "?" }.prefix(CheckFailure.quotedLimit)))
    let remedy =
      isOnHost
      ? "add --check-follow-redirects" : "if that is this service's name, add --check-host and --check-follow-redirects"
    logger.warning(
      "the health check gets a redirect, and passes even if the service is down; \(remedy)",
      metadata: ["request": "\(page.request)", "location": "\(place)"])
  }

  private func get(_ page: CheckedPage) async throws -> CheckResponse {
    let tls = page.isSecure ? try tlsContext() : nil
    let request = """
      GET \(page.target) HTTP/1.1\r
      Host: \(page.authority)\r
      User-Agent: shoal-check\r
      Accept: */*\r
      Connection: close\r
      \r

      """
    let connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .connectTimeout(TimeAmount(timeout))
      .connect(host: page.address.host, port: Int(page.address.port)) { channel in
        channel.eventLoop.makeCompletedFuture {
          if let tls { try AdminHTTPTransport.addTLS(tls, for: page.name, to: channel) }
          return try NIOAsyncChannel<ByteBuffer, Never>(wrappingChannelSynchronously: channel)
        }
      }
    // A service may have answered and closed already, so a failed write is no failure of the check.
    connection.channel.writeAndFlush(ByteBuffer(string: request), promise: nil)
    // `executeThenClose` waits until the connection is closed, and TLS waits for the service's closing message. The
    // result is known before that.
    let (results, result) = AsyncThrowingStream.makeStream(of: CheckResponse.self)
    let reading = Task {
      try await connection.executeThenClose { inbound in
        do { result.yield(try await Self.response(from: inbound)) } catch { result.finish(throwing: error) }
      }
    }
    defer { reading.cancel() }
    for try await response in results { return response }
    throw CancellationError()
  }

  private static func response(from inbound: NIOAsyncChannelInboundStream<ByteBuffer>) async throws -> CheckResponse {
    var response = CheckResponse()
    do {
      for try await bytes in inbound {
        try response.receive(bytes.readableBytesView)
        if response.isComplete { return response }
      }
    } catch  where error is IOError || error as? NIOSSLError == .uncleanShutdown {
      // Many servers end a response by a reset, or without TLS's closing message.
    }
    try response.close()
    return response
  }

  private func tlsContext() throws(AdminError) -> NIOSSLContext {
    if let context = tls.withLock({ $0 }) { return context }
    let authorities = ProcessInfo.processInfo.environment["SSL_CERT_FILE"]
    let context = try SeedDiscoveryHTTPSClient.context(authorities: authorities)
    tls.withLock { $0 = context }
    return context
  }

  private static func reason(for error: any Error) -> String {
    if let failure = error as? CheckResponse.Failure { return failure.rawValue }
    if error as? NIOSSLExtraError == .failedToValidateHostname {
      return "its certificate is for another name or address; give that name with --check-host"
    }
    return AdminHTTPTransport.Failure(tls: error)?.description ?? AdminHTTPTransport.reason(for: error)
  }
}
#endif
