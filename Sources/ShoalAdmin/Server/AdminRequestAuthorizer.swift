#if Tools
/// Decides whether a request to the HTTP API is allowed. Depends only on the facts in the request.
///
/// On loopback, every process of the machine can connect, and so can a web page in a browser of the machine. Hence
/// there are three rules. A request that changes something needs the token, which a page or another user cannot read.
/// `Host` must be loopback, so that a name which an attacker points at 127.0.0.1 does not pass. A request from a web
/// page of another origin is refused; the agent's own page may send requests. Beyond loopback, `Host` may be anything,
/// and reads need a token too. So do all requests from the further origins that an operator has allowed.
package struct AdminRequestAuthorizer: Sendable {
  /// The facts about a request that the guard checks.
  package struct Request: Sendable {
    package var role: AccessRole
    package var subject: TokenPermissions.Subject
    /// The `Host` header with its port; nil when there is none, or more than one.
    package var host: String?
    /// The `Origin` header, by which a browser names the page that sends the request.
    package var origin: String?
    /// `X-Forwarded-Host`: the host that a proxy was asked for. A page of another server cannot send it without
    /// permission.
    package var forwardedHost: String?
    package var authorization: String?

    package init(
      role: AccessRole, subject: TokenPermissions.Subject = .cluster, host: String?, origin: String? = nil,
      forwardedHost: String? = nil, authorization: String? = nil
    ) {
      self.role = role
      self.subject = subject
      self.host = host
      self.origin = origin
      self.forwardedHost = forwardedHost
      self.authorization = authorization
    }
  }

  package enum Refusal: Sendable, Hashable {
    /// The request comes from a web page that another server has sent.
    case origin
    /// The `Host` of the request is not loopback, though the server's address is.
    case host
    /// The request needs a token and has none.
    case missingToken
    /// The token of the request is unknown.
    case wrongToken
    /// The token of the request does not grant this role.
    case missingRole(AccessRole)
    /// The token of the request is limited to stores, and the request is about something else.
    case limitedToken
  }

  private let isLoopback: Bool
  private let tokens: AdminTokens
  /// The origins of other web pages that may send requests.
  private let origins: Set<String>

  package init(isLoopback: Bool, tokens: AdminTokens, origins: Set<String> = []) {
    (self.isLoopback, self.tokens, self.origins) = (isLoopback, tokens, origins)
  }

  package func refusal(for request: Request) -> Refusal? {
    var needsToken = request.role > .read || !isLoopback
    if let origin = request.origin,
      ![request.host, request.forwardedHost].contains(where: { Self.isOwn(origin, host: $0) })
    {
      guard origins.contains(origin) else { return .origin }
      needsToken = true
    }
    if isLoopback, !(request.host.map(Self.isLoopback(hostHeader:)) ?? false) { return .host }
    guard needsToken else { return nil }
    guard let authorization = request.authorization else { return .missingToken }
    let grants = tokens.grants(for: authorization)
    guard !grants.isEmpty else { return .wrongToken }
    if grants.contains(where: { $0.allows(request.role, on: request.subject) }) { return nil }
    return grants.contains { $0.role == nil } ? .limitedToken : .missingRole(request.role)
  }

  /// The role of a caller: that of its token, or on loopback `read` without one.
  func role(of authorization: String?) throws(AdminFailure) -> AccessRole {
    guard let authorization else { return .read }
    if let role = tokens.role(for: authorization) { return role }
    throw AdminFailure(tokens.grants(for: authorization).isEmpty ? Refusal.wrongToken : .limitedToken)
  }

  /// Whether a page comes from the server that its request is for. The page may have come over HTTP or HTTPS, since a
  /// proxy may end TLS.
  private static func isOwn(_ origin: String, host: String?) -> Bool {
    guard let host else { return false }
    return origin == "http://\(host)" || origin == "https://\(host)"
  }

  /// Whether a `Host` header names this machine by a loopback address. The header is an address without or with a port;
  /// an IPv6 literal has brackets.
  private static func isLoopback(hostHeader: String) -> Bool {
    let usual = "127.0.0.1:".utf8
    if hostHeader.utf8.starts(with: usual) { return UInt16(Substring(hostHeader.utf8.dropFirst(usual.count))) != nil }
    var host = hostHeader[...]
    if host.first == "[" {
      guard let end = host.firstIndex(of: "]") else { return false }
      let rest = host[host.index(after: end)...]
      guard rest.isEmpty || isPort(rest) else { return false }
      host = host[host.index(after: host.startIndex)..<end]
    } else if let colon = host.firstIndex(of: ":") {
      guard isPort(host[colon...]) else { return false }
      host = host[..<colon]
    }
    return AdminAddress.isLoopback(host: String(host))
  }

  private static func isPort(_ text: Substring) -> Bool { text.first == ":" && UInt16(text.dropFirst()) != nil }
}

extension AdminRequestAuthorizer.Refusal {
  package var message: String {
    switch self {
    case .origin:
      "Requests from web pages are refused: this one carries an Origin header that --admin-allow-origin does not name."
    case .host: "There must be one Host header, and it must name this machine: localhost, 127.0.0.1 or [::1]."
    case .missingToken: "This request needs an access token, as in \"Authorization: Bearer TOKEN\"."
    case .wrongToken: "The access token is invalid."
    case .missingRole(let role): "This call needs a token with the role \(role.rawValue)."
    case .limitedToken: "The token is limited to the entries of the stores that the agent's token file names for it."
    }
  }
}
#endif
