/// Counts how many different views of the members the nodes have. O(1) for each change of a view.
struct DistinctViewCounter {
  // Number of running members that have each view, by the view's hash. Never iterated, since the order of dictionaries
  // differs between runs.
  private var nodesByFingerprint: [UInt64: Int] = [:]
  private(set) var admitted = 0
  private(set) var joining = 0
  private(set) var paused = 0
  /// The sum of the living members in the views of all running members.
  private(set) var knownMembers = 0
  /// The largest number of different views of the members at one time.
  private(set) var mostDistinct = 0
  private var everSeen: Set<UInt64> = []

  /// How many different views the running members have now.
  var distinct: Int { nodesByFingerprint.count }
  /// How many different views of the members there have ever been.
  var distinctEver: Int { everSeen.count }

  mutating func change(from old: ConvergenceCheckRole, to new: ConvergenceCheckRole) {
    switch old {
    case .absent: break
    case .paused: paused -= 1
    case .joining: joining -= 1
    case .admitted(let fingerprint, let members):
      knownMembers -= members
      admitted -= 1
      let left = nodesByFingerprint[fingerprint, default: 0] - 1
      nodesByFingerprint[fingerprint] = left > 0 ? left : nil
    }
    switch new {
    case .absent: break
    case .paused: paused += 1
    case .joining: joining += 1
    case .admitted(let fingerprint, let members):
      knownMembers += members
      admitted += 1
      nodesByFingerprint[fingerprint, default: 0] += 1
      everSeen.insert(fingerprint)
      mostDistinct = max(mostDistinct, distinct)
    }
  }
}
