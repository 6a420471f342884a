package import Foundation
import NIOCore
import NIOHTTP1

/// Makes the HTTP requests of sources of seeds.
package struct SeedDiscoveryHTTPClient: Sendable {
  package struct Request: Sendable {
    package let method: String
    package let url: URL
    package let headers: [(String, String)]
    package let body: Data

    /// The path with the query, as it stands in the request line.
    package var target: String {
      let path = url.path(percentEncoded: true)
      return (path.isEmpty ? "/" : path) + (url.query(percentEncoded: true).map { "?\($0)" } ?? "")
    }
  }

  /// Makes a request over TLS, and returns the response.
  package typealias SecureSender = @Sendable (Request) async throws -> HTTPAnswer

  private let headers: [String: String]
  private let secureSender: SecureSender?

  /// - Parameters:
  ///   - headers: sent with each request.
  ///   - secureSender: nil when the program speaks no TLS.
  package init(headers: [String: String] = [:], secureSender: SecureSender? = nil) {
    (self.headers, self.secureSender) = (headers, secureSender)
  }

  /// Parses a URL of HTTP or HTTPS; nil for other texts.
  static func url(_ text: String) -> URL? {
    guard text.hasPrefix("http://") || text.hasPrefix("https://"), let url = URL(string: text) else { return nil }
    return url.host?.isEmpty == false ? url : nil
  }

  /// Whether a header is valid in a request (RFC 9110 §5.1).
  package static func isHeader(_ name: String, _ value: String) -> Bool {
    !name.isEmpty && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && !"\"(),/:;<=>?@[\\]{}".utf8.contains($0) }
      && value.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
  }

  /// Most bytes of a server's error page that are shown.
  private static let errorTextLimit = 200

  /// Describes an answer whose status is not 200, with the server's own words unless they are a web page.
  private static func failure(of answer: HTTPAnswer) -> String {
    let status = HTTPResponseStatus(statusCode: answer.status)
    let text = String(decoding: answer.body.prefix(errorTextLimit), as: UTF8.self).trimmingCharacters(
      in: .whitespacesAndNewlines)
    return "the server answered \(status)" + (text.isEmpty || text.hasPrefix("<") ? "" : ": \(text.debugDescription)")
  }

  /// Returns the text of the answer. Fails when its status is not 200.
  @discardableResult
  func send(_ method: String, _ url: URL, body: Data = Data()) async throws -> String {
    let all = [("Accept", "application/json, text/plain")] + headers.sorted { $0.key < $1.key }.map { ($0, $1) }
    let request = Request(method: method, url: url, headers: all, body: body)
    let answer = try await url.scheme == "https" ? sendSecure(request) : Self.sendPlain(request)
    guard answer.status == 200 else { throw SeedFailure(Self.failure(of: answer)) }
    // The last line of a truncated page is incomplete, and may look like another address.
    let end = answer.isTruncated ? answer.body.lastIndex(of: UInt8(ascii: "\n")) : nil
    return String(decoding: answer.body[..<(end ?? answer.body.endIndex)], as: UTF8.self)
  }

  private func sendSecure(_ request: Request) async throws -> HTTPAnswer {
    guard let secureSender else {
      throw SeedFailure("this program has no TLS support; use exec:curl -fsS URL, or your own SeedProvider")
    }
    return try await secureSender(request)
  }

  private static func sendPlain(_ request: Request) async throws -> HTTPAnswer {
    let call = HTTPCall(
      request.method, request.target, host: request.url.host ?? "", port: UInt16(clamping: request.url.port ?? 80),
      headers: request.headers, body: request.body)
    do { return try await call.perform(timeout: .seconds(SeedSource.patience), bodyLimit: SeedSource.pageLimit) } catch
    {
      switch error {
      case .timeout, .unreachable(ChannelError.connectTimeout):
        throw SeedFailure("the server took over \(SeedSource.patience) s")
      case .unreachable(let cause): throw SeedFailure("the server cannot be reached: \(cause)")
      case .closed: throw SeedFailure("the server closed the connection before the response was complete")
      case .invalid(let cause): throw cause
      }
    }
  }
}
