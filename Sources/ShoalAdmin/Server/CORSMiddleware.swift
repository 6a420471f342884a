#if Tools
import HTTPTypes
import Hummingbird

/// Lets web pages of other origins read the answers of the HTTP API (CORS). `AdminRequestAuthorizer` decides what they may ask.
package enum CORSMiddleware {
  /// Writes an origin as browsers send it: in lower case, without a final slash or the scheme's default port. Nil for
  /// a text that is no origin.
  package static func origin(_ text: String) -> String? {
    guard
      let match = text.lowercased().wholeMatch(of: /(https?):\/\/([a-z0-9._-]+|\[[0-9a-f:.]+\])(?::([0-9]{1,5}))?\/?/)
    else { return nil }
    let port = match.3.flatMap { $0 == (match.1 == "http" ? "80" : "443") ? nil : ":\($0)" }
    return "\(match.1)://\(match.2)\(port ?? "")"
  }

  /// Answers a browser's preflight request, or adds the headers of CORS to the answer of `next`.
  static func respond(
    to request: Request, allowing origins: Set<String>, by next: () async throws -> Response
  ) async rethrows -> Response {
    guard let origin = request.headers[.origin], origins.contains(origin) else { return try await next() }
    var response: Response
    if request.method == .options {
      response = Response(
        status: .noContent,
        headers: [
          .accessControlAllowMethods: "GET, HEAD, POST, PUT, DELETE", .accessControlMaxAge: "600",
          .accessControlAllowHeaders:
            (["Authorization, Content-Type, If-Match, If-None-Match"]
            + request.headers[values: .accessControlRequestHeaders]).joined(separator: ", "),
        ])
    } else {
      response = try await next()
      response.headers[.accessControlExposeHeaders] =
        "ETag, Retry-After, Shoal-Time-Left, Shoal-Member, Shoal-Address, Shoal-Service"
    }
    response.headers[.accessControlAllowOrigin] = origin
    response.headers[.vary] = "Origin"
    return response
  }
}
#endif
