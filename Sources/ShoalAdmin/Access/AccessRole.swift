/// What the holder of a token may do with the control API. Each role also allows what the roles before it allow.
package enum AccessRole: String, Sendable, CaseIterable, Comparable {
  /// Allows requests that change nothing, except for reading entries of stores.
  case read
  /// Allows the daily work: drain, elect, change tags, reload, send messages, use stores.
  case operate
  /// Allows decisions about the cluster itself: change keys, evict members, stop agents.
  case admin

  package static func < (first: AccessRole, second: AccessRole) -> Bool { first.rank < second.rank }

  private var rank: Int {
    switch self {
    case .read: 0
    case .operate: 1
    case .admin: 2
    }
  }

  /// The role that a request needs.
  ///
  /// - Parameter route: the route that serves the request, as in `/v1/members/{name}`. One route may have many paths.
  package static func needed(isChanging: Bool, route: String) -> AccessRole {
    // Entries are the application's data, so even reading them needs `operate`.
    if data.contains(where: route.hasPrefix) { return .operate }
    guard isChanging else { return .read }
    return operated.contains(route) ? .operate : .admin
  }

  /// Beginnings of the routes for what applications keep in the cluster.
  private static let data = ["/v1/stores/", "/v1/locks/", "/v1/limits/", "/v1/jobs/"]

  /// Routes that change something and need only `operate`. All other changes need `admin`.
  private static let operated: Set = [
    "/v1/drain", "/v1/undrain", "/v1/abdicate", "/v1/elect", "/v1/tags", "/v1/reload", "/v1/broadcast", "/v1/listen",
    "/v1/trace",
    "/v1/members/{name}/messages", "/v1/members/{name}/ping", "/v1/members/{name}/drain", "/v1/members/{name}/undrain",
  ]
}
