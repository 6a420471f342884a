#if Tools
/// What the holder of a token may do with the HTTP API. Each role also allows what the roles before it allow.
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
}
#endif
