#if Tools
import Foundation

/// The page that an HTTP check asks for.
package struct CheckedPage: Sendable, Equatable {
  /// Where the connection goes.
  package private(set) var address: AdminAddress
  /// The host for TLS and for the header `Host`.
  package var name: String
  /// The path and the query, percent-encoded.
  package let target: String
  package let isSecure: Bool

  /// Returns nil unless the text is a URL of HTTP or HTTPS without a user's name.
  package init?(url text: String) {
    guard let url = URLComponents(string: text), let scheme = url.scheme?.lowercased(),
      ["http", "https"].contains(scheme), url.user == nil, let host = url.host,
      let address = try? AdminAddress("\(host):\(url.port ?? (scheme == "http" ? 80 : 443))"), address.port != 0
    else { return nil }
    let path = url.percentEncodedPath.isEmpty ? "/" : url.percentEncodedPath
    self.address = address
    name = address.host
    target = path + (url.percentEncodedQuery.map { "?\($0)" } ?? "")
    isSecure = scheme == "https"
  }

  /// The value of the header `Host`. Beside a name of its own, it omits the scheme's usual port, as browsers do.
  package var authority: String {
    let host = name.contains(":") ? "[\(name)]" : name
    let usualPort: UInt16 = isSecure ? 443 : 80
    let hasOwnName = name != address.host
    if hasOwnName, address.port == usualPort { return host }
    return "\(host):\(address.port)"
  }

  /// The request as failures and logs name it. The query is left out, because it may hold a secret.
  var request: String { "GET \(address)\(target.prefix { $0 != "?" })" }

  /// Returns the page to which a redirect leads; nil unless it is on this page's host. The port and the scheme may
  /// change. A redirect to `name` still connects to this page's host, since that name may lead to a load balancer.
  package func redirected(to location: String) -> CheckedPage? {
    let base = URL(string: "\(isSecure ? "https" : "http")://\(authority)\(target)")
    guard let url = URL(string: location, relativeTo: base), var next = CheckedPage(url: url.absoluteString),
      [name, address.host].contains(where: { $0.lowercased() == next.name.lowercased() })
    else { return nil }
    next.address = address.with(port: next.address.port)
    next.name = name
    return next
  }
}
#endif
